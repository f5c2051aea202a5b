#include "ca/apply/acme.h"

#include <string.h>

#include "base/network.h"
#include "ca/internal.h"

#define ID(bytes) span_of(bytes, CA_ACME_ID_LEN)

/* ---- Bindings ---- */

/* id: a binding's, or the SHA-256 of its key id. */
static bool find_binding(
    const struct ca_view *v, struct span id, struct acme_binding *out)
{
	uint8_t sum[SHA256_LEN];

	for (size_t i = 0; i < v->profiles_n; i++)
		for (size_t k = 0; k < v->profiles[i].clients_n; k++) {
			const struct ca_client *c = &v->profiles[i].clients[k];

			if (c->via != CA_VIA_BINDING)
				continue;
			sha256_of(sum, c->check);
			if (memcmp(id.p,
				id.len == SHA256_LEN ? c->check.p : sum,
				id.len) != 0)
				continue;
			out->profile = &v->profiles[i];
			out->client = c;
			memcpy(out->id, sum, sizeof(out->id));
			return true;
		}
	return false;
}

bool acme_binding_named(
    const struct ca_view *v, struct span kid, struct acme_binding *out)
{
	uint8_t sum[SHA256_LEN];

	sha256_of(sum, kid);
	return find_binding(v, span_of(sum, sizeof(sum)), out);
}

bool acme_binding_of(const struct ca_view *v,
    const uint8_t account[CA_ACME_ID_LEN], struct acme_binding *out)
{
	return find_binding(v, span_of(account, ACME_BINDING_ID_LEN), out);
}

void acme_binding_key(
    struct span check, struct span kid, uint8_t out[SHA256_LEN])
{
	static const char context[] = "quorate acme binding v1";
	struct sha256 h;

	sha256_init(&h);
	sha256_add(&h, context, sizeof(context));
	sha256_add(&h, check.p, check.len);
	sha256_add(&h, kid.p, kid.len);
	sha256_end(&h, out);
}

bool acme_may_order(const struct ca_view *v, const struct acme_binding *b,
    struct span name, struct ca_result *out)
{
	uint8_t octets[16];
	struct span ip = address_octets(name, octets);

	return ip.len > 0 ? ca_profile_gives_ip(v, b->profile, ip, out)
			  : ca_profile_gives_dns(v, b->profile, name, out);
}

/* ---- Rows ---- */

static enum code get(const struct ca *ca, enum ca_table t, const uint8_t *id,
    struct buf *held, row_fn *fields, void *out, struct err *e)
{
	struct span val;
	enum code rc = state_get(ca, t, ID(id), &val, e);

	if (rc != E_OK)
		return rc;
	buf_clear(held);
	return buf_add_span(held, val)
		   ? row_read(buf_span(held), fields, out, e)
		   : err_nomem(e);
}

enum code acme_account_get(const struct ca *ca,
    const uint8_t id[CA_ACME_ID_LEN], struct buf *held,
    struct ca_acme_account *out, struct err *e)
{
	return get(ca, CA_T_ACME_ACCOUNT, id, held, row_acme_account, out, e);
}

enum code acme_order_get(const struct ca *ca, const uint8_t id[CA_ACME_ID_LEN],
    struct buf *held, struct ca_acme_order *out, struct err *e)
{
	if (get_u64be(id) < ca->meta.time_ms / 1000)
		return E_NOTFOUND;
	return get(ca, CA_T_ACME_ORDER, id, held, row_acme_order, out, e);
}

static struct span key_of(uint8_t key[SHA256_LEN], struct span spki)
{
	sha256_of(key, spki);
	return span_of(key, SHA256_LEN);
}

enum code acme_account_of(const struct ca *ca, const struct ca_view *v,
    struct span spki, uint8_t id[CA_ACME_ID_LEN], struct err *e)
{
	uint8_t key[SHA256_LEN];
	struct acme_binding b;
	struct span val;
	enum code rc = state_get(ca, CA_T_ACME_KEY, key_of(key, spki), &val, e);

	if (rc != E_OK)
		return rc;
	if (val.len != CA_ACME_ID_LEN || !acme_binding_of(v, val.p, &b))
		return E_NOTFOUND;
	memcpy(id, val.p, CA_ACME_ID_LEN);
	return E_OK;
}

