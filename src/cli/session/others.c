#include "cli/session/others.h"

#include <string.h>

#include "base/url.h"
#include "cli/answers/status_merge.h"
#include "cli/session/survey.h"
#include "cli/term/look.h"
#include "cli/term/output.h"
#include "verdict/health.h"
#include "json/json.h"

struct round {
	const char *path;
	uint64_t wanted[SESSION_SERVERS_MAX]; /* IDs of members */
	size_t wanted_n;
	atomic_uint_fast64_t heard;           /* a bit for each of those */
	json_t *answers[SESSION_SERVERS_MAX]; /* by server */
};

/* ---- Asking ---- */

/* Keeps a member's first answer.  True: all have answered. */
static bool ask(struct client *c, size_t server, void *arg)
{
	struct round *r = arg;
	uint64_t all = UINT64_MAX >> (SESSION_SERVERS_MAX - r->wanted_n);
	json_auto_t *o = NULL;

	if (client_get_json(c, r->path, &o, NULL) != E_OK)
		return false;
	for (size_t i = 0; i < r->wanted_n; i++) {
		uint64_t bit = 1ULL << i;

		if (r->wanted[i] == status_id(o) &&
		    (atomic_fetch_or(&r->heard, bit) & bit) == 0)
			r->answers[server] = json_incref(o);
	}
	return atomic_load(&r->heard) == all;
}

/* The servers before the one that answered have cost a timeout already. */
static size_t list_untried(
    const struct session *s, const char *out[SESSION_SERVERS_MAX])
{
	const struct client *c = s->client;
	size_t n = 0;

	for (size_t i = 0; i < s->servers_n; i++) {
		bool tried = false;

		for (size_t k = 0; !tried && k < client_servers(c); k++) {
			tried = strcmp(client_server_name(c, k),
				    s->servers[i]) == 0;
			if (client_server_name(c, k) == client_answered(c))
				break;
		}
		if (!tried)
			out[n++] = s->servers[i];
	}
	return n;
}

enum code others_add(
    const struct session *s, json_t *status, const char *path, struct err *e)
{
	struct round r = {.path = path};
	const char *servers[SESSION_SERVERS_MAX];
	const struct survey all = {.servers = servers,
	    .servers_n = list_untried(s, servers),
	    .ask = ask,
	    .arg = &r};
	enum code rc = E_OK;

	r.wanted_n = status_others(status, r.wanted, SESSION_SERVERS_MAX);
	if (r.wanted_n > 0)
		rc = survey_run(s, &all, e);
	status_merge(status, r.answers, all.servers_n);
	for (size_t i = 0; i < all.servers_n; i++)
		json_decref(r.answers[i]);
	return rc;
}

enum code others_merge(
    struct session *s, const struct node_status **st, struct err *e)
{
	json_auto_t *o = json_deep_copy((*st)->json);
	struct node_status *merged;
	enum code rc =
	    o != NULL ? others_add(s, o, STATUS_PATH, e) : err_nomem(e);

	if (rc == E_OK && (rc = node_status_read(&merged, o, e)) == E_OK)
		*st = session_keep_status(s, merged);
	return rc;
}

/* ---- Deny rules ---- */

static enum code ask_about(
    struct session *s, const char *rule, json_t **status, struct err *e)
{
	CLEANUP(buf_free) struct buf path = {0};
	enum code rc;

	*status = NULL;
	buf_printf(
	    &path, STATUS_PATH "?consistency=%s", session_consistency(s));
	if (rule != NULL)
		url_query_add(&path, "deny_rule", span_str(rule));
	(void)buf_add_u8(&path, 0);
	if ((rc = buf_check(&path, e)) == E_OK &&
	    (rc = session_get(s, (const char *)path.p, status, e)) == E_OK)
		rc = others_add(s, *status, (const char *)path.p, e);
	return rc;
}

enum code others_held_rules(
    struct session *s, const char *rule, json_t **out, struct err *e)
{
	json_t *status;
	enum code rc = ask_about(s, rule, &status, e);

	*out = status_held_rules(status);
	return rc;
}

static void tell_cause(FILE *f, const json_t *row)
{
	char until[MINUTE_SIZE];

	if (minute_text(until, held_rule_of(row).until)[0] != '\0')
		(void)fprintf(f, " until %s at the latest", until);
	(void)fputs(", because ", f);
	output_text(f, held_rule_of(row).why);
	(void)fputs(".\n", f);
}

void others_tell_after_lift(FILE *f, struct session *s, const char *rule)
{
	json_t *status;

	if (ask_about(s, rule, &status, NULL) != E_OK ||
	    status_after_lift(status) == NULL)
		return;
	(void)fputs("Proxies would still refuse it by its deny rule", f);
	tell_cause(f, status_after_lift(status));
}

static void tell_held(FILE *f, const json_t *row)
{
	const char *issuer = held_rule_of(row).removed_issuer;
	char id[LOOK_HASH_LEN + 1];

	tell_cause(f, row);
	if (issuer[0] == '\0')
		return;
	(void)snprintf(id, sizeof(id), "%s", issuer);
	(void)fputs(
	    "Next: Wait, or revoke that node's issuer. To see whom that "
	    "cuts off: quorate issuer revoke ",
	    f);
	output_text(f, id);
	(void)fputs(" --dry-run\n", f);
}

void others_print_held(FILE *f, const json_t *rows)
{
	for (size_t i = 0; i < json_array_size(rows); i++) {
		const json_t *row = json_array_get(rows, i);
		json_auto_t *target =
		    health_rule_target(held_rule_of(row).rule);

		(void)fputs("The block of ", f);
		output_text(
		    f, target != NULL ? json_string_value(target) : "one");
		(void)fputs(
		    " is lifted, but proxies refuse it by its deny rule", f);
		tell_held(f, row);
	}
}

void others_tell_unknown(FILE *f, struct err *why)
{
	(void)err_wrap(why, why->code,
	    "warning: it is not known whether a deny rule outlasts its block");
	output_error(f, why->text);
}
