/* settings.c -- Carries operators, clusters, trust bundles, blocks and the
 * policy into the new log, and reports what stays behind. */
#include "convert/conversion.h"
#include "json/json.h"

static enum code malformed(
    const struct conversion *c, const char *what, struct err *e)
{
	return old_dir_damaged(&c->old, e, "the row of %s is malformed", what);
}

/* ---- Genesis ---- */

struct first {
	struct conversion *c;
	struct ca_policy *policy;
	struct ca_cluster cluster;
};

/* The last row is the policy in force. */
static enum code take_policy(
    void *arg, struct span key, struct span row, struct err *e)
{
	struct first *f = arg;

	(void)key;
	return old_policy_read(row, f->policy) ? E_OK
					       : malformed(f->c, "a policy", e);
}

static enum code take_any_cluster(
    void *arg, struct span key, struct span row, struct err *e)
{
	struct first *f = arg;

	(void)key;
	if (!old_cluster_read(row, &f->cluster))
		return malformed(f->c, "a cluster", e);
	return f->cluster.removed ? E_OK : E_NOTFOUND;
}

enum code settings_begin(
    struct conversion *c, struct ca_policy *policy, struct err *e)
{
	struct first f = {.c = c, .policy = policy, .cluster.removed = true};
	enum code rc;

	*policy = (struct ca_policy){0};
	if ((rc = old_dir_each(&c->old, OLD_POLICY, SPAN_EMPTY, take_policy, &f,
		 e)) != E_OK ||
	    (rc = old_dir_each(&c->old, OLD_CLUSTER, SPAN_EMPTY,
		 take_any_cluster, &f, e)) != E_OK)
		return rc;
	/* Genesis needs a cluster.  One without keys gets no certificate. */
	if (f.cluster.removed)
		f.cluster =
		    (struct ca_cluster){.name = span_str(c->config.cluster),
			.audiences = {span_str("istio-ca")},
			.audiences_n = 1};
	buf_printf(&c->kept, "the policy (signatures per command: %u)\n",
	    policy->admin_signatures);
	return new_log_begin(c, policy, &f.cluster, e);
}

/* ---- Trust ---- */

static enum code carry_operator(
    void *arg, struct span key, struct span row, struct err *e)
{
	struct ca_admin cmd = {.kind = CA_ADMIN_SET_OPERATOR};
	const struct ca_operator *o = &cmd.u.set_operator;
	struct conversion *c = arg;

	(void)key;
	if (!old_operator_read(row, &cmd.u.set_operator))
		return malformed(c, "an operator", e);
	buf_printf(o->removed ? &c->left : &c->kept, "operator %.*s%s\n",
	    SPAN_ARG(o->name), o->removed ? ", who was removed" : "");
	return o->removed ? E_OK : new_log_command(c, &cmd, e);
}

static enum code carry_cluster(
    void *arg, struct span key, struct span row, struct err *e)
{
	struct ca_admin cmd = {.kind = CA_ADMIN_SET_CLUSTER};
	const struct ca_cluster *cl = &cmd.u.set_cluster;
	struct conversion *c = arg;

	(void)key;
	if (!old_cluster_read(row, &cmd.u.set_cluster))
		return malformed(c, "a cluster", e);
	buf_printf(cl->removed ? &c->left : &c->kept, "cluster %.*s%s\n",
	    SPAN_ARG(cl->name), cl->removed ? ", which was removed" : "");
	return cl->removed ? E_OK : new_log_command(c, &cmd, e);
}

/* More roots of our own trust domain need the root key's signature. */
static enum code sign_roots(
    struct conversion *c, struct ca_bundle *b, struct buf *sig, struct err *e)
{
	struct buf input = {0};
	enum code rc;

	b->sequence = 1;
	rc = ca_bundle_input(&input, b)
		 ? pki_sign(sig, c->root_key, buf_span(&input), e)
		 : err_nomem(e);
	b->root_sig = buf_span(sig);
	buf_free(&input);
	return rc;
}

