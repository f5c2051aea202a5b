/* wanted.c -- declared.c lays the file's settings over a view.  Here that view
 * is made up: it has what the nodes imply, and either the present settings or
 * the defaults. */
#include "cli/domain/wanted.h"

#include <stdlib.h>
#include <string.h>

#include "ca/model/istiod_names.h"
#include "cli/kube/mesh.h"
#include "datadir/datadir.h"

#define ITEMS_MAX (DOMAIN_OPERATORS_MAX + DOMAIN_NODES_MAX + DECLARED_MAX + 3)

struct wanted {
	const struct domain_file *f;
	enum wanted_reading reading;
	struct ca_view *now; /* NULL: there is no trust domain */
	struct ca_view base; /* owns its clusters and profiles */
	struct declared declared;
	struct declared_item *items[ITEMS_MAX];
	size_t n;
	struct declared_item implied[ITEMS_MAX - DECLARED_MAX];
	size_t implied_n;
	struct policy_plan plan;
};

void wanted_free(struct wanted *w)
{
	if (w == NULL)
		return;
	policy_plan_free(&w->plan);
	declared_free(&w->declared);
	free(w->base.clusters);
	free(w->base.profiles);
	ca_view_unref(w->now);
	free(w);
}

const struct policy_plan *wanted_plan(const struct wanted *w)
{
	return &w->plan;
}

/* ---- The view beneath the file ---- */

static struct ca_cluster base_cluster(
    const struct wanted *w, const struct ca_cluster *had)
{
	struct ca_cluster c;

	if (w->reading != WANTED_EXACT || had->removed)
		return *had;
	c = datadir_new_cluster("", domain_node(w->f, had->name) != NULL);
	c.name = had->name;
	if (had->keys_by_node) {
		memcpy(c.keys, had->keys, sizeof(c.keys));
		c.keys_n = had->keys_n;
		c.keys_node = had->keys_node;
	}
	return c;
}

/* A file cannot describe the clients that authenticate with a secret. */
static struct ca_profile base_profile(
    const struct wanted *w, const struct ca_profile *had)
{
	struct ca_profile p = {.name = had->name};

	if (w->reading != WANTED_EXACT)
		return *had;
	for (size_t i = 0; i < had->clients_n; i++)
		if (had->clients[i].via != CA_VIA_KEY)
			p.clients[p.clients_n++] = had->clients[i];
	return p;
}

/* A cluster that the file does not install keeps its istiod. */
static void list_istiods(const struct domain_file *f, struct ca_profile *p)
{
	const struct ca_profile had = *p;

	p->clusters_n = 0;
	DOMAIN_EACH_NODE(f, n)
		if (n->istiod != ISTIOD_ELSEWHERE)
			p->clusters[p->clusters_n++] = span_str(n->name);
	for (size_t i = 0; i < had.clusters_n; i++)
		if (domain_node(f, had.clusters[i]) == NULL &&
		    p->clusters_n < CA_LIST_MAX)
			p->clusters[p->clusters_n++] = had.clusters[i];
}

static void add_istiod(struct wanted *w)
{
	struct ca_view *b = &w->base;
	const struct ca_profile *had =
	    ca_view_profile(b, span_str(ISTIOD_PROFILE));
	struct ca_profile *p =
	    &b->profiles[had != NULL ? (size_t)(had - b->profiles)
				     : b->profiles_n++];

	p->name = span_str(ISTIOD_PROFILE);
	if (p->accounts_n == 0)
		p->accounts[p->accounts_n++] = span_str(ISTIO_NS "/istiod");
	if (p->dns_n == 0)
		p->dns[p->dns_n++] = span_str("istiod." ISTIO_NS ".svc");
	list_istiods(w->f, p);
}

static enum code make_base(struct wanted *w, struct err *e)
{
	static const struct ca_view none;
	const struct ca_view *now = w->now != NULL ? w->now : &none;
	struct ca_view *b = &w->base;

	b->clusters =
	    calloc(now->clusters_n + DOMAIN_NODES_MAX, sizeof(*b->clusters));
	b->profiles = calloc(now->profiles_n + 1, sizeof(*b->profiles));
	if (b->clusters == NULL || b->profiles == NULL)
		return err_nomem(e);
	b->policy = now->policy;
	if (w->reading == WANTED_EXACT) {
		b->policy = datadir_first_policy(
		    &(struct datadir_init){.level = now->level});
		b->policy.version = now->policy.version;
	}
	for (size_t i = 0; i < now->clusters_n; i++)
		b->clusters[b->clusters_n++] =
		    base_cluster(w, &now->clusters[i]);
	DOMAIN_EACH_NODE(w->f, n)
		if (ca_view_cluster(b, span_str(n->name)) == NULL)
			b->clusters[b->clusters_n++] =
			    datadir_new_cluster(n->name, true);
	for (size_t i = 0; i < now->profiles_n; i++)
		b->profiles[b->profiles_n++] =
		    base_profile(w, &now->profiles[i]);
	if (w->reading != WANTED_BESIDE_OLD_CA)
		add_istiod(w);
	return E_OK;
}

/* ---- The commands ---- */

static struct ca_admin *imply(
    struct wanted *w, enum ca_admin_kind kind, size_t line)
{
	struct declared_item *it = &w->implied[w->implied_n++];

