#include "cli/certs/cutoff.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/text.h"
#include "base/values.h"
#include "ca/apply/descent.h"
#include "ca/apply/offline.h"
#include "ca/apply/standing.h"
#include "ca/model/cluster_change.h"
#include "ca/model/names.h"
#include "ca/model/scopes.h"
#include "cli/certs/cert_pages.h"
#include "cli/certs/certs.h"
#include "cli/certs/stranded.h"
#include "cli/certs/target.h"
#include "cli/change/foresight.h"
#include "cli/term/look.h"
#include "cli/term/output.h"
#include "json/json.h"
#include "pki/chain.h"

/* Commands that may end issuers, and their effect. */
struct ending {
	const struct foresight *f;
	const struct ca_admin *commands;
	size_t n;
};

/* One reading of the log. */
struct reading {
	struct cutoff *found;
	const struct ca_revoke *named; /* NULL: all of the selection count */
	/* For the end of a root: the issuers that go with it.  Workloads send
	 * the certificate that their issuer had when they got theirs. */
	const struct ca_view *dropping;
	/* With or without that: only certificates from before then count. */
	uint64_t before_ms;
	bool skips_mesh;
	const struct ca_cluster *had, *has; /* for a change of a cluster */
	const struct ending *ending;
};

void cutoff_free(struct cutoff *c)
{
	json_decref(c->holders);
	json_decref(c->descendants.holders);
	*c = (struct cutoff){0};
}

void cutoff_holder(struct buf *out, const struct cert_row *cert)
{
	const json_t *name = cert->names;

	look_add(
	    out, json_is_array(name) ? json_array_get(name, 0) : name, AS_NAME);
	(void)buf_add_u8(out, 0);
}

struct ration {
	cutoff_take *take;
	void *arg;
	size_t read;
	bool spent;
};

static enum code take_rationed(void *arg, json_t *certs, struct err *e)
{
	struct ration *r = arg;
	enum code rc = r->take(r->arg, certs, e);

	r->read += json_array_size(certs);
	r->spent = rc == E_OK && r->read >= CUTOFF_READ_MAX;
	return r->spent ? E_EXHAUSTED : rc;
}

/* identity may be NULL. */
static enum code read_pages(struct session *s, const struct ca_select *select,
    const struct buf *identity, bool revocable, struct ration *r, struct err *e)
{
	struct cert_pages p = {.select = *select,
	    .identity = identity != NULL ? *identity : (struct buf){0},
	    .revocable = revocable,
	    .filter.expires_after_ms = revocable ? 0 : clock_unix_ms(),
	    .back = true,
	    .at = UINT64_MAX,
	    .limit = UINT64_MAX,
	    .take = take_rationed,
	    .arg = r};
	json_auto_t *page = json_array();
	bool more;

	return page != NULL ? cert_pages_get(s, &p, &more, page, e)
			    : err_nomem(e);
}

/* The node lists what a revocation would take only if the CRLs have room for
 * it.  A search has no such limit, but may go through the whole log, and does
 * not find what other issuers have renewed. */
enum code cutoff_each(struct session *s, const struct ca_select *select,
    cutoff_take *take, void *arg, bool *partial, struct err *e)
{
	struct ration r = {.take = take, .arg = arg};
	enum code rc = read_pages(s, select, NULL, true, &r, e);

	*partial = false;
	if (rc == E_CONFLICT && r.read == 0) {
		*partial = select->issuers_n > 0;
		rc = read_pages(s, select, NULL, false, &r, e);
	}
	*partial |= r.spent;
	return r.spent ? E_OK : rc;
}

enum code cutoff_each_of(struct session *s, const char *identity,
    cutoff_take *take, void *arg, bool *partial, struct err *e)
{
	CLEANUP(buf_free) struct buf name = {0};
	struct ration r = {.take = take, .arg = arg};
	enum code rc =
	    buf_add(&name, identity, strlen(identity) + 1)
		? read_pages(s, &(struct ca_select){0}, &name, false, &r, e)
		: err_nomem(e);

	*partial = r.spent;
	return r.spent ? E_OK : rc;
}