enum acme_status acme_order_status(const struct ca_acme_order *o)
{
	enum acme_status status = ACME_READY;

	if (o->spent)
		return ACME_VALID;
	for (size_t i = 0; i < o->names_n; i++) {
		if ((o->proofs[i] & CA_PROOF_FAILED) != 0)
			return ACME_INVALID;
		if (o->proofs[i] == 0)
			status = ACME_PENDING;
	}
	return status;
}

struct listing {
	const uint8_t *account;
	uint64_t now_s;
	size_t max;
	struct buf *ids;
};

static enum code list_order(
    void *arg, enum ca_table t, struct span key, struct span val, struct err *e)
{
	const struct listing *l = arg;
	struct ca_acme_order o;
	enum code rc;

	(void)t;
	if (key.len != CA_ACME_ID_LEN || get_u64be(key.p) < l->now_s)
		return E_OK;
	if ((rc = row_read(val, row_acme_order, &o, e)) != E_OK)
		return rc;
	if (span_eq(ID(o.account), ID(l->account)) &&
	    acme_order_status(&o) != ACME_INVALID && !buf_add_span(l->ids, key))
		return err_nomem(e);
	return l->ids->len < l->max * CA_ACME_ID_LEN ? E_OK : E_NOTFOUND;
}

enum code acme_orders_of(const struct ca *ca,
    const uint8_t account[CA_ACME_ID_LEN], const uint8_t from[CA_ACME_ID_LEN],
    size_t max, struct buf *ids, struct err *e)
{
	struct listing l = {account, ca->meta.time_ms / 1000, max, ids};

	return each_row(ca->db, CA_T_ACME_ORDER, ID(from), list_order, &l, e);
}

/* ---- Apply ---- */

struct acting {
	struct ca *ca;
	const struct ca_view *v;
	const uint8_t *id; /* the account's */
	struct ca_result *out;
	struct acme_binding binding;
	struct ca_acme_account account; /* no spki: there is none yet */
	struct ca_acme_order order;
	struct buf held[2];
	size_t accounts;
};

static enum code begin(struct acting *s, struct err *e)
{
	enum code rc = view_current(s->ca, &s->v, e);

	if (rc != E_OK)
		return rc;
	if (!acme_binding_of(s->v, s->id, &s->binding))
		return refuse(s->out, CA_NOT_ALLOWED,
		    "the account's external account binding was removed");
	rc = acme_account_get(s->ca, s->id, &s->held[0], &s->account, e);
	if (rc == E_OK && s->account.deactivated)
		return refuse(
		    s->out, CA_NOT_ALLOWED, "the account is deactivated");
	return rc == E_NOTFOUND ? E_OK : rc;
}

static enum code end(struct acting *s, enum code rc)
{
	buf_free(&s->held[0]);
	buf_free(&s->held[1]);
	return rc;
}

static enum code count_account(
    void *arg, enum ca_table t, struct span key, struct span val, struct err *e)
{
	struct acting *s = arg;

	(void)t;
	(void)val;
	(void)e;
	if (memcmp(key.p, s->id, ACME_BINDING_ID_LEN) != 0)
		return E_NOTFOUND;
	s->accounts++;
	return E_OK;
}

/* A refusal takes back what is written after it, too. */
static enum code charge(const struct acting *s, uint64_t names, struct err *e)
{
	uint8_t scope[SHA256_LEN];
	uint64_t used;
	enum code rc;

	sha256_of(scope, span_of(s->id, ACME_BINDING_ID_LEN));
	rc = quota_count(s->ca, s->ca->meta.time_ms, scope, names, &used, e);
	if (rc != E_OK || used < ACME_NAMES_PER_H)
		return rc;
	return refuse(s->out, CA_QUOTA,
	    "this external account binding has reached its limit of %d names "
	    "per hour",
	    ACME_NAMES_PER_H);
}

static enum code set_account(
    struct acting *s, const struct ca_acme *a, struct err *e)
{
	uint8_t key[SHA256_LEN], holder[CA_ACME_ID_LEN] = {0};
	enum code rc = acme_account_of(s->ca, s->v, a->becomes.spki, holder, e);

