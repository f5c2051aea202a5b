#include "cli/certs/target.h"

#include <string.h>

#include "base/text.h"
#include "ca/model/names.h"
#include "ca/model/scopes.h"
#include "cli/certs/cutoff.h"
#include "cli/term/look.h"
#include "cli/term/near.h"
#include "cli/term/output.h"
#include "cli/term/shell_word.h"
#include "json/json.h"

#define PODS_MAX 10 /* that are offered for one name */

static void add_text(struct buf *out, struct span text, unsigned look)
{
	json_auto_t *value = json_span(text);

	look_add(out, value, look);
}

struct ca_select target_scope(const struct ca_revoke *r)
{
	struct ca_select scope = {.ns = r->what};

	if (r->by == CA_REVOKE_MANY)
		return r->many;
	if (r->by != CA_REVOKE_NAMESPACE || !name_is_label(r->what))
		scope.cluster = name_next_part(&scope.ns, '/');
	return scope;
}

static void add_part(
    struct buf *out, size_t start, const char *kind, struct span name)
{
	if (name.len == 0)
		return;
	buf_printf(out, "%s%s ", out->len > start ? " of " : "", kind);
	add_text(out, name, AS_IS);
}

static void name_selection(struct buf *out, const struct ca_select *s)
{
	char time[32], hex[2 * CA_KEY_ID_LEN + 1];
	size_t start = out->len;

	add_part(out, start, "namespace", s->ns);
	add_part(out, start, "cluster", s->cluster);
	add_part(out, start, "profile", s->profile);
	hex_encode(hex, s->issuers[0], CA_KEY_ID_LEN);
	if (s->issuers_n > 0)
		add_part(out, start, "issuer", span_of(hex, LOOK_HASH_LEN));
	if (s->issuers_n > 1)
		buf_printf(out, " and %zu more", s->issuers_n - 1);
	if (out->len == start)
		buf_add_str(out, "every workload");
	if (s->since_ms > 0)
		buf_printf(
		    out, " since %s", time_said(time, s->since_ms / 1000));
}

void target_name(struct buf *out, const struct ca_revoke *r)
{
	struct ca_select scope = target_scope(r);
	char hex[2 * CA_SERIAL_LEN + 1];

	hex_encode(hex, r->serial, CA_SERIAL_LEN);
	if (r->by == CA_REVOKE_SERIAL)
		buf_printf(out, "certificate %s", hex);
	else if (r->by == CA_REVOKE_IDENTITY)
		add_text(out, r->what, AS_NAME);
	else if (r->by == CA_REVOKE_POD || r->by == CA_REVOKE_MACHINE)
		add_part(out, out->len,
		    r->by == CA_REVOKE_POD ? "pod" : "machine", r->what);
	else
		name_selection(out, &scope);
}

void target_print(FILE *f, const struct ca_revoke *r)
{
	CLEANUP(buf_free) struct buf name = {0};

	target_name(&name, r);
	if (name.len > 0 && r->by != CA_REVOKE_IDENTITY)
		name.p[0] = (uint8_t)(name.p[0] - 'a' + 'A');
	(void)fprintf(f, "%.*s", SPAN_ARG(name));
}

static void add_option(struct buf *out, const char *option, struct span value)
{
	char text[CA_URI_MAX + CA_COMMENT_MAX + 1];

	if (value.len == 0 || !span_copy(text, sizeof(text), value))
		return;
	buf_printf(out, "%s%s ", out->len > 0 ? " " : "", option);
	shell_word(out, text);
}

void target_options(struct buf *out, const struct ca_revoke *block)
{
	struct ca_select scope = target_scope(block);

	if (block->by == CA_REVOKE_IDENTITY) {
		add_text(out, block->what, AS_NAME);
	} else if (block->by == CA_REVOKE_POD) {
		add_option(out, "--pod", block->what);
	} else {
		add_option(out,
		    block->by == CA_REVOKE_MACHINE ? "--machine"
						   : "--namespace",
		    scope.ns);
		add_option(out, "--cluster", scope.cluster);
	}
}

static void add_selection(
    struct buf *out, const struct ca_select *s, size_t issuer)
{
	char time[32], hex[2 * CA_KEY_ID_LEN + 1];

	time_text_s(time, s->since_ms / 1000);
	hex_encode(hex, s->issuers[issuer], CA_KEY_ID_LEN);
	add_option(out, "--namespace", s->ns);
	add_option(out, "--cluster", s->cluster);
	add_option(out, "--profile", s->profile);
	add_option(out, "--issuer", span_str(s->issuers_n > 0 ? hex : ""));
	add_option(out, "--since", span_str(s->since_ms > 0 ? time : ""));
}

static void add_command(
    struct buf *out, const struct ca_admin *c, size_t issuer)
{
	const struct ca_revoke *r = &c->u.revoke;
	char serial[2 * CA_SERIAL_LEN + 1];
	CLEANUP(buf_free) struct buf options = {0};

	hex_encode(serial, r->serial, CA_SERIAL_LEN);
	if (r->by == CA_REVOKE_SERIAL)
		buf_add_str(&options, serial);
	else if (r->by == CA_REVOKE_MANY)
		add_selection(&options, &r->many, issuer);
	else
		target_options(&options, r);
	if (c->kind == CA_ADMIN_LIFT_BLOCK || scope_is_kind(r->by))
		buf_add_str(&options, c->kind == CA_ADMIN_LIFT_BLOCK
					  ? " --lift"
					  : " --block-only");
	if (r->reason != 0)
		add_option(
		    &options, "--reason", span_str(ca_reason_name(r->reason)));
	add_option(&options, "--comment", r->comment);
	buf_printf(out, "quorate revoke %.*s", SPAN_ARG(options));
	out->failed |= options.failed;
}

