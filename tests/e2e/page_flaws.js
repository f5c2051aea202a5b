// Runs in the browser for the command `flaws` of page.py.  Lists what is
// clipped, has too little contrast (WCAG 2.2, 1.4.3), or has no name.
/* global document, getComputedStyle, Node, HTMLElement, SVGTextElement */

function luminance(color) {
  const [r, g, b] = color.match(/[\d.]+/g).map(value => value / 255)
    .map(c => c <= 0.04045 ? c / 12.92 : ((c + 0.055) / 1.055) ** 2.4);
  return 0.2126 * r + 0.7152 * g + 0.0722 * b;
}

function background(element) {
  const color = getComputedStyle(element).backgroundColor;
  return color === 'rgba(0, 0, 0, 0)' ? background(element.parentElement) : color;
}

function isFaint(element) {
  const style = getComputedStyle(element);
  const [a, b] = [element instanceof SVGTextElement ? style.fill : style.color, background(element)].map(luminance);
  return [...element.childNodes].some(node => node.nodeType === Node.TEXT_NODE && node.data.trim() !== '') &&
    (Math.max(a, b) + 0.05) / (Math.min(a, b) + 0.05) < 4.5;
}

function isClipped(element, width) {
  const box = element.getBoundingClientRect();
  const frame = element.parentElement.closest('svg, td, .panel')?.getBoundingClientRect() ?? { left: 0, right: width };
  return box.width > 0 && (box.left < frame.left - 1 || box.right > frame.right + 1 ||
    (element instanceof HTMLElement && !element.matches('input, select') && element.scrollWidth > element.clientWidth + 1));
}

function isUnnamed(element) {
  return element.matches('a, button, input, select, [role=img]') &&
    !(element.labels?.length || element.ariaLabel || element.innerText?.trim());
}

globalThis.flaws = width => [...document.body.querySelectorAll('*')]
  .filter(element => element.checkVisibility() && !element.matches('.unseen, #skip'))
  .flatMap(element => [isClipped(element, width) && 'clipped', isFaint(element) && 'faint', isUnnamed(element) && 'unnamed']
    .filter(Boolean).map(flaw => `${flaw}: ${element.localName} ${element.textContent.slice(0, 40)}`));