	if (rc != E_OK && rc != E_NOTFOUND)
		return rc;
	if (a->becomes.spki.len == 0 ||
	    (rc == E_OK && !span_eq(ID(holder), ID(s->id))))
		return refuse(
		    s->out, CA_CONFLICT, "another account has that key");
	if (a->signer.len > 0 && !a->becomes.deactivated) {
		if (rc == E_OK || a->becomes.changed_s <= s->account.changed_s)
			return refuse(s->out, CA_CONFLICT,
			    "a key change needs a new key and a later nonce "
			    "than the previous key change");
		if ((rc = charge(s, 1, e)) != E_OK || refused(s->out))
			return rc;
	}
	rc =
	    a->signer.len > 0
		? state_del(s->ca, CA_T_ACME_KEY, key_of(key, a->signer), e)
		: each_row(s->ca->db, CA_T_ACME_ACCOUNT,
		      span_of(s->id, ACME_BINDING_ID_LEN), count_account, s, e);
	if (rc == E_OK && s->accounts >= ACME_ACCOUNTS_MAX)
		return refuse(s->out, CA_QUOTA,
		    "this external account binding has reached its limit of %d "
		    "accounts; create another with quorate profile admit",
		    ACME_ACCOUNTS_MAX);
	if (rc == E_OK)
		rc = state_put(s->ca, CA_T_ACME_KEY,
		    key_of(key, a->becomes.spki), ID(s->id), e);
	return rc == E_OK ? state_put_row(s->ca, CA_T_ACME_ACCOUNT, ID(s->id),
				row_acme_account, &a->becomes, e)
			  : rc;
}

static enum code put_order(struct acting *s, const uint8_t *id, struct err *e)
{
	return state_put_row(
	    s->ca, CA_T_ACME_ORDER, ID(id), row_acme_order, &s->order, e);
}

static enum code add_order(
    struct acting *s, const struct ca_acme *a, struct err *e)
{
	uint64_t now_ms = s->ca->meta.time_ms, end_s = get_u64be(a->order);
	enum code rc =
	    acme_order_get(s->ca, a->order, &s->held[1], &s->order, e);

	if (rc != E_NOTFOUND)
		return rc == E_OK ? refuse(s->out, CA_REPEATED, "%s", "") : rc;
	if (a->names_n == 0 || end_s <= now_ms / 1000 ||
	    end_s > now_ms / 1000 + ACME_ORDER_LIFE_S + CA_BACKDATE_S)
		return refuse(s->out, CA_BAD_FORMAT,
		    "an ACME order needs at least one name and an expiry "
		    "within the next few hours");
	for (size_t i = 0; i < a->names_n; i++) {
		if (!acme_may_order(s->v, &s->binding, a->names[i], s->out))
			return E_OK;
		s->order.names[s->order.names_n++] = a->names[i];
	}
	memcpy(s->order.account, s->id, CA_ACME_ID_LEN);
	memcpy(s->order.seed, a->seed, CA_ACME_ID_LEN);
	rc = charge(s, a->names_n, e);
	if (rc == E_OK)
		rc = state_prune(s->ca, CA_T_ACME_ORDER, now_ms / 1000, e);
	return rc == E_OK ? put_order(s, a->order, e) : rc;
}

static enum code own_order(struct acting *s, const uint8_t *id, struct err *e)
{
	enum code rc = acme_order_get(s->ca, id, &s->held[1], &s->order, e);

	if (rc == E_NOTFOUND ||
	    (rc == E_OK && !span_eq(ID(s->order.account), ID(s->id))))
		return refuse(s->out, CA_NOT_FOUND,
		    "the account has no such order, or it has expired");
	return rc;
}

/* The first verdict stands; only its owner can give a name up after that. */
static enum code add_proof(
    struct acting *s, const struct ca_acme *a, struct err *e)
{
	struct ca_acme_order *o = &s->order;
	enum code rc = own_order(s, a->order, e);

