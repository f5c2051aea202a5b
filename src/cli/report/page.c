/* page.c -- The frame of the report: style, summary, and the order of
 * its parts. */
#include <string.h>

#include "base/clock.h"
#include "base/text.h"
#include "cli/report/report.h"

/* The policy keeps a browser from running or fetching anything, even if some
 * text were not escaped. */
static const char head[] =
    "<!DOCTYPE html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n"
    "<meta http-equiv=\"Content-Security-Policy\" "
    "content=\"default-src 'none'; style-src 'unsafe-inline'\">\n"
    "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n"
    "<style>\n"
    "body { font: 15px/1.45 system-ui, sans-serif; color: #1b1f24;\n"
    "  background: #fff; max-width: 64em; margin: 2em auto; padding: 0 1em }\n"
    "h1 { font-size: 1.7em; margin-bottom: .2em }\n"
    "h2 { font-size: 1.25em; margin-top: 1.8em; padding-bottom: .2em;\n"
    "  border-bottom: 2px solid #1b1f24 }\n"
    "h3 { font-size: 1em; margin: 1.4em 0 .4em }\n"
    "h2, h3 { break-after: avoid }\n"
    "table { border-collapse: collapse; width: 100%; margin: .6em 0;\n"
    "  font-size: .92em }\n"
    "th, td { text-align: left; vertical-align: top; padding: .3em .6em;\n"
    "  border-bottom: 1px solid #c9ced6 }\n"
    "th { background: #eef1f5 }\n"
    "td:last-child { overflow-wrap: anywhere }\n"
    "tr, pre, li { break-inside: avoid }\n"
    ".number { text-align: right; white-space: nowrap }\n"
    ".time { min-width: 6.5em }\n"
    ".id, pre { font-family: ui-monospace, monospace; font-size: .88em;\n"
    "  overflow-wrap: anywhere }\n"
    ".id { min-width: 11em }\n"
    "#operators h3 ~ table .id { width: 13em }\n"
    "pre { white-space: pre-wrap; background: #f5f6f8; padding: .8em;\n"
    "  border: 1px solid #c9ced6 }\n"
    ".limits { border: 1px solid #9a6700; border-left-width: 5px;\n"
    "  padding: 0 1em; margin: 1em 0 }\n"
    ".note { color: #4a535e; font-size: .92em }\n"
    "@page { margin: 16mm }\n"
    "@media print { body { font-size: 9.5pt; max-width: none; margin: 0;\n"
    "  padding: 0 1px } nav { display: none } }\n"
    "</style>\n";

static const struct part {
	const char *id, *title;
	void (*add)(struct report *r);
} parts[] = {
    {"hierarchy", "CA hierarchy and its keys", report_hierarchy},
    {"algorithms", "Algorithms in use", report_algorithms},
    {"policy", "Policy", report_policy},
    {"operators", "Operators and their actions", report_operators},
    {"activity", "Issuance and revocations by cluster", report_activity},
    {"completeness", "Completeness of the log", report_completeness},
    {"checkpoint", "Checkpoint, and how to verify it", report_checkpoint},
};

#define PARTS (sizeof(parts) / sizeof(*parts))

const char *report_time(char out[40], uint64_t unix_ms)
{
	char text[32];

	time_text_s(text, unix_ms / 1000);
	snprintf(out, 40, "%.10s %.8s UTC", text, text + 11);
	return out;
}

void report_add(struct report *r, json_t *rows, json_t *row)
{
	if (json_array_append_new(rows, row) != 0)
		r->html.failed = true;
}

void report_table(struct report *r, json_t *rows, const struct column *columns,
    const char *none)
{
	html_table(&r->html, rows, columns, none);
	json_decref(rows);
}

static void add_title(struct report *r)
{
	struct span domain = r->last->trust_domain;
	char since[40], until[40], now[40];

	buf_add_str(&r->html, head);
	html_element(&r->html, "title", "Certificate authority report: %.*s",
	    SPAN_ARG(domain));
	buf_add_str(&r->html, "</head>\n<body>\n");
	html_element(&r->html, "h1", "Certificate authority report: %.*s",
	    SPAN_ARG(domain));
	html_element(&r->html, "p", "Period: %s to %s.",
	    report_time(since, r->period.since_ms),
	    report_time(until, r->period.until_ms));
	html_element(&r->html, "p class=\"note\"",
	    "Written by quorate " QUORATE_VERSION " at %s, from a log that it "
	    "verified against the root certificate and a checkpoint signed by "
	    "%zu of %zu voting nodes. This file itself is not signed; section "
	    "%zu shows how to check it. All times are UTC.",
	    report_time(now, clock_unix_ms()), r->walk.signers, r->walk.voters,
	    PARTS);
}

static void add_summary(struct report *r)
{
	static const struct column columns[] = {
	    {"Certificates issued", "issued", AS_IS},
	    {"Certificates revoked", "revoked", AS_IS},
	    {"Logged refusals", "refused", AS_IS},
	    {"Logged actions", "acts", AS_IS},
	    {NULL, NULL, 0},
	};
	const struct tally_group all = report_totals(r);
	json_int_t acts = 0;

	for (size_t i = 0; i < json_array_size(r->walk.acts); i++)
		acts += report_has_act(r, json_array_get(r->walk.acts, i));
	report_table(r,
	    json_pack("[{s:I, s:I, s:I, s:I}]", "issued",
		(json_int_t)all.issued, "revoked", (json_int_t)all.revoked,
		"refused", (json_int_t)all.refused, "acts", acts),
	    columns, "");
}

static void add_limits(struct report *r)
{
	static const char *const always[] = {
	    "Whether a private key really is where it was declared to be, and "
	    "whether it was copied. No place is attested.",
	    "Requests that a node refused without logging them, such as those "
	    "with a bad token. They are only in the nodes' audit events.",
	    "Certificates that someone signed outside quorate with a CA's key.",
	};
	struct buf *out = &r->html;

	buf_add_str(out, "<div class=\"limits\" id=\"limits\">\n");
	html_element(out, "h3", "What this report cannot tell");
	buf_add_str(out, "<ul>\n");
	for (size_t i = 0; i < json_array_size(r->limits); i++) {
		buf_add_str(out, "<li>");
		html_element(out, "strong", "%s",
		    json_string_value(json_array_get(r->limits, i)));
		buf_add_str(out, "</li>\n");
	}
	for (size_t i = 0; i < sizeof(always) / sizeof(*always); i++)
		html_element(out, "li", "%s", always[i]);
	buf_add_str(out, "</ul>\n</div>\n");
}

enum code report_write(struct report *r, struct err *e)
{
	struct buf *out = &r->html;

	report_find_limits(r);
	add_title(r);
	add_summary(r);
	add_limits(r);
	buf_add_str(out, "<nav><ol>\n");
	for (size_t i = 0; i < PARTS; i++)
		buf_printf(out, "<li><a href=\"#%s\">%s</a></li>\n",
		    parts[i].id, parts[i].title);
	buf_add_str(out, "</ol></nav>\n");
	for (size_t i = 0; i < PARTS; i++) {
		buf_printf(out, "<section id=\"%s\">\n<h2>%zu. %s</h2>\n",
		    parts[i].id, i + 1, parts[i].title);
		parts[i].add(r);
		buf_add_str(out, "</section>\n");
	}
	buf_add_str(out, "</body>\n</html>\n");
	return buf_check(out, e);
}