void target_command(struct buf *out, const struct ca_admin *c)
{
	const struct ca_revoke *r = &c->u.revoke;

	add_command(out, c, 0);
	for (size_t i = 1; r->by == CA_REVOKE_MANY && i < r->many.issuers_n;
	     i++) {
		buf_add_str(out, "; ");
		add_command(out, c, i);
	}
}

/* ---- The nearest known name ---- */

struct known {
	json_t *names; /* {NAME: true} */
	bool namespaces;
};

static enum code note_names(void *arg, json_t *certs, struct err *e)
{
	struct known *k = arg;
	CLEANUP(buf_free) struct buf name = {0};

	for (size_t i = 0; i < json_array_size(certs); i++) {
		struct cert_row cert = cert_row_at(certs, i);

		buf_clear(&name);
		cutoff_holder(&name, &cert);
		if (name.failed || cert.uri[0] == '\0')
			continue;
		if (k->namespaces)
			name.p[strcspn((const char *)name.p, "/")] = '\0';
		json_set(k->names, (const char *)name.p, json_true());
	}
	return json_failed(k->names) ? err_nomem(e) : E_OK;
}

struct named_pods {
	struct span name;
	json_t *found; /* {UID: a certificate} */
};

static enum code note_pods(void *arg, json_t *certs, struct err *e)
{
	struct named_pods *p = arg;
	json_t *row;
	size_t i;

	json_array_foreach(certs, i, row)
	{
		struct cert_row cert = cert_row_of(row);

		if (json_object_size(p->found) < PODS_MAX &&
		    span_eq_str(p->name, cert.pod_name))
			json_set(p->found, cert.pod_uid, json_incref(row));
	}
	return json_failed(p->found) ? err_nomem(e) : E_OK;
}

/* For a name in place of a UID.  Several pods may have had it. */
static bool tell_uids(FILE *f, struct session *s, struct span name)
{
	struct named_pods p = {name, json_object()};
	CLEANUP(buf_free) struct buf lines = {0};
	const char *uid;
	json_t *row;
	bool partial, any;

	(void)!cutoff_each(
	    s, &(struct ca_select){0}, note_pods, &p, &partial, NULL);
	json_object_foreach(p.found, uid, row)
	{
		struct cert_row cert = cert_row_of(row);

		buf_add_str(&lines, "  --pod ");
		add_text(&lines, span_str(uid), AS_IS);
		buf_add_str(&lines, " is ");
		add_text(&lines, span_str(cert.uri), AS_NAME);
		buf_add_str(&lines, " in cluster ");
		add_text(&lines, span_str(cert.cluster), AS_IS);
		buf_add_str(&lines, ".\n");
	}
	any = lines.len > 0;
	if (any)
		(void)fprintf(f,
		    " That is a pod's name, but --pod takes its UID:\n%.*s",
		    SPAN_ARG(lines));
	json_decref(p.found);
	return any;
}

/* False: none is like it, or the node does not say. */
static bool find_nearest(
    struct buf *out, struct session *s, const struct ca_revoke *r)
{
	struct known k = {json_object(), r->by != CA_REVOKE_IDENTITY};
	CLEANUP(buf_free) struct buf typed = {0};
	struct near near = {0};
	struct err why;
	bool partial;
	const char *name;
	json_t *value;

	if (r->by == CA_REVOKE_IDENTITY)
		add_text(&typed, r->what, AS_NAME);
	else if (r->by == CA_REVOKE_MANY || r->by == CA_REVOKE_NAMESPACE)
		buf_add_span(&typed, target_scope(r).ns);
	if (typed.len > 0 && buf_add_u8(&typed, 0)) {
		near.word = (const char *)typed.p;
		(void)!cutoff_each(
		    s, &(struct ca_select){0}, note_names, &k, &partial, &why);
		json_object_foreach(k.names, name, value) near_try(&near, name);
	}
	if (near.best != NULL && !json_has(k.names, near.word))
		buf_add_str(out, near.best);
	json_decref(k.names);
	return out->len > 0;
}

void target_tell_nearest(FILE *f, struct session *s, struct span identity)
{
	const struct ca_revoke r = {.by = CA_REVOKE_IDENTITY, .what = identity};
	CLEANUP(buf_free) struct buf name = {0};

	if (find_nearest(&name, s, &r))
		(void)fprintf(f, "Did you mean %.*s?\n", SPAN_ARG(name));
}

void target_tell_unknown(FILE *f, struct session *s, const struct ca_revoke *r)
{
	CLEANUP(buf_free) struct buf name = {0};

	target_name(&name, r);
	(void)fprintf(f, "No unexpired certificate matched %.*s%s.",
	    SPAN_ARG(name),
	    s->local != NULL ? " at the nodes that answered" : "");
	buf_clear(&name);
	if (r->by == CA_REVOKE_POD && tell_uids(f, s, r->what))
		return;
	if (find_nearest(&name, s, r))
		(void)fprintf(f, " Did you mean %.*s?\n", SPAN_ARG(name));
	else if (r->by == CA_REVOKE_SERIAL)
		(void)fputs(" Unless it has expired, check the serial with "
			    "`quorate cert list`.\n",
		    f);
	else
		(void)fputs(
		    " Check the spelling with `quorate cert list`.\n", f);
}
