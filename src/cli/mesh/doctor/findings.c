/* Collects the rows and findings of `quorate doctor`. */
#include "cli/mesh/doctor/findings.h"

#include <stdarg.h>
#include <string.h>

const char *const enforced_words[] = {"yes", "partly", "unknown", "no"};
const char *const severity_words[] = {"problem", "unknown", "note"};

void findings_init(struct findings *r)
{
	*r = (struct findings){
	    .federation = json_array(), .index = json_object()};
	r->failed = r->federation == NULL || r->index == NULL;
}

void findings_free(struct findings *r)
{
	kube_pool_free(&r->pool);
	json_decref(r->federation);
	json_decref(r->index);
}

static const char *keep(struct findings *r, const char *text)
{
	return kube_pool_printf(&r->pool, "%s", text);
}

/* The place in its list of what has that key, which this takes over.  A new key
 * gets `end`, and the caller must then append a row. */
static size_t place_of(struct findings *r, json_t *key, size_t end)
{
	const char *text = json_string_value(key);
	const json_t *known = json_object_get(r->index, text);

	if (known == NULL)
		r->failed |= json_object_set_new(r->index, text,
				 json_integer((json_int_t)end)) != 0;
	json_decref(key);
	return known != NULL ? (size_t)json_integer_value(known) : end;
}

/* Appends the text unless the list has it.  owner tells the list from others.
 */
static void add_text(struct findings *r, struct kube_texts *list,
    const char *member, size_t owner, const char *text)
{
	json_t *key = json_sprintf("%s %zu %s", member, owner, text);

	if (place_of(r, key, list->n) == list->n)
		KUBE_APPEND(&r->pool, *list, keep(r, text));
}

/* ---- Rows ---- */

/* It is valid until the next call.  NULL: memory ran out. */
static struct component *row_of(struct findings *r, const struct subject *s)
{
	size_t at = place_of(r,
	    json_sprintf("row %s %s %s", s->kind, s->ns, s->name), r->rows.n);

	if (at == r->rows.n) {
		struct component row = {.kind = keep(r, s->kind),
		    .ns = keep(r, s->ns),
		    .name = keep(r, s->name),
		    .certificates = ""};

		KUBE_APPEND(&r->pool, r->rows, row);
	}
	return at < r->rows.n ? &r->rows.v[at] : NULL;
}

static void link_row(
    struct findings *r, const struct subject *s, struct finding *finding)
{
	struct component *row = row_of(r, s);
	const char *label;

	if (row == NULL || finding == NULL)
		return;
	KUBE_EACH(had, row->findings)
		if (*had == finding)
			return;
	KUBE_APPEND(&r->pool, row->findings, finding);
	label = kube_pool_printf(&r->pool, "%s %s%s%s", s->kind, s->ns,
	    s->name[0] != '\0' ? "/" : "", s->name);
	add_text(r, &finding->affects, "affects", finding->number, label);
}

/* The result of a group of proxies.  "partly" means that some are known not to
 * check everything. */
static enum enforced merge_enforced(enum enforced a, enum enforced b)
{
	if (a == b)
		return a;
	if ((a == ENFORCED_YES && b == ENFORCED_UNKNOWN) ||
	    (a == ENFORCED_UNKNOWN && b == ENFORCED_YES))
		return ENFORCED_UNKNOWN;
	return ENFORCED_PARTLY;
}

static void merge(
    struct component *group, const char *certificates, enum enforced enforced)
{
	bool first = group->certificates[0] == '\0';

	group->enforced =
	    first ? enforced : merge_enforced(group->enforced, enforced);
	group->certificates =
	    first || strcmp(group->certificates, certificates) == 0
		? certificates
		: "mixed";
}

void findings_add(struct findings *r, const struct subject *s)
{
	struct component *row = row_of(r, s);
	size_t at;

	if (row == NULL)
		return;
	at = (size_t)(row - r->rows.v);
	merge(row, keep(r, s->certificates), s->enforced);
	if (s->version != NULL && s->version[0] != '\0')
		add_text(r, &row->versions, "versions", at, s->version);
	if (s->ca_address != NULL && s->ca_address[0] != '\0')
		add_text(r, &row->ca_addresses, "addresses", at, s->ca_address);
}

void subject_limit(struct subject *s, enum enforced at_best)
{
	if (at_best > s->enforced)
		s->enforced = at_best;
}

static bool has_row_named(const struct findings *r, const char *name)
{
	KUBE_EACH(row, r->rows)
		if (strcmp(row->name, name) == 0)
			return true;
	return false;
}

bool findings_inherit(
    struct findings *r, struct subject *s, const char *kind, const char *name)
{
	bool named = name != NULL && has_row_named(r, name);
	struct component group = {.certificates = ""};

	for (size_t i = 0; i < r->rows.n; i++) {
		/* A copy, because link_row() may move the rows. */
		const struct component row = r->rows.v[i];

		if (strcmp(row.kind, kind) != 0 ||
		    (named && strcmp(row.name, name) != 0))
			continue;
		merge(&group, row.certificates, row.enforced);
		KUBE_EACH(finding, row.findings)
			link_row(r, s, *finding);
	}
	if (group.certificates[0] == '\0')
		return false;
	subject_limit(s, group.enforced);
	s->certificates = group.certificates;
	return true;
}

/* ---- Findings ---- */

static struct finding *finding_of(
    struct findings *r, const struct check *c, const char *message)
{
	size_t at = place_of(r,
	    json_sprintf("finding %s %s %s", c->name, c->fix, message),
	    r->findings.n);
	struct finding *fresh = at == r->findings.n
				    ? kube_pool_alloc(&r->pool, sizeof(*fresh))
				    : NULL;

	if (fresh != NULL) {
		*fresh = (struct finding){.number = at + 1,
		    .check = keep(r, c->name),
		    .message = keep(r, message),
		    .fix = keep(r, c->fix),
		    .severity = c->severity};
		KUBE_APPEND(&r->pool, r->findings, fresh);
	}
	return at < r->findings.n ? r->findings.v[at] : NULL;
}

struct finding *findings_find(struct findings *r, struct subject *s,
    const struct check *c, const char *fmt, ...)
{
	json_auto_t *message = NULL;
	struct finding *finding = NULL;
	va_list args;

	va_start(args, fmt);
	message = json_vsprintf(fmt, args);
	va_end(args);
	r->failed = r->failed || message == NULL;
	if (message != NULL)
		finding = finding_of(r, c, json_string_value(message));
	if (s == NULL)
		return finding;
	subject_limit(s, c->effect);
	if (c->no_certificate)
		s->certificates = "none";
	link_row(r, s, finding);
	return finding;
}

void findings_command(
    struct findings *r, struct finding *finding, struct buf *command)
{
	if (finding != NULL && command->len > 0 && buf_add_u8(command, 0))
		add_text(r, &finding->commands, "commands", finding->number,
		    (const char *)command->p);
	r->failed = r->failed || command->failed;
	buf_free(command);
}

size_t findings_count(const struct findings *r, enum severity severity)
{
	size_t n = 0;

	KUBE_EACH(finding, r->findings)
		n += (*finding)->severity == severity;
	return n;
}