/* ---- Does it count? ---- */

static bool is_named(const struct ca_revoke *r, const struct cert_row *cert)
{
	struct span machine = r->what;

	switch (r->by) {
	case CA_REVOKE_IDENTITY: return span_eq_str(r->what, cert->uri);
	case CA_REVOKE_POD:
		if (cert->inherits)
			return span_eq_str(r->what, cert->inherited.pod_uid) ||
			       span_eq_str(r->what, cert->inherited.agent_uid);
		return span_eq_str(r->what, cert->pod_uid) ||
		       span_eq_str(r->what, cert->agent_uid);
	case CA_REVOKE_MACHINE:
		if (cert->inherits)
			return span_eq_str(r->what, cert->inherited.machine);
		(void)name_next_part(&machine, '/');
		return span_eq_str(machine, cert->machine);
	default: return true;
	}
}

bool cutoff_is_of_mesh(const struct cert_row *cert)
{
	return cert->uri[0] != '\0' && cert->door[0] == '\0' &&
	       strcmp(cert->profile, "node") != 0;
}

static const struct ca_issuer *issuer_of(
    const struct ca_view *v, const struct cert_row *cert)
{
	uint8_t key_id[CA_KEY_ID_LEN];

	return hex_decode(key_id, sizeof(key_id), cert->issuer, NULL) == E_OK
		   ? ca_view_issuer(v, key_id)
		   : NULL;
}

static bool is_under_last_root(
    const struct reading *q, const struct cert_row *cert)
{
	const struct ca_issuer *is = issuer_of(q->dropping, cert);

	return is != NULL && is->under_last;
}

/* By whom its certificates are refused: nobody, proxies, or every verifier. */
static int distrust_of(const struct ca_view *v, const uint8_t *key_id)
{
	const struct ca_issuer *is = ca_view_issuer(v, key_id);

	if (is == NULL || is->state == CA_ISSUER_REVOKED)
		return 2;
	return ca_is_suspended(ca_who(v, is->node));
}

static bool loses_trust(const struct foresight *f, const struct ca_issuer *is)
{
	return distrust_of(f->is, is->key_id) > distrust_of(f->was, is->key_id);
}

/* The log also takes the descendants of an issuer that is ended again.  Level
 * 10 renews none of an issuer that was ended before it. */
static bool is_ended(const struct ending *end, const struct ca_issuer *is)
{
	for (size_t i = 0; i < end->n; i++)
		if (descent_ends_at(end->f->is, &end->commands[i], is))
			return true;
	return loses_trust(end->f, is) ||
	       (end->f->was->level < CA_LEVEL_1_4 &&
		   end->commands->kind == CA_ADMIN_SET_LEVEL &&
		   end->commands->u.set_level.level >= CA_LEVEL_1_4 &&
		   distrust_of(end->f->was, is->key_id) > 0);
}

static bool is_older(const struct cert_row *cert, uint64_t than_ms)
{
	uint64_t time_ms;

	return time_read(span_str(cert->time), &time_ms) && time_ms < than_ms;
}

/* That node may have missed the last step, and given out the former chain. */
static bool is_from_offline(const struct cert_row *cert)
{
	return cert->offline[0] != '\0';
}

bool cutoff_is_before_step(const void *step_ms, const struct cert_row *cert)
{
	return is_older(cert, *(const uint64_t *)step_ms) ||
	       is_from_offline(cert);
}

/* The command's view shows no merges, so a whole offline window counts. */
bool cutoff_step_lingers(const struct ca_view *v, uint64_t step_ms)
{
	return clock_unix_ms() < ca_renewed_ms(v, step_ms) +
				     ca_widest_window_s(&v->policy) * 1000;
}

static bool loses_renewal(const struct reading *q, const struct cert_row *cert)
{
	struct span ns = spiffe_namespace_of(span_str(cert->uri));

	return ca_namespace_allowed(q->had, ns) &&
	       (q->found->effect != CUTOFF_NOT_RENEWED || q->has->removed ||
		   !ca_namespace_allowed(q->has, ns));
}

