/* html.c -- Elements and tables from text and JSON. */
#include "cli/term/html.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "base/control_chars.h"

void html_text(struct buf *out, struct span text)
{
	for (size_t i = 0; i < text.len;) {
		size_t escaped =
		    control_escape(out, span_of(text.p + i, text.len - i));

		if (escaped > 0) {
			i += escaped;
			continue;
		}
		switch (text.p[i]) {
		case '&': buf_add_str(out, "&amp;"); break;
		case '<': buf_add_str(out, "&lt;"); break;
		case '>': buf_add_str(out, "&gt;"); break;
		case '"': buf_add_str(out, "&quot;"); break;
		case '\'': buf_add_str(out, "&#39;"); break;
		default: buf_add_u8(out, text.p[i]);
		}
		i++;
	}
}

void html_element(struct buf *out, const char *tag, const char *fmt, ...)
{
	char *text;
	va_list ap;
	int len;

	va_start(ap, fmt);
	len = vasprintf(&text, fmt, ap);
	va_end(ap);
	if (len < 0) {
		out->failed = true;
		return;
	}
	buf_printf(out, "<%s>", tag);
	html_text(out, span_of(text, (size_t)len));
	buf_printf(out, "</%.*s>\n", (int)strcspn(tag, " "), tag);
	free(text);
}

void html_pre(struct buf *out, const char *id, struct span text)
{
	struct span line;

	buf_printf(out, "<pre id=\"%s\">", id);
	while (span_line(&text, &line)) {
		html_text(out, line);
		buf_add_u8(out, '\n');
	}
	html_text(out, text);
	buf_add_str(out, "</pre>\n");
}

static void add_scalar(struct buf *out, const json_t *v, unsigned look)
{
	struct span text = span_of(json_string_value(v), json_string_length(v));

	if (json_is_integer(v)) {
		buf_printf(out, "%lld", (long long)json_integer_value(v));
	} else if (json_is_boolean(v)) {
		buf_add_str(out, json_is_true(v) ? "yes" : "no");
	} else if (look == AS_TIME && text.len > 19) { /* RFC 3339 */
		html_text(out, span_of(text.p, 10));
		buf_add_u8(out, ' ');
		html_text(out, span_of(text.p + 11, 8));
	} else {
		html_text(out, text);
	}
}

static const char *class_of(const json_t *v, unsigned look)
{
	return json_is_integer(v) ? " class=\"number\""
	       : look == AS_TIME  ? " class=\"time\""
	       : look == AS_NAME  ? " class=\"id\""
				  : "";
}

static void add_cell(struct buf *out, const json_t *v, unsigned look)
{
	buf_printf(out, "<td%s>", class_of(v, look));
	add_scalar(out, v, look);
	for (size_t i = 0; i < json_array_size(v); i++) {
		buf_add_str(out, i > 0 ? ", " : "");
		add_scalar(out, json_array_get(v, i), look);
	}
	buf_add_str(out, "</td>");
}

void html_table(struct buf *out, const json_t *rows,
    const struct column *columns, const char *none)
{
	const json_t *first = json_array_get(rows, 0);

	out->failed = out->failed || rows == NULL;
	if (first == NULL) {
		html_element(out, "p", "%s", none);
		return;
	}
	buf_add_str(out, "<table>\n<thead><tr>");
	for (const struct column *c = columns; c->title != NULL; c++)
		html_element(out,
		    json_is_integer(json_object_get(first, c->field))
			? "th class=\"number\""
			: "th",
		    "%s", c->title);
	buf_add_str(out, "</tr></thead>\n<tbody>\n");
	for (size_t i = 0; i < json_array_size(rows); i++) {
		buf_add_str(out, "<tr>");
		for (const struct column *c = columns; c->title != NULL; c++)
			add_cell(out,
			    json_object_get(json_array_get(rows, i), c->field),
			    c->look & ~(unsigned)SPARE);
		buf_add_str(out, "</tr>\n");
	}
	buf_add_str(out, "</tbody></table>\n");
}