	if (rc != E_OK || refused(s->out))
		return rc;
	if (a->name >= o->names_n || a->proof == 0 ||
	    a->proof > (CA_PROOF_FAILED | CA_PROOF_ALPN) ||
	    (o->names[a->name].p[0] == '*' &&
		(a->proof == CA_PROOF_HTTP || a->proof == CA_PROOF_ALPN)))
		return refuse(
		    s->out, CA_BAD_FORMAT, "the order has no such challenge");
	if (o->proofs[a->name] >= CA_PROOF_FAILED ||
	    (o->proofs[a->name] != 0 && a->proof != CA_PROOF_FAILED))
		return refuse(s->out, CA_REPEATED, "%s", "");
	o->proofs[a->name] = (uint8_t)a->proof;
	if (a->proof < CA_PROOF_FAILED && s->ca->meta.level >= CA_LEVEL_1_1)
		o->proven_s[a->name] = s->ca->meta.time_ms / 1000;
	if (a->why.len > 0)
		o->why = a->why;
	return put_order(s, a->order, e);
}

enum code apply_acme(struct ca *ca, const struct ca_entry *en,
    struct ca_result *out, struct err *e)
{
	const struct ca_acme *a = &en->u.acme;
	struct acting s = {.ca = ca, .id = a->account, .out = out};
	enum code rc = begin(&s, e);

	if (rc != E_OK || refused(out) ||
	    !door_check_node(s.v, en->proposer, out))
		return end(&s, rc);
	if (!span_eq(a->signer, s.account.spki) ||
	    (a->signer.len == 0 && a->step != CA_ACME_ACCOUNT))
		return end(&s, refuse(out, CA_NOT_ALLOWED,
				   "the request is not signed with the "
				   "account's key"));
	switch (a->step) {
	case CA_ACME_ACCOUNT: rc = set_account(&s, a, e); break;
	case CA_ACME_ORDER: rc = add_order(&s, a, e); break;
	case CA_ACME_PROOF: rc = add_proof(&s, a, e); break;
	}
	return end(&s, rc);
}

/* ---- The certificate ---- */

static uint64_t bit_of(const struct ca_acme_order *o, struct span name)
{
	for (size_t i = 0; i < o->names_n; i++)
		if (span_eq(o->names[i], name))
			return 1ULL << i;
	return 0;
}

/* RFC 8555 §7.4: exactly those. */
static bool has_its_names(
    const struct ca_acme_order *o, const struct ca_issue *i)
{
	uint64_t seen = 0;
	char text[48];

	for (size_t k = 0; k < i->dns_n; k++)
		seen |= bit_of(o, i->dns[k]);
	for (size_t k = 0; k < i->ip_n; k++)
		seen |= bit_of(o, span_str(octets_text(i->ip[k], text)));
	return i->uri.len + i->emails.len == 0 &&
	       i->dns_n + i->ip_n == o->names_n &&
	       (size_t)__builtin_popcountll(seen) == o->names_n;
}

static bool fulfils(const struct acting *s, const struct ca_issue *i)
{
	if (s->binding.profile == NULL ||
	    !span_eq(s->binding.profile->name, i->profile_name) ||
	    !span_eq(s->binding.client->name, i->requester))
		return forbid(s->out, CA_NOT_ALLOWED,
		    "the order belongs to another client");
	if (acme_order_status(&s->order) != ACME_READY)
		return forbid(s->out, CA_CONFLICT, "the order is not ready");
	return has_its_names(&s->order, i) ||
	       forbid(s->out, CA_BAD_FORMAT,
		   "the names in the CSR do not match the order");
}

enum code acme_spend(struct ca *ca, const struct ca_issue *i, bool take,
    struct ca_result *out, struct err *e)
{
	struct acting s;
	enum code rc;

	if (i->order.len != (i->door == CA_DOOR_ACME ? 2U * CA_ACME_ID_LEN : 0))
		return refuse(out, CA_BAD_FORMAT,
		    "an ACME certificate must name its order, and other "
		    "certificates must not name one");
	if (i->order.len == 0)
		return E_OK;
	s = (struct acting){.ca = ca, .id = i->order.p, .out = out};
	if ((rc = begin(&s, e)) != E_OK || refused(out) ||
	    (rc = own_order(&s, s.id + CA_ACME_ID_LEN, e)) != E_OK ||
	    refused(out) || !fulfils(&s, i) || !take)
		return end(&s, rc);
	s.order.spent = true;
	memcpy(s.order.serial, i->serial, CA_SERIAL_LEN);
	return end(&s, put_order(&s, s.id + CA_ACME_ID_LEN, e));
}