static bool is_affected(const struct reading *q, const struct cert_row *cert)
{
	if (q->named != NULL)
		return is_named(q->named, cert);
	if (q->dropping != NULL)
		return is_under_last_root(q, cert) ||
		       cutoff_is_before_step(&q->before_ms, cert);
	if (q->had != NULL)
		return cutoff_is_of_mesh(cert) && loses_renewal(q, cert);
	return q->before_ms == 0 ||
	       (cutoff_is_of_mesh(cert) &&
		   cutoff_is_before_step(&q->before_ms, cert));
}

static enum code add_holder(
    json_t *holders, const struct cert_row *cert, struct err *e)
{
	CLEANUP(buf_free) struct buf name = {0};
	enum code rc;

	cutoff_holder(&name, cert);
	if ((rc = buf_check(&name, e)) == E_OK &&
	    json_object_set_new(holders, (const char *)name.p, json_true()) !=
		0)
		rc = err_nomem(e);
	return rc;
}

/* E_NOTFOUND: it is valid now, and would not stop working. */
static enum code note_ending(
    struct reading *q, const struct cert_row *cert, struct err *e)
{
	const struct foresight *f = q->ending->f;
	const struct ca_issuer *is = issuer_of(f->was, cert);
	struct cutoff_descendants *d = &q->found->descendants;
	enum code rc;

	if (is == NULL || is_ended(q->ending, is))
		return is == NULL || loses_trust(f, is) ? E_OK : E_NOTFOUND;
	d->certs++;
	d->revoked = f->was->level >= CA_LEVEL_1_4;
	d->unlisted += !ca_is_shared(is) &&
		       !ca_has_right(ca_who(f->is, is->node), CA_IS_MEMBER);
	rc = add_holder(d->holders, cert, e);
	return rc == E_OK && !d->revoked ? E_NOTFOUND : rc;
}

static enum code note(
    struct reading *q, const struct cert_row *cert, struct err *e)
{
	enum code rc;

	/* A node replaces its own API certificate. */
	if (strcmp(cert->profile, "node") == 0 ||
	    strcmp(cert->state, "expired") == 0 || !is_affected(q, cert) ||
	    (q->skips_mesh && cutoff_is_of_mesh(cert)))
		return E_OK;
	if (cert_row_end_s(cert) > q->found->until_s)
		q->found->until_s = cert_row_end_s(cert);
	if (!cert_row_is_valid(cert) || cert->issuer_revoked.yes) {
		q->found->revoked_before++;
		return E_OK;
	}
	if (q->ending != NULL && (rc = note_ending(q, cert, e)) != E_OK)
		return rc == E_NOTFOUND ? E_OK : rc;
	q->found->certs++;
	return add_holder(q->found->holders, cert, e);
}

static enum code note_page(void *arg, json_t *certs, struct err *e)
{
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < json_array_size(certs); i++) {
		struct cert_row cert = cert_row_at(certs, i);

		rc = note(arg, &cert, e);
	}
	return rc;
}

static enum code read_selection(struct reading *q, struct session *s,
    const struct ca_select *select, struct err *e)
{
	bool partial = false;
	enum code rc = cutoff_each(s, select, note_page, q, &partial, e);

	q->found->applies = true;
	q->found->partial |= partial;
	return rc;
}

static bool would_strand(const void *q, const struct cert_row *cert)
{
	return is_affected(q, cert) && !cert->issuer_revoked.yes;
}

/* For a step of a root rotation.  People restart their pods before they force
 * one, so only the newest certificate of a pod counts, while the pod runs. */
static enum code read_pods(struct reading *q, struct session *s, struct err *e)
{
	struct cutoff *c = q->found;
	struct stranded_forecast found;
	enum code rc = stranded_if(s, would_strand, q, &found, e);

