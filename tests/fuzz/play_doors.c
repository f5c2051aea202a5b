/* What nodes log for clients at doors, and for OCSP.  No operator signs it: a
 * captured node can log any of it. */
#include <string.h>

#include "ca/apply/acme.h"
#include "ca/apply/logout.h"
#include "play.h"

#define OCSP_URL "http://ca.example"

static const uint8_t binding[2 * SHA256_LEN] = {1};

static void door_profile(struct ca_profile *f)
{
	*f = (struct ca_profile){.name = span_str("one"),
	    .doors = CA_DOOR_ACME | CA_DOOR_VAULT,
	    .clients = {{span_str("all"), CA_VIA_BINDING,
		span_of(binding, sizeof(binding))}},
	    .clients_n = 1,
	    .dns = {span_str("*.example")},
	    .dns_n = 1,
	    .wildcards = true,
	    .status.ocsp = span_str(OCSP_URL)};
}

void doors_strict(struct ca_profile *f)
{
	door_profile(f);
	f->strict = true;
	f->subject[f->subject_n++] = span_str("O=Acme");
	f->allowed_subject[f->allowed_subject_n++] = span_str("OU=*");
	f->allowed_subject[f->allowed_subject_n++] = span_str("CN=*");
	f->emails[f->emails_n++] = span_str("*@*.example");
}

void doors_open(struct play *p, struct buf *out)
{
	static struct ca_admin c = {.kind = CA_ADMIN_SET_PROFILE};
	struct domain_envelope env = {.commands = &c,
	    .n = 1,
	    .time_ms = p->now_ms,
	    .expires_ms = p->now_ms + 60000,
	    .proposer = 1,
	    .nonce = {0xd0},
	    .operators = 1};
	struct ca_view *v;

	door_profile(&c.u.set_profile);
	MUST(ca_view_load(p->ca[0], &v, &err));
	env.chain = span_of(v->chain, SHA256_LEN);
	domain_admin(p->d, out, &env);
	ca_view_unref(v);
}

static void ids(struct play *p, uint8_t account[CA_ACME_ID_LEN], uint8_t *order)
{
	uint8_t sum[SHA256_LEN];

	sha256_of(sum, span_of(binding, sizeof(binding) - rarely(p)));
	memcpy(account, sum, ACME_BINDING_ID_LEN);
	put_u64be(account + ACME_BINDING_ID_LEN, pick(p, 2));
	put_u64be(order, nearly(p, DOMAIN_T0 / 1000 + 3600));
	put_u64be(order + 8, pick(p, 2));
}

static struct span key(struct play *p)
{
	return rarely(p) ? SPAN_EMPTY
			 : buf_span(&p->d->spki[KEY_LEAF - pick(p, 2)]);
}

static void acme(struct play *p, struct ca_acme *a)
{
	a->step = (enum ca_acme_step)(1 + pick(p, 3));
	ids(p, a->account, a->order);
	if (a->step != CA_ACME_ACCOUNT || pick(p, 2) == 1)
		a->signer = key(p);
	a->becomes = (struct ca_acme_account){.spki = key(p),
	    .deactivated = rarely(p),
	    .changed_s = nearly(p, ++p->made)};
	for (unsigned n = (1 + pick(p, 3)) % 3; n > 0; n--)
		a->names[a->names_n++] = span_str(rarely(p) ? "" : host(p));
	a->name = (uint32_t)nearly(p, pick(p, 2));
	a->proof = (1 + pick(p, 9)) % 9;
	a->why = span_str(rarely(p) ? "dns it failed" : "");
}

/* It draws nothing, so that older inputs mean what they did. */
static void strictly(const struct play *p, struct ca_issue *i)
{
	static const char *const subjects[] = {
	    "O=Acme\n", "O=Acme\nOU=A\nCN=B C\n", "O=Other\n"};
	const struct ca_profile *f = ca_view_profile(p->view, i->profile_name);

	if (f == NULL || !f->strict)
		return;
	i->subject = span_str(subjects[p->made % 3]);
	i->emails = span_str(p->made % 5 == 0 ? "a@b.example" : "");
	i->key_usages =
	    p->made % 7 == 0 ? CA_KU_KEY_AGREEMENT : CA_KU_SIGNATURE;
}

