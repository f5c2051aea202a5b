/* play_upstream.c -- Makes the command that installs a corporate chain, and
 * the entry that replaces its CRL. */
#include <stdlib.h>

#include "play.h"

enum { PART_OURS, PART_TOP, PART_CRL, PART_SIG, PARTS };

/* Two corporate roots take turns, and the CRL may revoke the chain. */
static void make_parts(struct play *p, struct buf parts[PARTS])
{
	enum domain_key key = rarely(p) ? KEY_API : KEY_LEAF;
	struct buf *top = &parts[PART_TOP], *ours = &parts[PART_OURS];
	struct ca_revoked row = {.revoked_s = DOMAIN_T0 / 1000};
	FREED struct buf tbs = {0}, sig = {0};

	MUST(pki_root_make(
	    top, p->d->key[key], span_str("corp"), DOMAIN_T0 / 1000, &err));
	MUST(pki_cross_make(
	    ours, p->d->key[key], buf_span(top), buf_span(&p->d->root), &err));
	MUST(pki_crl_tbs(&tbs, buf_span(top), 1 + pick(p, 4), row.revoked_s,
	    row.revoked_s + 86400, &row,
	    rarely(p) &&
		pki_cert_serial(buf_span(ours), row.serial, &err) == E_OK,
	    &err));
	domain_sign(p->d, &sig, key, buf_span(&tbs), SIGN_WELL);
	MUST(pki_crl_der(
	    &parts[PART_CRL], buf_span(&tbs), buf_span(&sig), &err));
	if (rarely(p)) {
		struct buf *b = &parts[pick(p, PART_SIG)];

		b->p[read_u16be(&p->r) % b->len] ^= read_u8(&p->r);
	}
}

static struct ca_upstream upstream_of(const struct span s[PARTS], unsigned how)
{
	return (struct ca_upstream){.certs = {s[PART_OURS], s[PART_TOP]},
	    .certs_n = 2,
	    .crls = {(how & 2) != 0 ? SPAN_EMPTY : s[PART_CRL]},
	    .anchor = (how & 1) != 0 ? CA_ANCHOR_OWN : CA_ANCHOR_CORPORATE};
}

void make_upstream(struct play *p, struct ca_admin *c, struct buf *own)
{
	struct buf parts[PARTS] = {{0}};
	FREED struct buf input = {0};
	struct span s[PARTS];
	unsigned how = pick(p, 8);
	size_t at = 0;

	make_parts(p, parts);
	for (size_t i = 0; i < PARTS; i++)
		s[i] = buf_span(&parts[i]);
	c->u.set_upstream.to = upstream_of(s, how);
	if (!ca_upstream_input(&input, p->view, &c->u.set_upstream.to))
		abort();
	domain_sign(p->d, &parts[PART_SIG], KEY_ROOT, buf_span(&input), way(p));
	for (size_t i = 0; i < PARTS; i++)
		if (!buf_add_span(own, buf_span(&parts[i])))
			abort();
	for (size_t i = 0; i < PARTS; i++) {
		s[i] = span_of(own->p + at, parts[i].len);
		at += parts[i].len;
		buf_free(&parts[i]);
	}
	c->u.set_upstream.to = upstream_of(s, how);
	c->u.set_upstream.root_sig = s[PART_SIG];
	c->force = (how & 4) == 0;
}

void make_upstream_crl(struct play *p, struct buf *out)
{
	const struct ca_crl_link *l = &p->view->links[0];
	uint64_t this_s = p->now_ms / 1000 + 4 - pick(p, 8);
	struct ca_revoked row = {.revoked_s = this_s};
	struct ca_entry en = {.kind = CA_UPSTREAM_CRL};
	FREED struct buf tbs = {0}, sig = {0}, der = {0};
	unsigned number = 1 + pick(p, 16);
	bool lists =
	    rarely(p) && pki_cert_serial(l->cert, row.serial, NULL) == E_OK;

	if (pki_crl_tbs(&tbs, l->ca_cert, number, this_s, this_s + 86400, &row,
		lists, NULL) == E_OK) {
		domain_sign(p->d, &sig, KEY_LEAF, buf_span(&tbs), way(p));
		MUST(pki_crl_der(&der, buf_span(&tbs), buf_span(&sig), &err));
	}
	en.u.upstream_crl = buf_span(&der);
	MUST(wire_entry_encode(out, p->now_ms, 1, &en, &err));
}
