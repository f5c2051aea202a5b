/* owed.c -- A step has no command while an earlier one would undo its work. */
#include "front/api/owed.h"

#include "base/text.h"
#include "ca/apply/key_place.h"
#include "ca/apply/standing.h"
#include "json/json.h"

#define APPLY "quorate apply -f quorate.yaml --prune"

struct step {
	const struct front_status *s;
	const struct ca_view *v;
	const struct ca_node *node; /* NULL if the step is about none */
	struct buf text, next;
};

static bool is_owed(const struct step *p, enum owed_kind kind, uint64_t node)
{
	const struct owed_list *all = &p->s->owed;

	for (size_t i = 0; i < all->n; i++)
		if (all->v[i].kind == kind &&
		    (node == 0 || all->v[i].node == node))
			return true;
	return false;
}

/* Until then a thief may get whatever replaces a key. */
static bool waits_for_removal(struct step *p)
{
	if (!is_owed(p, OWED_STOLEN_NODE, 0))
		return false;
	buf_add_str(&p->text, " First make the suspension final.");
	return true;
}

/* A voter that is not suspended, and is not the step's node; or NULL. */
static const struct ca_node *other_voter(const struct step *p, bool issuing)
{
	for (size_t i = 0; i < p->v->nodes_n; i++) {
		const struct ca_node *n = &p->v->nodes[i];

		if (n != p->node && (n->has_issuer || !issuing) &&
		    ca_has_right(ca_who_among(p->v, &p->s->suspended, n->id),
			CA_COUNTS_AS_VOTER))
			return n;
	}
	return NULL;
}

static size_t count_voters(const struct ca_view *v)
{
	size_t n = 0;

	for (size_t i = 0; i < v->nodes_n; i++)
		n += v->nodes[i].member == CA_MEMBER_VOTER;
	return n;
}

/* ---- The nodes ---- */

/* With one signature nobody reviews it, so the command is a dry run. */
static void recover_alone(struct step *p, const struct ca_node *stays)
{
	const struct ca_policy *policy = &p->v->policy;
	const struct ca_admin removal = {.kind = CA_ADMIN_SET_NODE};

	buf_printf(&p->text,
	    " It can block its own removal, so make the node in %.*s the only "
	    "voter. That %s, and cannot be undone.",
	    SPAN_ARG(stays->cluster),
	    p->s->in_kubernetes ? "stops it for a moment"
				: "needs it to be stopped");
	buf_add_str(&p->next, "quorate recover --alone");
	if (p->s->in_kubernetes)
		buf_printf(
		    &p->next, " --kube-context %.*s", SPAN_ARG(stays->cluster));
	else
		buf_add_str(&p->next, " --data DIR");
	buf_add_str(&p->next, " --revoke-issuers");
	if (policy->recovery_cluster.len > 0 &&
	    !span_eq(policy->recovery_cluster, stays->cluster))
		buf_add_str(&p->next, " --force");
	if (ca_signatures_for(policy, &removal, 1) > 1)
		buf_add_str(&p->next, " --yes");
}

static void revoke_issuers(struct step *p)
{
	buf_printf(&p->next, "quorate issuer revoke %.*s --node %llu",
	    SPAN_ARG(p->node->cluster), (unsigned long long)p->node->id);
}

static void stolen_node(struct step *p)
{
	const struct ca_node *n = p->node, *stays = other_voter(p, false);

	buf_printf(&p->text, "The suspended node in %.*s %s.",
	    SPAN_ARG(n->cluster),
	    n->removed ? "is removed, but its issuers are not revoked"
		       : "is still a member");
	if (n->removed)
		revoke_issuers(p);
	else if (stays == NULL)
		buf_add_str(&p->text, " No other voter is trusted.");
	else if (n->member == CA_MEMBER_VOTER && count_voters(p->v) == 2)
		recover_alone(p, stays);
	else
		buf_printf(&p->next, "quorate member remove %llu",
		    (unsigned long long)n->id);
}

static void exposed_node(struct step *p)
{
	const struct ca_node *n = p->node;
	const struct ca_cluster *c = ca_view_cluster(p->v, n->cluster);

	buf_printf(&p->text,
	    "The thief may have the issuer keys of node %llu in %.*s: the "
	    "stolen volume has a copy, and an istiod can read the seal key.",
	    (unsigned long long)n->id, SPAN_ARG(n->cluster));
	if (waits_for_removal(p))
		return;
	if (!n->removed && other_voter(p, true) == NULL) {
		buf_add_str(&p->text, " First give another cluster a node.");
	} else if (!n->removed) {
		buf_add_str(&p->text,
		    " Replace that node. Its cluster's new pods get no "
		    "certificates until the next one is admitted.");
		buf_printf(&p->next, "quorate member remove %llu",
		    (unsigned long long)n->id);
	} else if (c != NULL && !c->removed &&
		   !ca_cluster_has_issuing_node(p->v, n->cluster)) {
		buf_add_str(&p->text, " It is removed, so admit the next one.");
		buf_add_str(&p->next, APPLY);
	} else {
		buf_add_str(&p->text,
		    " Restart that cluster's pods once its new node issues, "
		    "and then revoke those issuers.");
		revoke_issuers(p);
	}
}

/* ---- The cluster and the keys ---- */