static void issue(struct play *p, struct ca_issue *i, struct buf *sig)
{
	static uint8_t order[2 * CA_ACME_ID_LEN];

	domain_issue(p->d, i, 0, p->now_ms, ++p->made);
	ids(p, order, order + CA_ACME_ID_LEN);
	i->order = span_of(order, rarely(p) ? 0 : sizeof(order));
	i->profile = CA_PROFILE_DOOR;
	i->profile_name = span_str("one");
	i->door = (uint32_t)nearly(p, CA_DOOR_ACME);
	i->via = CA_VIA_BINDING;
	i->requester = span_str("all");
	i->uri = i->cluster = i->pod_name = i->pod_uid = SPAN_EMPTY;
	for (unsigned n = 1 + pick(p, 2); n > 0; n--)
		i->dns[i->dns_n++] = span_str(host(p));
	i->usages = (uint32_t)nearly(p, CA_USAGE_SERVER);
	i->status.ocsp = span_str(rarely(p) ? "" : OCSP_URL);
	strictly(p, i);
	i->policy_version = p->view->policy.version;
	domain_leaf(p->d, i, 0, way(p), sig);
	memcpy(p->issued[0], i->serial, CA_SERIAL_LEN);
}

static void withdraw(struct play *p, struct ca_withdraw *w)
{
	memcpy(w->serial, p->issued[pick(p, ISSUED)], CA_SERIAL_LEN);
	w->reason = (enum ca_reason)pick(p, 11);
	w->door = (uint32_t)nearly(p, CA_DOOR_ACME);
	w->profile_name = span_str(rarely(p) ? "two" : "one");
	w->requester = span_str(rarely(p) ? "" : "all");
}

static void responder(struct play *p, struct ca_responder *r, struct buf *sig)
{
	uint64_t now_s = p->now_ms / 1000;

	r->node = nearly(p, 1);
	if (pick(p, 2) == 1) {
		MUST(pki_key_id(
		    buf_span(&p->d->spki[KEY_ISSUER]), r->issuer, &err));
		r->key_id = p->view->level >= CA_LEVEL_1_1 && p->made % 2 == 0;
		r->not_before_s = nearly(p, now_s - CA_BACKDATE_S);
		r->not_after_s =
		    nearly(p, now_s + p->view->policy.ttl_max_s + 86400);
	}
	domain_responder(p->d, r, way(p), sig);
}

static void logout(struct play *p, struct ca_logout *l)
{
	l->token[0] = (uint8_t)pick(p, 4);
	l->expires_s = nearly(p, p->now_ms / 1000 + CA_LOGIN_LIFE_S);
	l->profile_name = span_str(rarely(p) ? "two" : "one");
	l->requester = span_str("all");
}

static void share(struct play *p, struct ca_share *s)
{
	MUST(pki_key_id(
	    buf_span(&p->d->spki[KEY_ISSUER + pick(p, DOMAIN_NODES)]),
	    s->issuer, &err));
	s->from = nearly(p, 1 + pick(p, DOMAIN_NODES));
	s->to = nearly(p, 1 + pick(p, DOMAIN_NODES));
	domain_share(s);
	s->sealed[0] ^= rarely(p);
}

void make_at_door(struct play *p, struct buf *out)
{
	static const enum ca_kind kinds[] = {
	    CA_ACME, CA_ACME, CA_ISSUE, CA_WITHDRAW, CA_RESPONDER};
	static struct ca_entry en;
	FREED struct buf sig = {0};
	uint8_t how = read_u8(&p->r);

	memset(&en, 0, sizeof(en));
	en.kind = how / 8 == 30
		      ? CA_SHARE
		      : kinds[how % (sizeof(kinds) / sizeof(kinds[0]))];
	if (how / 8 == 29)
		en.kind = CA_LOGOUT;
	if (en.kind == CA_LOGOUT)
		logout(p, &en.u.logout);
	else if (en.kind == CA_SHARE)
		share(p, &en.u.share);
	else if (en.kind == CA_ACME)
		acme(p, &en.u.acme);
	else if (en.kind == CA_ISSUE)
		issue(p, &en.u.issue, &sig);
	else if (en.kind == CA_WITHDRAW)
		withdraw(p, &en.u.withdraw);
	else
		responder(p, &en.u.responder, &sig);
	MUST(wire_entry_encode(out, p->now_ms, nearly(p, 1), &en, &err));
}
