#include "cli/certs/cutoff.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/text.h"
#include "base/values.h"
#include "ca/apply/offline.h"
#include "ca/model/cluster_change.h"
#include "ca/model/names.h"
#include "ca/model/scopes.h"
#include "cli/certs/cert_pages.h"
#include "cli/certs/certs.h"
#include "cli/certs/stranded.h"
#include "cli/certs/target.h"
#include "cli/term/look.h"
#include "cli/term/output.h"
#include "json/json.h"
#include "pki/chain.h"

#define NAMED_MAX 5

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
};

void cutoff_free(struct cutoff *c)
{
	json_decref(c->holders);
	*c = (struct cutoff){0};
}

void cutoff_holder(struct buf *out, const json_t *cert)
{
	const json_t *name = certs_first_name(cert);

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

static enum code read_pages(struct session *s, const struct ca_select *select,
    bool revocable, struct ration *r, struct err *e)
{
	struct cert_pages p = {.select = *select,
	    .revocable = revocable,
	    .filter.expires_after_ms = revocable ? 0 : clock_unix_ms(),
	    .back = true,
	    .at = UINT64_MAX,
	    .limit = UINT64_MAX,
	    .take = take_rationed,
	    .arg = r};
	json_t *page = json_array();
	bool more;
	enum code rc =
	    page != NULL ? cert_pages_get(s, &p, &more, page, e) : err_nomem(e);

	json_decref(page);
	return rc;
}

/* The node lists what a revocation would take only if the CRLs have room for
 * it.  A search has no such limit, but may go through the whole log. */
enum code cutoff_each(struct session *s, const struct ca_select *select,
    cutoff_take *take, void *arg, bool *partial, struct err *e)
{
	struct ration r = {.take = take, .arg = arg};
	enum code rc = read_pages(s, select, true, &r, e);

	if (rc == E_CONFLICT && r.read == 0)
		rc = read_pages(s, select, false, &r, e);
	*partial = r.spent;
	return r.spent ? E_OK : rc;
}

/* ---- Does it count? ---- */

static bool has(const json_t *cert, const char *field, struct span value)
{
	return span_eq(json_text(cert, field), value);
}

static bool is_named(const struct ca_revoke *r, const json_t *cert)
{
	struct span machine = r->what;

	switch (r->by) {
	case CA_REVOKE_IDENTITY: return has(cert, "uri", r->what);
	case CA_REVOKE_POD:
		return has(cert, "pod_uid", r->what) ||
		       has(cert, "agent_uid", r->what);
	case CA_REVOKE_MACHINE:
		(void)name_next_part(&machine, '/');
		return has(cert, "machine", machine);
	default: return true;
	}
}

bool cutoff_is_of_mesh(const json_t *cert)
{
	return output_string(cert, "uri")[0] != '\0' &&
	       json_object_get(cert, "door") == NULL &&
	       !has(cert, "profile", span_str("node"));
}

static bool is_under_last_root(const struct reading *q, const json_t *cert)
{
	uint8_t key_id[CA_KEY_ID_LEN];
	const struct ca_issuer *is;

	return hex_decode(key_id, sizeof(key_id), output_string(cert, "issuer"),
		   NULL) == E_OK &&
	       (is = ca_view_issuer(q->dropping, key_id)) != NULL &&
	       is->under_last;
}

static bool is_older(const json_t *cert, uint64_t than_ms)
{
	uint64_t time_ms;

	return time_read(json_text(cert, "time"), &time_ms) &&
	       time_ms < than_ms;
}

/* That node may have missed the last step, and given out the former chain. */
static bool is_from_offline(const json_t *cert)
{
	const json_t *offline = json_object_get(cert, "offline");

	return offline != NULL && !json_is_null(offline);
}

bool cutoff_is_before_step(const void *step_ms, const json_t *cert)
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

static bool loses_renewal(const struct reading *q, const json_t *cert)
{
	struct span ns = spiffe_namespace_of(json_text(cert, "uri"));

	return ca_namespace_allowed(q->had, ns) &&
	       (q->found->effect == CUTOFF_OTHER_TOKENS || q->has->removed ||
		   !ca_namespace_allowed(q->has, ns));
}

static bool is_affected(const struct reading *q, const json_t *cert)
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

static enum code add_holder(struct cutoff *c, const json_t *cert, struct err *e)
{
	struct buf name = {0};
	enum code rc;

	cutoff_holder(&name, cert);
	if ((rc = buf_check(&name, e)) == E_OK &&
	    json_object_set_new(
		c->holders, (const char *)name.p, json_true()) != 0)
		rc = err_nomem(e);
	buf_free(&name);
	return rc;
}

static enum code note(struct reading *q, const json_t *cert, struct err *e)
{
	uint64_t end_ms;

	/* A node replaces its own API certificate. */
	if (has(cert, "profile", span_str("node")) ||
	    has(cert, "state", span_str("expired")) || !is_affected(q, cert) ||
	    (q->skips_mesh && cutoff_is_of_mesh(cert)))
		return E_OK;
	if (time_read(json_text(cert, "not_after"), &end_ms) &&
	    end_ms / 1000 > q->found->until_s)
		q->found->until_s = end_ms / 1000;
	if (!certs_is_valid(cert) ||
	    json_is_true(json_object_get(cert, "issuer_revoked"))) {
		q->found->revoked_before++;
		return E_OK;
	}
	q->found->certs++;
	return add_holder(q->found, cert, e);
}

static enum code note_page(void *arg, json_t *certs, struct err *e)
{
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < json_array_size(certs); i++)
		rc = note(arg, json_array_get(certs, i), e);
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

static bool would_strand(const void *q, const json_t *cert)
{
	return is_affected(q, cert) &&
	       !json_is_true(json_object_get(cert, "issuer_revoked"));
}

/* For a step of a root rotation.  People restart their pods before they force
 * one, so only the newest certificate of a pod counts, while the pod runs. */
static enum code read_pods(struct reading *q, struct session *s, struct err *e)
{
	struct cutoff *c = q->found;
	json_t *pod;
	size_t i;
	enum code rc =
	    stranded_if(s, would_strand, q, &c->pods, &c->partial, e);

	if (rc != E_OK)
		return rc;
	json_array_foreach(c->pods, i, pod)
	{
		bool replaced = json_is_true(json_object_get(pod, "replaced"));

		c->replaced += replaced;
		c->certs += !replaced;
		if (!replaced &&
		    json_object_set_new(c->holders,
			output_string(pod, "workload"), json_true()) != 0)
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
	json_t *cert;
	enum code rc;

	hex_encode(hex, serial, CA_SERIAL_LEN);
	(void)snprintf(path, sizeof(path),
	    "/v1/certs/%s?origin=issued&consistency=%s", hex,
	    session_consistency(s));
	q->found->applies = true;
	if ((rc = session_get(s, path, &cert, e)) != E_OK)
		return rc == E_NOTFOUND ? E_OK : rc;
	q->found->renewals = true;
	rc = add_holder(q->found, cert, e);
	return rc == E_OK ? note(q, cert, e) : rc;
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

static enum code count_issuer(struct cutoff *out, struct session *s,
    const struct ca_view *v, const uint8_t *key_id, struct err *e)
{
	const struct ca_issuer *is = ca_view_issuer(v, key_id);
	struct reading q = {.found = out};
	struct ca_select select = {.issuers_n = 1};

	if (is != NULL)
		note_restart(out, v, is);
	out->unlogged |= is != NULL && ca_is_delegated(is);
	memcpy(select.issuers[0], key_id, CA_KEY_ID_LEN);
	return read_selection(&q, s, &select, e);
}

static enum code count_suspension(struct cutoff *out, struct session *s,
    const struct ca_view *v, const struct ca_suspend *c, struct err *e)
{
	uint64_t now_s = clock_unix_ms() / 1000;
	struct reading q = {.found = out};
	struct ca_select select = {0};

	for (size_t i = 0; i < v->issuers_n; i++)
		for (size_t k = 0; k < c->n; k++)
			if (v->issuers[i].node == c->nodes[k] &&
			    ca_crl_goes_on(&v->issuers[i], now_s) &&
			    select.issuers_n < CA_LIST_MAX)
				memcpy(select.issuers[select.issuers_n++],
				    v->issuers[i].key_id, CA_KEY_ID_LEN);
	return select.issuers_n > 0 ? read_selection(&q, s, &select, e) : E_OK;
}

/* With a certificate from before then. */
static bool has_delegate(const struct ca_view *v, uint64_t before_ms)
{
	uint64_t now_s = clock_unix_ms() / 1000;

	for (const struct ca_issuer *is = v->issuers;
	     is < v->issuers + v->issuers_n; is++)
		if (ca_is_delegated(is) && is->state != CA_ISSUER_REVOKED &&
		    is->not_after_s >= now_s && is->added_ms < before_ms)
			return true;
	return false;
}

static enum code count_bundle(struct cutoff *out, struct session *s,
    const struct ca_view *v, const struct ca_bundle *b, struct err *e)
{
	const struct ca_bundle *own = ca_view_bundle(v, v->trust_domain);
	struct reading q = {.found = out, .dropping = v};

	if (b->certs_n > 0 || !span_eq(b->trust_domain, v->trust_domain) ||
	    own == NULL || own->certs_n == 0 || own->of != CA_BUNDLE_LAST)
		return E_OK;
	out->delegated = has_delegate(v, own->changed_ms);
	q.before_ms = own->changed_ms;
	return read_pods(&q, s, e);
}

static enum code count_takeover(struct cutoff *out, struct session *s,
    const struct ca_view *v, struct err *e)
{
	const struct ca_bundle *next = ca_view_bundle(v, v->trust_domain);
	struct reading q = {.found = out};

	if (next == NULL || next->of != CA_BUNDLE_NEXT)
		return E_OK;
	out->delegated = has_delegate(v, UINT64_MAX);
	out->applies |= out->delegated;
	q.before_ms = pki_lacks_new_root_before_ms(v, next->changed_ms);
	if (q.before_ms == 0 || (q.before_ms < next->changed_ms &&
				    !cutoff_step_lingers(v, q.before_ms)))
		return E_OK;
	out->effect = CUTOFF_LACKS_ROOT;
	return read_pods(&q, s, e);
}

static enum code count_cluster(struct cutoff *out, struct session *s,
    const struct ca_view *v, const struct ca_cluster *c, struct err *e)
{
	struct reading q = {
	    .found = out, .had = ca_view_cluster(v, c->name), .has = c};

	if (q.had == NULL || q.had->removed ||
	    (cluster_keeps_namespaces(q.had, c) &&
		cluster_keeps_tokens(q.had, c)))
		return E_OK;
	out->effect = c->removed || cluster_keeps_tokens(q.had, c)
			  ? CUTOFF_NOT_RENEWED
			  : CUTOFF_OTHER_TOKENS;
	return read_selection(
	    &q, s, &(struct ca_select){.cluster = c->name}, e);
}

static enum code count_change(struct cutoff *out, struct session *s,
    const struct ca_admin *c, struct err *e)
{
	const struct ca_view *v;
	enum code rc = session_seen(s, &v, e);

	if (rc != E_OK)
		return rc;
	switch (c->kind) {
	case CA_ADMIN_REVOKE_ISSUER:
		return count_issuer(out, s, v, c->u.revoke_issuer.issuer, e);
	case CA_ADMIN_SET_TRUST_BUNDLE:
		return count_bundle(out, s, v, &c->u.set_trust_bundle, e);
	case CA_ADMIN_SUSPEND:
		return count_suspension(out, s, v, &c->u.suspend, e);
	case CA_ADMIN_SET_ROOT: return count_takeover(out, s, v, e);
	case CA_ADMIN_SET_CLUSTER:
		return count_cluster(out, s, v, &c->u.set_cluster, e);
	default: return E_OK;
	}
}

enum code cutoff_count(struct cutoff *out, struct session *s,
    const struct ca_admin *commands, size_t n, struct err *e)
{
	enum code rc = E_OK;

	*out = (struct cutoff){.holders = json_object(),
	    .by_rule = n == 1 && commands->kind == CA_ADMIN_REVOKE &&
		       commands->u.revoke.by == CA_REVOKE_NAMESPACE &&
		       name_is_label(commands->u.revoke.what)};
	if (out->holders == NULL)
		return err_nomem(e);
	for (const struct ca_admin *c = commands;
	     rc == E_OK && c < commands + n; c++) {
		if (c->kind == CA_ADMIN_REVOKE &&
		    (out->by_rule || !scope_is_kind(c->u.revoke.by)))
			rc = count_revocation(out, s, &c->u.revoke, e);
		else if (ca_changes_trust(c->kind) ||
			 c->kind == CA_ADMIN_SUSPEND)
			rc = count_change(out, s, c, e);
	}
	return rc;
}

/* ---- In words ---- */

static int by_name(const void *a, const void *b)
{
	return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static void print_holders(FILE *f, const struct cutoff *c, bool all)
{
	size_t n = json_object_size(c->holders), i = 0;
	size_t named = all || n <= NAMED_MAX + 1 ? n : NAMED_MAX;
	const char **names = (const char **)calloc(n + 1, sizeof(*names));
	const char *name;
	json_t *value;

	if (names == NULL) {
		(void)fprintf(f, "%zu workloads", n);
		return;
	}
	json_object_foreach(c->holders, name, value) names[i++] = name;
	qsort((void *)names, n, sizeof(*names), by_name);
	for (i = 0; i < named; i++)
		(void)fprintf(f, "%s%s",
		    i == 0       ? ""
		    : i + 1 == n ? " and "
				 : ", ",
		    names[i]);
	if (named < n)
		(void)fprintf(
		    f, " and %zu more (--verbose lists all)", n - named);
	free((void *)names);
}

static void print_none(FILE *f, struct session *s, const struct cutoff *c,
    const struct ca_admin *command)
{
	if (c->partial)
		(void)fputs(
		    "There are too many certificates to tell which would "
		    "stop working.\n",
		    f);
	else if (command->kind == CA_ADMIN_REVOKE && c->revoked_before == 0)
		target_tell_unknown(f, s, &command->u.revoke);
	else
		(void)fputs(
		    "No valid certificate that is known would stop working.\n",
		    f);
}

static void print_count(FILE *f, const struct cutoff *c, bool all)
{
	static const char *const effects[] = {
	    [CUTOFF_STOPS] = "would stop working",
	    [CUTOFF_NOT_RENEWED] = "could no longer be renewed",
	    [CUTOFF_OTHER_TOKENS] =
		"came from tokens that this change may refuse",
	    [CUTOFF_LACKS_ROOT] =
		"went to pods before they could get the new root"};

	if (c->renewals)
		(void)fputs("That certificate and all its renewals would stop "
			    "working: ",
		    f);
	else
		(void)fprintf(f, "%s%s%llu valid certificate%s %s: ",
		    c->by_rule ? "Where deny rules are on, " : "",
		    !c->partial  ? ""
		    : c->by_rule ? "at least "
				 : "At least ",
		    (unsigned long long)c->certs, c->certs == 1 ? "" : "s",
		    effects[c->effect]);
	print_holders(f, c, all);
	(void)fputs(".\n", f);
}

static void print_result(FILE *f, struct session *s, const struct cutoff *c,
    const struct ca_admin *command)
{
	if (c->unlogged) {
		(void)fputs(
		    "Every certificate that istiod has issued with this CA "
		    "would stop working. They are not in the log.\n",
		    f);
		return;
	}
	if (json_object_size(c->holders) == 0) {
		if (c->effect == CUTOFF_STOPS ||
		    c->effect == CUTOFF_LACKS_ROOT || c->partial)
			print_none(f, s, c, command);
		return;
	}
	print_count(f, c, cli_flag(s->args, "--verbose"));
	if (command->kind == CA_ADMIN_REVOKE &&
	    command->u.revoke.by == CA_REVOKE_MANY &&
	    command->u.revoke.many.issuers_n > 0)
		(void)fputs("So would their renewals by other issuers.\n", f);
	if (c->effect == CUTOFF_NOT_RENEWED)
		(void)fputs("Their pods would fail when those expire, and new "
			    "pods would get none.\n",
		    f);
	else if (c->effect == CUTOFF_OTHER_TOKENS)
		(void)fputs("Unless the cluster's tokens fit the new settings, "
			    "its pods would get no more certificates.\n",
		    f);
	else if (c->effect == CUTOFF_LACKS_ROOT)
		(void)fputs(
		    "Until they restart or renew, those pods can reject "
		    "peers that have a newer certificate.\n",
		    f);
	else if (command->kind == CA_ADMIN_SUSPEND)
		(void)fputs(
		    "Proxies would refuse every certificate of these issuers, "
		    "as a client and as a server, also if it is in no log.\n",
		    f);
	else if (command->kind != CA_ADMIN_REVOKE)
		(void)fprintf(f,
		    "Their pods would fail every new connection until they "
		    "restart or renew.%s\n",
		    c->unserved ? " Their cluster gets no certificates now; "
				  "quorate status says why."
		    : c->restartable ? " Unless the issuer's key is stolen, "
				       "restart them first."
				     : "");
}

void cutoff_print(FILE *f, struct session *s, const struct cutoff *c,
    const struct ca_admin *command)
{
	bool one = c->replaced == 1;

	if (json_object_size(c->holders) > 0 || c->partial ||
	    (c->replaced == 0 && !c->delegated))
		print_result(f, s, c, command);
	if (c->replaced > 0)
		(void)fprintf(f,
		    "%llu %spod%s without a newer certificate seem%s to be "
		    "replaced, but would be cut off if %s.\n",
		    (unsigned long long)c->replaced,
		    c->certs > 0 ? "more " : "", one ? "" : "s", one ? "s" : "",
		    one ? "it still runs" : "they still run");
	if (c->delegated)
		(void)fputs(
		    "The workloads of an istiod with a CA from the previous "
		    "root may be cut off. The log does not have their "
		    "certificates; see docs/how-to/delegate-to-istiod.md.\n",
		    f);
}

static void tell(FILE *f, struct session *s, const struct ca_admin *commands,
    size_t n, bool also_none)
{
	struct cutoff c;
	struct err why = {0};

	if (cutoff_count(&c, s, commands, n, &why) != E_OK) {
		(void)fputs(
		    "It is not known which certificates would stop working: ",
		    f);
		output_text(f, why.text);
		(void)fputs(".\n", f);
	} else if (c.applies && (also_none || c.certs + c.replaced > 0 ||
				    c.unlogged || c.partial)) {
		cutoff_print(f, s, &c, commands);
	}
	cutoff_free(&c);
}

/* Each cluster's change has an effect of its own. */
static void tell_each(FILE *f, struct session *s,
    const struct ca_admin *commands, size_t n, bool also_none)
{
	size_t from = 0;

	for (size_t i = 0; i <= n; i++) {
		if (i < n && commands[i].kind != CA_ADMIN_SET_CLUSTER)
			continue;
		if (i > from)
			tell(f, s, commands + from, i - from, also_none);
		if (i < n)
			tell(f, s, commands + i, 1, also_none);
		from = i + 1;
	}
}

void cutoff_tell(
    FILE *f, struct session *s, const struct ca_admin *commands, size_t n)
{
	tell_each(f, s, commands, n, true);
}

void cutoff_warn(
    FILE *f, struct session *s, const struct ca_admin *commands, size_t n)
{
	tell_each(f, s, commands, n, false);
}
