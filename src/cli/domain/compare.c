/* compare.c -- The plan of wanted.c gives the changes.  Drift is what still
 * differs after that plan. */
#include "cli/domain/compare.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "ca/apply/key_place.h"
#include "ca/model/words.h"
#include "cli/domain/directory.h"
#include "cli/domain/distrust.h"
#include "cli/term/look.h"
#include "cli/term/shell_word.h"

struct comparing {
	struct differences *d;
	const struct domain_file *f;
	const struct ca_view *v; /* before a plan, and then after it */
	bool failed;             /* memory ran out */
};

static void say(struct comparing *c, json_t *list, const char *fmt, ...)
    PRINTF_LIKE(3, 4);
static void say(struct comparing *c, json_t *list, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	c->failed |= json_array_append_new(list, json_vsprintf(fmt, ap)) != 0;
	va_end(ap);
}

void differences_free(struct differences *d)
{
	json_decref(d->absent);
	json_decref(d->changed);
	json_decref(d->costs);
	json_decref(d->prunable);
	json_decref(d->drift);
	json_decref(d->unlisted);
	*d = (struct differences){0};
}

/* ---- The root ---- */

static void compare_anchor(struct comparing *c)
{
	const struct ca_upstream *u = &c->v->upstream;
	const char *wanted = c->f->root.anchor;

	if ((u->certs_n > 0) != (wanted != NULL))
		say(c, c->d->drift,
		    "The root is %sunder a corporate CA, unlike in the file "
		    "(quorate root rotate changes that)",
		    wanted != NULL ? "not " : "");
	else if (wanted != NULL && strcmp(wanted, "corporate") == 0 &&
		 !ca_upstream_anchors(u) &&
		 distrust_former_issuer(c->v, false) != NULL)
		say(c, c->d->drift,
		    "The trust anchor is own (set root.anchor to that if an "
		    "earlier root was under this corporate root, because a "
		    "revoked issuer of it would verify again)");
	else if (wanted != NULL &&
		 strcmp(wanted, ca_anchor_word(u->anchor)) != 0)
		say(c, c->d->drift,
		    "The trust anchor is %s (quorate root renew --anchor %s "
		    "changes that)",
		    ca_anchor_word(u->anchor), wanted);
}

static void compare_crl_urls(struct comparing *c)
{
	const struct yaml_value *urls = c->f->root.crl_urls;
	bool same = true;

	for (size_t i = 0; urls != NULL && i < urls->n; i++) {
		const char *url = urls->items[i].value->trimmed;

		same &= i + 1 < c->v->upstream.certs_n &&
			span_eq_str(c->v->upstream.urls[i],
			    strcmp(url, "default") == 0 ? "" : url);
	}
	for (size_t i = urls != NULL ? urls->n : CA_UPSTREAM_MAX;
	     i < c->v->upstream.certs_n; i++)
		same &= c->v->upstream.urls[i].len == 0;
	if (!same)
		say(c, c->d->drift,
		    "Nodes do not fetch CRLs from root.crl-urls (quorate root "
		    "renew --crl-url URL changes that)");
}

static void compare_root_key(struct comparing *c)
{
	const char *type = c->f->root.key, *uri = c->f->root.key_uri;
	CLEANUP(buf_free) struct buf spki = {0};
	char word[WORDS_MAX];
	uint32_t kind;

	c->failed |= pki_cert_spki(&spki, c->v->root_cert, NULL) != E_OK;
	kind = ca_key_kind(buf_span(&spki));
	if (type != NULL && words_bit(key_words, span_str(type)) != kind)
		say(c, c->d->drift,
		    "The root key is of type %s, unlike in the file (quorate "
		    "root rotate changes that)",
		    words_text(key_words, kind, word));
	if (uri != NULL &&
	    ca_key_place_declared(c->v, buf_span(&spki)) == PLACE_FILE)
		say(c, c->d->drift,
		    "The root key is a file, although root.key-uri is set "
		    "(quorate root rotate changes that)");
}

/* ---- Operators ---- */