	if (rc != E_OK)
		return rc;
	c->pods = found.pods;
	c->not_asked = found.not_asked;
	c->partial = found.partial;
	for (size_t i = 0; i < json_array_size(c->pods); i++) {
		struct stranded_pod pod = stranded_pod_at(c->pods, i);
		bool replaced = pod.replaced && !pod.runs.yes;

		if (pod.runs.no)
			continue;
		c->replaced += replaced;
		c->certs += !replaced;
		if (!replaced && json_object_set_new(c->holders, pod.workload,
				     json_true()) != 0)
			return err_nomem(e);
	}
	q->skips_mesh = true;
	return read_selection(q, s, &(struct ca_select){0}, e);
}

/* ---- Each kind of command ---- */

static enum code count_serial(
    struct reading *q, struct session *s, const uint8_t *serial, struct err *e)
{
	char hex[2 * CA_SERIAL_LEN + 1], path[120];
	struct cert_row cert;
	json_t *answer;
	enum code rc;

	hex_encode(hex, serial, CA_SERIAL_LEN);
	(void)snprintf(path, sizeof(path),
	    "/v1/certs/%s?origin=issued&consistency=%s", hex,
	    session_consistency(s));
	q->found->applies = true;
	if ((rc = session_get(s, path, &answer, e)) != E_OK)
		return rc == E_NOTFOUND ? E_OK : rc;
	q->found->renewals = true;
	cert = cert_row_of(answer);
	rc = add_holder(q->found->holders, &cert, e);
	return rc == E_OK ? note(q, &cert, e) : rc;
}

static enum code count_revocation(struct cutoff *out, struct session *s,
    const struct ca_revoke *r, struct err *e)
{
	struct reading q = {.found = out, .named = r};
	struct ca_select select = {0};
	struct span rest = r->what;
	struct spiffe_id id;

	if (r->by == CA_REVOKE_SERIAL)
		return count_serial(&q, s, r->serial, e);
	if (r->by == CA_REVOKE_MANY || r->by == CA_REVOKE_NAMESPACE)
		select = target_scope(r);
	else if (r->by == CA_REVOKE_MACHINE)
		select.cluster = name_next_part(&rest, '/');
	else if (r->by == CA_REVOKE_IDENTITY &&
		 spiffe_parse(r->what, buf_span(&s->trust_domain), &id, NULL) ==
		     E_OK)
		select.ns = id.ns;
	return read_selection(&q, s, &select, e);
}

static void note_restart(
    struct cutoff *out, const struct ca_view *v, const struct ca_issuer *is)
{
	const struct ca_node *n = ca_view_node(v, is->node);

	if (n == NULL || !n->removed)
		return;
	if (ca_cluster_refusal(v, ca_view_cluster(v, n->cluster)) == NULL)
		out->restartable = true;
	else
		out->unserved = true;
}

/* Issuers are read in groups of as many as a selection can name. */
static enum code count_issuers(struct cutoff *out, struct session *s,
    const struct ending *end, struct err *e)
{
	const struct ca_view *v = end->f->was;
	struct reading q = {.found = out, .ending = end};
	struct ca_select select = {0};
	enum code rc = E_OK;

	for (size_t i = 0; i < v->issuers_n && rc == E_OK; i++) {
		const struct ca_issuer *is = &v->issuers[i];

		if (is_ended(end, is)) {
			if (end->commands->kind != CA_ADMIN_SUSPEND)
				note_restart(out, v, is);
			out->unlogged |= ca_is_delegated(is);
			memcpy(select.issuers[select.issuers_n++], is->key_id,
			    CA_KEY_ID_LEN);
		}
		if (select.issuers_n == CA_LIST_MAX ||
		    (select.issuers_n > 0 && i + 1 == v->issuers_n)) {
			rc = read_selection(&q, s, &select, e);
			select.issuers_n = 0;
		}
	}
	return rc;
}

bool cutoff_has_delegate(const struct ca_view *v, uint64_t before_ms)
{
	uint64_t now_s = clock_unix_ms() / 1000;

	for (const struct ca_issuer *is = v->issuers;
	     is < v->issuers + v->issuers_n; is++)
		if (ca_is_delegated(is) && is->state != CA_ISSUER_REVOKED &&
		    is->not_after_s >= now_s && is->added_ms < before_ms)
			return true;
	return false;
}

