/* Collects the rows and findings of `quorate doctor`. */
#include "cli/mesh/doctor/findings.h"

#include <stdarg.h>
#include <string.h>

#include "cli/term/output.h"

static const char *const enforced_words[] = {"yes", "partly", "unknown", "no"};
static const char *const severity_words[] = {"problem", "unknown", "note"};

void findings_init(struct findings *r)
{
	*r = (struct findings){.rows = json_array(),
	    .findings = json_array(),
	    .federation = json_array(),
	    .index = json_object()};
	r->failed = r->rows == NULL || r->findings == NULL || r->index == NULL;
}

void findings_free(struct findings *r)
{
	json_decref(r->rows);
	json_decref(r->federation);
	json_decref(r->findings);
	json_decref(r->index);
}

/* Appends value to list unless one was appended under that key, and returns the
 * one that is in the list.  Takes over key and value. */
static json_t *add_once(
    struct findings *r, json_t *list, json_t *key, json_t *value)
{
	const char *text = json_string_value(key);
	json_t *kept = json_object_get(r->index, text);

	if (kept == NULL && json_object_set(r->index, text, value) == 0 &&
	    json_array_append(list, value) == 0)
		kept = value;
	r->failed = r->failed || kept == NULL;
	json_decref(key);
	json_decref(value);
	return kept;
}

/* The same for the list that is a member of o; id tells such values apart. */
static void add_member(struct findings *r, json_t *o, const char *member,
    const char *id, json_t *value)
{
	add_once(r, json_object_get(o, member),
	    json_sprintf("%p %s %s", (void *)o, member, id), value);
}

static void set_text(
    struct findings *r, json_t *o, const char *member, const char *text)
{
	if (json_object_set_new(o, member, json_string(text)) != 0)
		r->failed = true;
}

/* ---- Rows ---- */

static json_t *row_of(struct findings *r, const struct subject *s)
{
	return add_once(r, r->rows,
	    json_sprintf("row %s %s %s", s->kind, s->ns, s->name),
	    json_pack("{s:s, s:s, s:s, s:[], s:s, s:[], s:s, s:[]}", "kind",
		s->kind, "namespace", s->ns, "name", s->name, "versions",
		"certificates", "", "ca_addresses", "revocation", "",
		"findings"));
}

static void link_row(
    struct findings *r, const struct subject *s, json_t *finding)
{
	json_t *number = json_object_get(finding, "number");
	json_t *label = s->name[0] == '\0'
			    ? json_sprintf("%s %s", s->kind, s->ns)
			    : json_sprintf("%s %s/%s", s->kind, s->ns, s->name);
	char id[24];

	if (label == NULL) {
		r->failed = true;
		return;
	}
	snprintf(id, sizeof(id), "%lld", json_integer_value(number));
	add_member(r, row_of(r, s), "findings", id, json_incref(number));
	add_member(r, finding, "affects", json_string_value(label), label);
}

/* The result of a group of proxies.  "partly" means that some are known not to
 * check everything. */
static const char *merge_revocation(const char *a, const char *b)
{
	if (a[0] == '\0' || strcmp(a, b) == 0)
		return b;
	if ((strcmp(a, "yes") == 0 && strcmp(b, "unknown") == 0) ||
	    (strcmp(a, "unknown") == 0 && strcmp(b, "yes") == 0))
		return "unknown";
	return "partly";
}

static const char *merge_certificates(const char *a, const char *b)
{
	return a[0] == '\0' || strcmp(a, b) == 0 ? b : "mixed";
}

void findings_add(struct findings *r, const struct subject *s)
{
	json_t *row = row_of(r, s);

	set_text(r, row, "revocation",
	    merge_revocation(
		output_string(row, "revocation"), enforced_words[s->enforced]));
	set_text(r, row, "certificates",
	    merge_certificates(
		output_string(row, "certificates"), s->certificates));
	if (s->version != NULL && s->version[0] != '\0')
		add_member(
		    r, row, "versions", s->version, json_string(s->version));
	if (s->ca_address != NULL && s->ca_address[0] != '\0')
		add_member(r, row, "ca_addresses", s->ca_address,
		    json_string(s->ca_address));
}

void subject_limit(struct subject *s, enum enforced at_best)
{
	if (at_best > s->enforced)
		s->enforced = at_best;
}

static void inherit_findings(
    struct findings *r, const struct subject *s, const json_t *row)
{
	const json_t *number;
	size_t i;

	json_array_foreach(json_object_get(row, "findings"), i, number)
	{
		link_row(r, s,
		    json_array_get(
			r->findings, (size_t)json_integer_value(number) - 1));
	}
}

bool findings_inherit(
    struct findings *r, struct subject *s, const char *kind, const char *name)
{
	bool named = name != NULL && output_find(r->rows, "name", name) != NULL;
	const char *revocation = "", *certificates = "";
	const json_t *row;
	size_t i;

	json_array_foreach(r->rows, i, row)
	{
		if (strcmp(output_string(row, "kind"), kind) != 0 ||
		    (named && strcmp(output_string(row, "name"), name) != 0))
			continue;
		revocation = merge_revocation(
		    revocation, output_string(row, "revocation"));
		certificates = merge_certificates(
		    certificates, output_string(row, "certificates"));
		inherit_findings(r, s, row);
	}
	for (enum enforced n = ENFORCED_YES; n <= ENFORCED_NO; n++)
		if (strcmp(revocation, enforced_words[n]) == 0) {
			subject_limit(s, n);
			s->certificates = certificates;
			return true;
		}
	return false;
}

/* ---- Findings ---- */

json_t *findings_find(struct findings *r, struct subject *s,
    const struct check *c, const char *fmt, ...)
{
	json_auto_t *message = NULL;
	json_t *finding = NULL;
	va_list args;

	va_start(args, fmt);
	message = json_vsprintf(fmt, args);
	va_end(args);
	r->failed = r->failed || message == NULL;
	if (message != NULL)
		finding = add_once(r, r->findings,
		    json_sprintf("finding %s %s %s", c->name, c->fix,
			json_string_value(message)),
		    json_pack("{s:I, s:s, s:s, s:O, s:[], s:s, s:[]}", "number",
			(json_int_t)json_array_size(r->findings) + 1, "check",
			c->name, "severity", severity_words[c->severity],
			"message", message, "affects", "fix", c->fix,
			"commands"));
	if (s == NULL)
		return finding;
	subject_limit(s, c->effect);
	if (c->no_certificate)
		s->certificates = "none";
	link_row(r, s, finding);
	return finding;
}

void findings_command(struct findings *r, json_t *finding, struct buf *command)
{
	if (command->len > 0 && buf_add_u8(command, 0))
		add_member(r, finding, "commands", (const char *)command->p,
		    json_string((const char *)command->p));
	r->failed = r->failed || command->failed;
	buf_free(command);
}

size_t findings_count(const struct findings *r, enum severity severity)
{
	const json_t *finding;
	size_t i, n = 0;

	json_array_foreach(r->findings, i, finding)
	{
		n += strcmp(output_string(finding, "severity"),
			 severity_words[severity]) == 0;
	}
	return n;
}