static void tell_role(struct comparing *c, const struct domain_operator *o,
    const struct ca_operator *is)
{
	char had[WORDS_MAX], wanted[WORDS_MAX], key[PATH_MAX] = "";

	c->failed |= domain_key_path(c->f, o, key, NULL) != E_OK;
	say(c, c->d->drift,
	    "Operator %s has the role %s (quorate operator add %s --pubkey %s "
	    "--role %s)",
	    o->name, words_text(role_words, is->roles, had), o->name,
	    o->spki.len > 0 && o != &c->f->backup.op ? SHELL_WORD(key) : "FILE",
	    words_text(role_words, o->roles, wanted));
}

static void compare_operator(
    struct comparing *c, const struct domain_operator *o)
{
	const struct ca_operator *named = wanted_live_operator(c->v, o->name);
	const struct ca_operator *keyed =
	    ca_view_operator(c->v, buf_span(&o->spki));
	char roles[WORDS_MAX];

	if (keyed != NULL && keyed->removed)
		say(c, c->d->drift,
		    "The key of operator %s was removed from the log, so this "
		    "may be an old copy of the file",
		    o->name);
	else if (keyed != NULL && keyed != named)
		say(c, c->d->drift,
		    "The key of operator %s is registered for %.*s", o->name,
		    SPAN_ARG(keyed->name));
	else if (named == NULL)
		say(c, c->d->absent, "Operator %s is new, with the role %s",
		    o->name, words_text(role_words, o->roles, roles));
	else if (keyed != named &&
		 (o->spki.len > 0 ||
		     (o == &c->f->backup.op && !c->f->backup.unread)))
		say(c, c->d->drift,
		    "Operator %s has another key (after quorate operator "
		    "remove %s, apply adds the new one)",
		    o->name, o->name);
	else if (named->roles != o->roles)
		tell_role(c, o, named);
}

static void compare_operators(struct comparing *c)
{
	for (size_t i = 0; i < c->f->operators_n; i++)
		compare_operator(c, &c->f->operators[i]);
	if (c->f->backup.node != NULL &&
	    (!c->f->backup.unread ||
		wanted_live_operator(c->v, DOMAIN_BACKUP) != NULL))
		compare_operator(c, &c->f->backup.op);
	for (size_t i = 0; c->f->lists_operators && i < c->v->operators_n;
	     i++) {
		const struct ca_operator *o = &c->v->operators[i];
		const struct domain_operator *listed =
		    domain_operator(c->f, o->name);

		if (!o->removed && (listed == NULL || wanted_live_operator(c->v,
							  listed->name) != o))
			say(c, c->d->drift,
			    "Operator %.*s is not in the file (quorate "
			    "operator remove %.*s)",
			    SPAN_ARG(o->name), SPAN_ARG(o->name));
	}
}

/* ---- Nodes ---- */

static void tell_successor(
    struct comparing *c, json_t *list, const struct domain_node *n)
{
	say(c, list, "Node %s is new, in place of one that was removed",
	    n->name);
	say(c, c->d->costs,
	    "Whoever controls cluster %s gets a vote%s again. Its pod needs an "
	    "empty volume",
	    n->name, n->witness ? "" : " and issuers");
}

static void compare_node(struct comparing *c, const struct domain_node *n,
    enum wanted_reading reading)
{
	const struct ca_node *is = domain_member(c->v, n->name);
	bool can_join = n->in_chart && !n->unread;
	bool can_follow = can_join && is != NULL && is->removed;

	if (can_follow && (reading & WANTED_REMOVALS) == 0)
		tell_successor(c, c->d->prunable, n);
	if (can_follow && (reading & WANTED_REMOVALS) != 0)
		tell_successor(c, c->d->absent, n);
	else if (is == NULL && can_join)
		say(c, c->d->absent, "Node %s is new%s", n->name,
		    n->witness ? ", as a witness node" : "");
	else if (is != NULL && is->removed && n->in_chart)
		say(c, c->d->drift,
		    "Node %s was removed (apply --prune admits a new one, with "
		    "--readmit if its cluster is blocked)",
		    n->name);
	else if (is == NULL || is->removed)
		say(c, c->d->drift,
		    "Node %s %s (quorate issuer approve %s admits one)",
		    n->name, is != NULL ? "was removed" : "has not joined",
		    n->name);
	else if (is->has_issuer == n->witness)
		say(c, c->d->drift, "Node %s is %s, unlike in the file",
		    n->name, n->witness ? "an issuing node" : "a witness node");
}