static enum code count_last_root(struct cutoff *out, struct session *s,
    const struct ca_view *v, uint64_t step_ms, struct err *e)
{
	struct reading q = {.found = out, .dropping = v, .before_ms = step_ms};

	out->delegated = cutoff_has_delegate(v, step_ms);
	return read_pods(&q, s, e);
}

static enum code count_takeover(struct cutoff *out, struct session *s,
    const struct ca_view *v, const struct ca_bundle *next, struct err *e)
{
	struct reading q = {.found = out};

	out->delegated = cutoff_has_delegate(v, UINT64_MAX);
	out->applies |= out->delegated;
	q.before_ms = pki_lacks_new_root_before_ms(v, next->changed_ms);
	if (q.before_ms == 0 || (q.before_ms < next->changed_ms &&
				    !cutoff_step_lingers(v, q.before_ms)))
		return E_OK;
	out->effect = CUTOFF_LACKS_ROOT;
	return read_pods(&q, s, e);
}

static enum code count_roots(struct cutoff *out, struct session *s,
    const struct foresight *f, struct err *e)
{
	const struct ca_bundle *had =
	    ca_view_bundle(f->was, f->was->trust_domain);
	const struct ca_bundle *has =
	    ca_view_bundle(f->is, f->is->trust_domain);
	const bool takes_over = !span_eq(f->was->root_cert, f->is->root_cert);

	if (had == NULL || had->certs_n == 0)
		return E_OK;
	if (has->certs_n == 0 && (takes_over || had->of == CA_BUNDLE_LAST))
		return count_last_root(out, s, f->was,
		    takes_over ? clock_unix_ms() : had->changed_ms, e);
	return takes_over ? count_takeover(out, s, f->was, had, e) : E_OK;
}

static bool takes_tokens(const struct ca_view *v, const struct ca_cluster *c)
{
	return ca_cluster_refusal(v, c) == NULL &&
	       (c->keys_node == 0 ||
		   ca_log_grants(v, c->keys_node, CA_IS_TRUSTED));
}

static enum code count_cluster(struct cutoff *out, struct session *s,
    const struct foresight *f, const struct ca_cluster *had, struct err *e)
{
	const struct ca_cluster *has = ca_view_cluster(f->is, had->name);
	struct reading q = {.found = out, .had = had, .has = has};

	if (had->removed || has == NULL)
		return E_OK;
	if (!has->removed && !cluster_keeps_tokens(had, has))
		out->effect = CUTOFF_OTHER_TOKENS;
	else if (!cluster_keeps_namespaces(had, has))
		out->effect = CUTOFF_NOT_RENEWED;
	else if (takes_tokens(f->was, had) && !takes_tokens(f->is, has))
		out->effect = CUTOFF_NO_TOKENS;
	else
		return E_OK;
	return read_selection(
	    &q, s, &(struct ca_select){.cluster = had->name}, e);
}

/* f->is stays NULL if the commands are revocations of certificates. */
static enum code count_stopped(struct cutoff *out, struct foresight *f,
    struct session *s, const struct cutoff_order *o, struct err *e)
{
	const struct ca_admin *commands = o->commands, *c,
			      *end = commands + o->n;
	const size_t n = o->n;
	enum code rc = E_OK;

	out->by_rule = n == 1 && commands->kind == CA_ADMIN_REVOKE &&
		       commands->u.revoke.by == CA_REVOKE_NAMESPACE &&
		       name_is_label(commands->u.revoke.what);
	for (c = commands; rc == E_OK && c < end; c++)
		if (c->kind == CA_ADMIN_REVOKE &&
		    (out->by_rule || !scope_is_kind(c->u.revoke.by)))
			rc = count_revocation(out, s, &c->u.revoke, e);
	if (rc != E_OK || n == 0 ||
	    (!ca_changes_trust(commands->kind) &&
		commands->kind != CA_ADMIN_SUSPEND))
		return rc;
	/* A level cannot be foreseen without the members' confirmations. */
	if ((rc = foresight_make(f, s, commands,
		 commands->kind == CA_ADMIN_SET_LEVEL ? 0 : n, o->decided_on,
		 e)) != E_OK ||
	    (rc = count_roots(out, s, f, e)) != E_OK)
		return rc;
	return count_issuers(out, s, &(struct ending){f, commands, n}, e);
}

