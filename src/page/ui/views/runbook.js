// A runbook, from the copy in the node: it needs no network but the node's.
import { getText } from '../api.js';
import { h } from '../dom.js';
import { loadPart } from '../loader.js';
import { renderMarkdown } from '../markdown.js';
import { hint } from '../widgets.js';

/** @import { Page } from '../loader.js' */

/** @param {Page} page */
export async function runbookView(page) {
  const path = `runbooks/${encodeURIComponent(page.route.item)}.md`;
  await loadPart(page, {
    load: () => getText(`/${path}`, page.signal),
    draw(text) {
      const { title, content } = renderMarkdown(text, `docs/${path}`);
      page.setTitle(title);
      return [h('article', { class: 'panel prose' }, content), hint(`This is docs/${path} of the manual.`)];
    },
  });
  const section = [...page.body.querySelectorAll('h2, h3')]
    .find(heading => heading.getAttribute('data-section') === page.route.parameters.get('section'));
  if (section instanceof HTMLElement) {
    section.focus({ preventScroll: true });
    section.scrollIntoView();
  }
}