static void compare_nodes(struct comparing *c, enum wanted_reading reading)
{
	DOMAIN_EACH_NODE(c->f, n)
		compare_node(c, n, reading);
	for (size_t i = 0; i < c->v->nodes_n; i++) {
		const struct ca_node *n = &c->v->nodes[i];
		unsigned long long id = n->id;

		if (domain_lacks_member(c->f, c->v, n))
			say(c, c->d->drift,
			    "Node %llu of cluster %.*s is not in the file "
			    "(quorate member remove %llu)",
			    id, SPAN_ARG(n->cluster), id);
	}
}

/* ---- A plan ---- */

static void tell_operator(struct comparing *c, const struct ca_operator *o)
{
	const struct ca_operator *had = ca_view_operator(c->v, o->spki);
	char was[WORDS_MAX], is[WORDS_MAX];

	(void)words_text(role_words, o->roles, is);
	if (had == NULL)
		say(c, c->d->absent, "Operator %.*s is new, with the role %s",
		    SPAN_ARG(o->name), is);
	else if (o->removed)
		say(c, c->d->changed,
		    "Operator %.*s is removed, with the role %s",
		    SPAN_ARG(o->name), is);
	else if (!span_eq(had->name, o->name))
		say(c, c->d->changed, "Operator %.*s: name from %.*s to %.*s",
		    SPAN_ARG(o->name), SPAN_ARG(had->name), SPAN_ARG(o->name));
	if (had != NULL && had->roles != o->roles)
		say(c, c->d->changed, "Operator %.*s: role from %s to %s",
		    SPAN_ARG(o->name), words_text(role_words, had->roles, was),
		    is);
}

/* A node's own sentence stands for its cluster. */
static void tell_setting(
    struct comparing *c, const struct ca_admin *one, json_t *lines)
{
	const struct ca_cluster *cluster = &one->u.set_cluster;
	bool is_cluster = one->kind == CA_ADMIN_SET_CLUSTER;
	bool is_new = is_cluster ? ca_view_cluster(c->v, cluster->name) == NULL
				 : one->kind == CA_ADMIN_SET_PROFILE &&
				       ca_view_profile(c->v,
					   one->u.set_profile.name) == NULL;

	if (!is_new)
		c->failed |= json_array_extend(c->d->changed, lines) != 0;
	else if (!is_cluster || domain_node(c->f, cluster->name) == NULL)
		c->failed |= json_array_append(
				 c->d->absent, json_array_get(lines, 0)) != 0;
}

static void tell_node_cost(struct comparing *c, const struct ca_node *gone)
{
	const struct ca_node *n = ca_view_node(c->v, gone->id);

	say(c, c->d->costs,
	    n->has_issuer
		? "Node %llu in %.*s stops voting and issuing, and cannot come "
		  "back with its volume. Its certificates stay valid"
		: "Node %llu in %.*s stops voting, so the quorum depends on "
		  "the others alone",
	    (unsigned long long)n->id, SPAN_ARG(n->cluster));
}

/* A name may have had several keys, so the sentence has the key's hash. */
static void tell_key_cost(struct comparing *c, const struct ca_operator *o)
{
	char hash[2 * SHA256_LEN + 1];
	uint8_t sum[SHA256_LEN];

	sha256_of(sum, o->spki);
	hex_encode(hash, sum, sizeof(sum));
	if (span_eq_str(o->name, DOMAIN_BACKUP))
		say(c, c->d->costs,
		    "The backup job's key %.*s stops working. No backup is "
		    "saved until the log has the key of a new job",
		    LOOK_HASH_LEN, hash);
	else
		say(c, c->d->costs,
		    "The key %.*s of %.*s stops working, and apply never "
		    "registers it again%s",
		    LOOK_HASH_LEN, hash, SPAN_ARG(o->name),
		    (o->roles & CA_ROLE_ADMIN) != 0
			? ". Make sure that another administrator can get the "
			  "root key"
			: "");
}