static void blocked_cluster(struct step *p)
{
	struct span name = p->node->cluster;

	buf_printf(&p->text, "Cluster %.*s is still blocked.", SPAN_ARG(name));
	if (waits_for_removal(p))
		return;
	buf_add_str(&p->text,
	    " Bring it back once it is yours again and has new service-account "
	    "signing keys, or delete it from quorate.yaml.");
	buf_printf(&p->next, APPLY " --readmit %.*s", SPAN_ARG(name));
}

static void backup_key(struct step *p)
{
	buf_add_str(&p->text, "The thief may have the backup job's key, which "
			      "reads the log.");
	if (!waits_for_removal(p))
		buf_add_str(&p->next, APPLY);
}

/* Its name may also be that of a later issuer, which the thief never had. */
static void revoke_issuer(struct step *p, const uint8_t key_id[CA_KEY_ID_LEN])
{
	char hex[2 * CA_KEY_ID_LEN + 1];

	hex_encode(hex, key_id, CA_KEY_ID_LEN);
	if (!waits_for_removal(p))
		buf_printf(&p->next, "quorate issuer revoke %s", hex);
}

static void delegated_ca(struct step *p)
{
	buf_add_str(&p->text,
	    "The thief may have the key of an istiod's delegated CA, which no "
	    "suspension covers. Once it is revoked, proxies refuse all that "
	    "this istiod has certified.");
	revoke_issuer(p, p->s->owed.delegated);
}

static void shared_key(struct step *p)
{
	buf_add_str(&p->text,
	    "The thief may have a shared issuer's key, which no suspension "
	    "covers. Once it is revoked, the holders of its long-lived "
	    "certificates must enroll again.");
	revoke_issuer(p, p->s->owed.shared);
}

/* ---- The root ---- */

static void begin_rotation(struct step *p)
{
	const enum key_place place =
	    ca_key_place_declared(p->v, p->v->root.spki);

	buf_add_str(&p->next, "quorate root rotate --step 1");
	if (place == PLACE_HSM || place == PLACE_KMS)
		buf_add_str(&p->next, " --root-key NEW-KEY-URI");
	if (p->v->upstream.certs_n == 0)
		return;
	buf_add_str(&p->text,
	    " The next root needs a certificate from the corporate CA, with "
	    "another subject.");
	buf_add_str(&p->next, " --subject SUBJECT --csr next-root.csr");
	if (!ca_upstream_anchors(&p->v->upstream))
		return;
	buf_add_str(&p->text,
	    " It must be the trust anchor itself, because the stolen issuer "
	    "verifies under the corporate root.");
	buf_add_str(&p->next, " --anchor own");
}

static void root(struct step *p)
{
	const struct ca_bundle *b = ca_view_bundle(p->v, p->v->trust_domain);
	bool rotates = b != NULL && b->certs_n > 0 && b->of != CA_BUNDLE_OTHERS;

	buf_printf(&p->text,
	    "The thief can pose as istiod or as a node %s, because Istio's "
	    "agents check no CRL.",
	    p->s->owed.needs_rotation
		? "until the root is rotated"
		: "while the corporate root is the trust anchor");
	if (waits_for_removal(p))
		return;
	if (is_owed(p, OWED_DELEGATED_CA, 0) ||
	    is_owed(p, OWED_SHARED_KEY, 0) || is_owed(p, OWED_EXPOSED_NODE, 0))
		buf_add_str(&p->text, " First replace the keys above, or the "
				      "next root would certify them.");
	else if (rotates)
		buf_add_str(&p->next, "quorate root rotate --dry-run");
	else if (p->s->owed.needs_rotation)
		begin_rotation(p);
	else
		buf_add_str(&p->next, "quorate root renew --anchor own");
}

/* ---- The list ---- */

static json_t *step_json(
    const struct front_status *s, const struct ca_view *v, struct owed owed)
{
	static void (*const tell[])(struct step *) = {
	    [OWED_STOLEN_NODE] = stolen_node,
	    [OWED_DELEGATED_CA] = delegated_ca,
	    [OWED_SHARED_KEY] = shared_key,
	    [OWED_BLOCKED_CLUSTER] = blocked_cluster,
	    [OWED_BACKUP_KEY] = backup_key,
	    [OWED_EXPOSED_NODE] = exposed_node,
	    [OWED_ROOT] = root};
	struct step p = {
	    .s = s, .v = v, .node = ca_view_node(v, ca_who(v, owed.node).now)};
	char id[OWED_ID_SIZE];
	json_t *o = NULL;

	/* The view may be older than the list. */
	if (owed.node == 0 || p.node != NULL)
		tell[owed.kind](&p);
	if (!p.text.failed && !p.next.failed)
		o = json_pack("{s:s, s:s, s:o, s:o, s:o}", "id",
		    owed_id(id, owed), "kind", owed_word(owed.kind), "cluster",
		    p.node != NULL ? json_span(p.node->cluster) : json_null(),
		    "text", json_span(buf_span(&p.text)), "next",
		    p.next.len > 0 ? json_span(buf_span(&p.next))
				   : json_null());
	buf_free(&p.text);
	buf_free(&p.next);
	return o;
}

json_t *owed_json(const struct front_status *s, const struct ca_view *v)
{
	json_auto_t *list = json_array();

	if (!s->knows_owed || v == NULL)
		return json_null();
	for (size_t i = 0; i < s->owed.n; i++)
		if (json_array_append_new(
			list, step_json(s, v, s->owed.v[i])) != 0)
			return NULL;
	return json_incref(list);
}