	it->command.kind = kind;
	it->line = line;
	w->items[w->n++] = it;
	return &it->command;
}

const struct ca_operator *wanted_live_operator(
    const struct ca_view *v, const char *name)
{
	for (size_t i = 0; i < v->operators_n; i++)
		if (!v->operators[i].removed &&
		    span_eq_str(v->operators[i].name, name))
			return &v->operators[i];
	return NULL;
}

/* A key that was removed stays out, and no key is replaced. */
static void imply_operator(struct wanted *w, const struct domain_operator *o)
{
	if (o->spki.len > 0 &&
	    ca_view_operator(w->now, buf_span(&o->spki)) == NULL &&
	    wanted_live_operator(w->now, o->name) == NULL)
		imply(w, CA_ADMIN_SET_OPERATOR, o->line)->u.set_operator =
		    (struct ca_operator){.name = span_str(o->name),
			.spki = buf_span(&o->spki),
			.roles = o->roles};
}

static const struct ca_policy *declared_policy(const struct wanted *w)
{
	for (size_t i = 0; i < w->declared.n; i++) {
		const struct ca_admin *c = &w->declared.items[i]->command;

		if (c->kind == CA_ADMIN_SET_POLICY)
			return &c->u.set_policy;
	}
	return &w->base.policy;
}

/* A policy may count on the operators, and a profile on the clusters. */
static void list_items(struct wanted *w)
{
	const struct declared *d = &w->declared;
	const struct span istiod = span_str(ISTIOD_PROFILE);

	for (size_t i = 0; i < w->f->operators_n; i++)
		imply_operator(w, &w->f->operators[i]);
	imply_operator(w, &w->f->backup.op);
	DOMAIN_EACH_NODE(w->f, n) {
		const struct ca_cluster *c =
		    ca_view_cluster(&w->base, span_str(n->name));

		/* Only the section `clusters` grants a witness identities. */
		if (n->witness && ca_view_cluster(w->now, c->name) == NULL)
			continue;
		if (!c->removed &&
		    !declared_names(d, CA_ADMIN_SET_CLUSTER, c->name))
			imply(w, CA_ADMIN_SET_CLUSTER, 1)->u.set_cluster = *c;
	}
	if (w->reading == WANTED_EXACT && declared_policy(w) == &w->base.policy)
		imply(w, CA_ADMIN_SET_POLICY, 1)->u.set_policy = w->base.policy;
	for (size_t i = 0; i < d->n; i++)
		w->items[w->n++] = d->items[i];
	if (w->reading != WANTED_BESIDE_OLD_CA &&
	    !declared_names(d, CA_ADMIN_SET_PROFILE, istiod))
		imply(w, CA_ADMIN_SET_PROFILE, 1)->u.set_profile =
		    *ca_view_profile(&w->base, istiod);
}

static enum code read_settings(struct wanted **out, const struct domain_file *f,
    struct ca_replay *trust, enum wanted_reading reading, struct err *e)
{
	struct wanted *w = *out = calloc(1, sizeof(*w));
	enum code rc = E_OK;

	if (w == NULL) {
		(void)err_nomem(e);
		return E_NOMEM;
	}
	w->f = f;
	w->reading = reading;
	w->declared.path = f->path;
	w->declared.view = &w->base;
	w->declared.has_others = true;
	if (trust != NULL)
		rc = ca_view_load(ca_replay_state(trust), &w->now, e);
	if (rc == E_OK)
		rc = make_base(w, e);
	return rc == E_OK ? declared_read(&w->declared, buf_span(&f->text), e)
			  : rc;
}

enum code wanted_make(struct wanted **out, const struct domain_file *f,
    struct ca_replay *trust, enum wanted_reading reading, struct err *e)
{
	enum code rc = read_settings(out, f, trust, reading, e);

	if (rc != E_OK)
		return rc;
	list_items(*out);
	return policy_plan_make(
	    &(*out)->plan, trust, (*out)->items, (*out)->n, f->path, e);
}

bool wanted_names(
    const struct wanted *w, enum ca_admin_kind kind, struct span name)
{
	return declared_names(&w->declared, kind, name) ||
	       (kind == CA_ADMIN_SET_CLUSTER
		       ? domain_node(w->f, name) != NULL
		       : span_eq_str(name, ISTIOD_PROFILE));
}

enum code wanted_first_policy(struct wanted **keep, const struct domain_file *f,
    struct ca_policy *out, struct err *e)
{
	size_t admins = f->lists_operators ? 0 : 1;
	enum code rc = read_settings(keep, f, NULL, WANTED_EXACT, e);

	if (rc != E_OK)
		return rc;
	*out = *declared_policy(*keep);
	out->version = 1;
	for (size_t i = 0; i < f->operators_n; i++)
		admins += (f->operators[i].roles & CA_ROLE_ADMIN) != 0;
	if (out->recovery_cluster.len > 0 &&
	    domain_node(f, out->recovery_cluster) == NULL)
		rc = err_set(e, E_INVAL,
		    "recovery-cluster must be the name of one of the nodes");
	else
		rc = ca_policy_check(out, admins, e);
	return rc == E_OK ? rc : err_wrap(e, rc, "%s: policy", f->path);
}