static void tell_cost(struct comparing *c, const struct ca_admin *one)
{
	const struct ca_operator *o = &one->u.set_operator;
	const struct ca_cluster *had;

	if (one->kind == CA_ADMIN_SET_NODE)
		tell_node_cost(c, &one->u.set_node);
	else if (one->kind == CA_ADMIN_SET_OPERATOR && o->removed)
		tell_key_cost(c, o);
	else if (one->kind == CA_ADMIN_SET_CLUSTER &&
		 one->u.set_cluster.removed)
		say(c, c->d->costs,
		    "The workloads of cluster %.*s get no more certificates",
		    SPAN_ARG(one->u.set_cluster.name));
	else if (one->kind == CA_ADMIN_SET_CLUSTER &&
		 (had = ca_view_cluster(c->v, one->u.set_cluster.name)) !=
		     NULL &&
		 had->removed)
		say(c, c->d->costs,
		    "Cluster %.*s was removed, and its tokens are accepted "
		    "again",
		    SPAN_ARG(had->name));
	else if (one->kind == CA_ADMIN_SET_PROFILE &&
		 one->u.set_profile.removed)
		say(c, c->d->costs,
		    "The clients of profile %.*s get no more certificates",
		    SPAN_ARG(one->u.set_profile.name));
	else if (one->kind == CA_ADMIN_SET_POLICY &&
		 one->u.set_policy.admin_signatures <
		     c->v->policy.admin_signatures)
		say(c, c->d->costs,
		    "A change needs the signatures of fewer administrators: %u",
		    one->u.set_policy.admin_signatures);
}

static void tell_plan(struct comparing *c, const struct policy_plan *p)
{
	for (size_t i = 0; i < p->n; i++) {
		const struct ca_admin *one = &p->commands[i];

		if (one->kind == CA_ADMIN_SET_OPERATOR)
			tell_operator(c, &one->u.set_operator);
		else if (one->kind == CA_ADMIN_SET_NODE)
			say(c, c->d->changed,
			    "Node %llu of cluster %.*s is removed",
			    (unsigned long long)one->u.set_node.id,
			    SPAN_ARG(one->u.set_node.cluster));
		else
			tell_setting(c, one, json_array_get(p->changes, i));
		tell_cost(c, one);
	}
}

/* ---- What the file omits ---- */

static void compare_omitted(struct comparing *c, const struct wanted *w)
{
	const struct policy_plan *p = wanted_plan(w);
	json_auto_t *lines = json_array();

	c->failed |= !policy_plan_lines(p, p->n, lines);
	for (size_t i = 0; i < json_array_size(lines); i++)
		say(c, c->d->drift,
		    "The file omits a setting, and its default would change "
		    "this: %s",
		    json_string_value(json_array_get(lines, i)));
	for (size_t i = 0; i < c->v->clusters_n; i++)
		if (!c->v->clusters[i].removed &&
		    !wanted_names(
			w, CA_ADMIN_SET_CLUSTER, c->v->clusters[i].name))
			say(c, c->d->drift, "Cluster %.*s is not in the file",
			    SPAN_ARG(c->v->clusters[i].name));
	for (size_t i = 0; i < c->v->profiles_n; i++)
		if (!wanted_names(
			w, CA_ADMIN_SET_PROFILE, c->v->profiles[i].name))
			say(c, c->d->drift, "Profile %.*s is not in the file",
			    SPAN_ARG(c->v->profiles[i].name));
}