static enum code start(struct cutoff *c, struct err *e)
{
	*c = (struct cutoff){
	    .holders = json_object(), .descendants.holders = json_object()};
	return c->holders == NULL || c->descendants.holders == NULL
		   ? err_nomem(e)
		   : E_OK;
}

enum code cutoff_count(struct cutoff *out, struct session *s,
    const struct ca_admin *commands, size_t n, struct err *e)
{
	struct foresight f = {0};
	enum code rc = start(out, e);

	if (rc == E_OK)
		rc = count_stopped(out, &f, s,
		    &(struct cutoff_order){.commands = commands, .n = n}, e);
	foresight_free(&f);
	return rc;
}

json_t *cutoff_descendants_json(const struct cutoff *c)
{
	return json_pack("{s:I, s:b, s:I, s:O}", "certificates",
	    (json_int_t)c->descendants.certs, "revoked", c->descendants.revoked,
	    "unlisted", (json_int_t)c->descendants.unlisted, "holders",
	    c->descendants.holders);
}

/* ---- Counting and saying ---- */

static void tell_count(FILE *f, struct session *s, const struct cutoff *c,
    const struct ca_admin *command, enum cutoff_telling telling,
    const struct err *why)
{
	if (why != NULL)
		foresight_tell_unknown(f, why);
	else if (c->applies &&
		 (telling != CUTOFF_IF_ANY || c->unlogged || c->partial ||
		     c->certs + c->replaced + c->descendants.certs > 0))
		cutoff_print(f, s, c, command);
}

static bool ends_issuers(const struct ca_admin *c)
{
	return c->kind == CA_ADMIN_SUSPEND || c->kind == CA_ADMIN_REVOKE_ISSUER;
}

static bool changes_clusters(const struct cutoff_order *o)
{
	for (size_t i = 0; i < o->n; i++)
		if (o->commands[i].kind == CA_ADMIN_SET_CLUSTER ||
		    o->commands[i].kind == CA_ADMIN_SET_NODE)
			return true;
	return false;
}

/* Each cluster's change has an effect of its own.  Commands that the log would
 * refuse have none, and the checks of a change say so. */
void cutoff_tell_order(FILE *f, struct session *s, const struct cutoff_order *o,
    enum cutoff_telling telling)
{
	struct foresight seen = {0};
	struct err why = {0};
	struct cutoff c;
	enum code rc = start(&c, &why);

	if (rc == E_OK && telling != CUTOFF_OF_CLUSTERS)
		rc = count_stopped(&c, &seen, s, o, &why);
	else if (rc == E_OK && changes_clusters(o))
		rc = foresight_make(
		    &seen, s, o->commands, o->n, o->decided_on, &why);
	if (!seen.refused ||
	    (telling == CUTOFF_ALWAYS && ends_issuers(&o->commands[o->n - 1])))
		tell_count(
		    f, s, &c, o->commands, telling, rc != E_OK ? &why : NULL);
	cutoff_free(&c);
	for (size_t i = 0; seen.is != NULL && i < seen.was->clusters_n; i++) {
		if ((rc = start(&c, &why)) == E_OK)
			rc = count_cluster(
			    &c, s, &seen, &seen.was->clusters[i], &why);
		tell_count(
		    f, s, &c, o->commands, telling, rc != E_OK ? &why : NULL);
		cutoff_free(&c);
	}
	foresight_free(&seen);
}

void cutoff_tell(
    FILE *f, struct session *s, const struct ca_admin *commands, size_t n)
{
	cutoff_tell_order(f, s,
	    &(struct cutoff_order){.commands = commands, .n = n},
	    CUTOFF_ALWAYS);
}