static enum code carry_bundle(
    void *arg, struct span key, struct span row, struct err *e)
{
	struct ca_admin cmd = {.kind = CA_ADMIN_SET_TRUST_BUNDLE};
	struct ca_bundle *b = &cmd.u.set_trust_bundle;
	struct conversion *c = arg;
	struct buf sig = {0};
	enum code rc = E_OK;
	bool own;

	(void)key;
	if (!old_bundle_read(row, b))
		return malformed(c, "a trust bundle", e);
	if (b->certs_n == 0)
		return E_OK;
	own = span_eq(b->trust_domain, c->old.trust_domain);
	buf_printf(&c->kept, "%s %.*s (%zu)\n",
	    own ? "additional roots of" : "federation: the roots of",
	    SPAN_ARG(b->trust_domain), b->certs_n);
	if (own)
		rc = sign_roots(c, b, &sig, e);
	if (rc == E_OK && (rc = new_log_command(c, &cmd, e)) == E_OK)
		rc = new_log_flush(c, e);
	buf_free(&sig);
	return rc;
}

/* ---- Blocks ---- */

static enum code carry_block(
    void *arg, struct span key, struct span row, struct err *e)
{
	struct ca_admin cmd = {.kind = CA_ADMIN_REVOKE};
	struct conversion *c = arg;
	struct ca_block b;
	char since[32];

	(void)key;
	if (!old_block_read(row, &b))
		return malformed(c, "a block", e);
	cmd.u.revoke =
	    (struct ca_revoke){.by = b.by, .what = b.what, .reason = b.reason};
	time_text_s(since, b.since_ms / 1000);
	buf_printf(&c->kept, "the block of %s%.*s (%s), in force since %s\n",
	    b.by == CA_REVOKE_POD ? "pod " : "", SPAN_ARG(b.what),
	    ca_reason_name(b.reason), since);
	return new_log_command(c, &cmd, e);
}

/* ---- What stays behind ---- */

static enum code report_node(
    void *arg, struct span key, struct span row, struct err *e)
{
	struct conversion *c = arg;
	struct ca_node n;

	(void)key;
	if (!old_node_read(row, c->old.scalars.format, &n))
		return malformed(c, "a node", e);
	if (n.id == c->old.node_id && n.removed)
		return err_set(e, E_CONFLICT,
		    "the node of %s was removed, so its log may be out of "
		    "date; convert a member's directory",
		    c->old.path);
	if (n.id != c->old.node_id && !n.removed)
		buf_printf(&c->left,
		    "node %llu (%.*s%s): join it again, with an empty data "
		    "directory\n",
		    (unsigned long long)n.id, SPAN_ARG(n.cluster),
		    n.has_issuer ? "" : ", a witness node");
	return E_OK;
}

static enum code report_token(
    void *arg, struct span key, struct span row, struct err *e)
{
	struct conversion *c = arg;
	struct ca_join_token t;

	(void)key;
	if (!old_token_read(row, &t))
		return malformed(c, "a join token", e);
	if (t.expires_ms > c->now_ms)
		buf_printf(&c->left,
		    "a join token for cluster %.*s, used or not\n",
		    SPAN_ARG(t.cluster));
	return E_OK;
}

enum code settings_carry(struct conversion *c, struct err *e)
{
	static const struct {
		enum old_table table;
		old_row_fn *carry;
	} steps[] = {
	    {OLD_NODE, report_node},
	    {OLD_TOKEN, report_token},
	    {OLD_OPERATOR, carry_operator},
	    {OLD_CLUSTER, carry_cluster},
	    {OLD_BUNDLE, carry_bundle},
	    {OLD_BLOCK, carry_block},
	};
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < sizeof(steps) / sizeof(*steps);
	     i++) {
		rc = old_dir_each(
		    &c->old, steps[i].table, SPAN_EMPTY, steps[i].carry, c, e);
		if (rc == E_OK)
			rc = new_log_flush(c, e);
	}
	return rc;
}