static enum code compare_defaults(
    struct comparing *c, struct ca_replay *trust, struct err *e)
{
	struct wanted *all = NULL, *exact = NULL;
	struct err why = {0};
	/* What a migration leaves to later is no drift. */
	enum code rc = wanted_make(&all, c->f, trust, WANTED_ADDED, e);

	if (rc == E_OK && wanted_make(&exact, c->f, wanted_plan(all)->after,
			      WANTED_DEFAULTS, &why) == E_OK)
		compare_omitted(c, exact);
	else if (rc == E_OK && why.code == E_DENIED)
		say(c, c->d->drift,
		    "The file omits settings that cannot have their defaults: "
		    "%s",
		    why.text);
	else if (rc == E_OK)
		rc = err_copy(e, why.code, &why);
	wanted_free(exact);
	wanted_free(all);
	return rc;
}

/* It lists nothing if the log would refuse that plan. */
static void list_prunable(
    struct comparing *c, struct ca_replay *trust, enum wanted_reading reading)
{
	json_auto_t *costs = json_array();
	struct differences d = {.absent = c->d->prunable,
	    .changed = c->d->prunable,
	    .costs = costs};
	struct comparing pruning = {.d = &d, .f = c->f, .v = c->v};
	struct wanted *w = NULL;
	struct err why = {0};

	if (wanted_make(&w, c->f, trust, reading | WANTED_PRUNED, &why) == E_OK)
		tell_plan(&pruning, wanted_plan(w));
	c->failed |= pruning.failed || why.code == E_NOMEM;
	wanted_free(w);
}

/* ---- What no file can describe ---- */

static void list_unlisted(struct comparing *c)
{
	for (size_t i = 0; i < c->v->profiles_n; i++) {
		const struct ca_profile *p = &c->v->profiles[i];

		for (size_t k = 0; k < p->clients_n; k++)
			if (p->clients[k].via != CA_VIA_KEY)
				say(c, c->d->unlisted,
				    "Profile %.*s admits the client %.*s by a "
				    "secret (quorate profile list)",
				    SPAN_ARG(p->name),
				    SPAN_ARG(p->clients[k].name));
	}
	for (size_t i = 0; i < c->v->bundles_n; i++) {
		const struct ca_bundle *b = &c->v->bundles[i];

		/* The two roots of a rotation are our own. */
		if (b->certs_n > 0 &&
		    (b->of == CA_BUNDLE_OTHERS ||
			!span_eq(b->trust_domain, c->v->trust_domain)))
			say(c, c->d->unlisted,
			    "Other CAs are trusted for %.*s (quorate federate "
			    "list)",
			    SPAN_ARG(b->trust_domain));
	}
}

static enum code compare_rest(struct comparing *c, struct ca_replay *after,
    enum wanted_reading reading, struct err *e)
{
	enum code rc = ca_replay_view(after, &c->v, e);

	if (rc != E_OK)
		return rc;
	compare_anchor(c);
	compare_crl_urls(c);
	compare_root_key(c);
	compare_nodes(c, reading);
	compare_operators(c);
	list_unlisted(c);
	if ((reading & WANTED_PRUNED) != 0)
		return E_OK;
	list_prunable(c, after, reading);
	return compare_defaults(c, after, e);
}

enum code differences_find(struct differences *d, const struct domain_file *f,
    struct ca_replay *trust, enum wanted_reading reading, struct err *e)
{
	struct comparing c = {.d = d, .f = f};
	struct wanted *w = NULL;
	enum code rc = ca_replay_view(trust, &c.v, e);

	*d = (struct differences){json_array(), json_array(), json_array(),
	    json_array(), json_array(), json_array()};
	if (rc == E_OK && (rc = domain_check_is(f, c.v, e)) == E_OK &&
	    (rc = wanted_make(&w, f, trust, reading, e)) == E_OK) {
		tell_plan(&c, wanted_plan(w));
		rc = compare_rest(&c, wanted_plan(w)->after, reading, e);
	}
	wanted_free(w);
	/* Appending to a list that is missing fails. */
	return rc == E_OK && c.failed ? err_nomem(e) : rc;
}
