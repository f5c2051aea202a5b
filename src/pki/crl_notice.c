#include "pki/crl_notice.h"

#include <string.h>

#include "pki/x509/der.h"

#define NUMBER_MAX 21 /* RFC 5280 §5.2.3, and the sign */
enum {
	IS_DELTA = 1,
	IS_REVOKED = 2,
	IS_ROOT = 4,
	IS_HEARD = 8,
	ALL_FLAGS = 15
};

/* ---- Encoding ---- */

void crl_notice_put(struct buf *out, const struct crl_notice *n)
{
	const struct ca_crl_facts *f = &n->facts;
	size_t at = der_begin(out);

	buf_add(out, n->cert, SHA256_LEN);
	buf_add_u64be(out, f->this_s);
	buf_add_u64be(out, f->next_s);
	buf_add_u64be(out, f->publish_s);
	buf_add_u64be(out, f->revoked_s);
	buf_add_u32be(out, (uint32_t)f->size);
	buf_add_u8(out, (uint8_t)f->reason);
	buf_add_u8(out,
	    (uint8_t)(f->delta * IS_DELTA + f->revoked * IS_REVOKED +
		      f->root_revoked * IS_ROOT + (n->sender != 0) * IS_HEARD));
	if (n->sender != 0)
		buf_add_u64be(out, n->sender);
	if (f->number.len <= NUMBER_MAX)
		buf_add_span(out, f->number);
	der_end(out, at, DER_OCTET_STRING);
	der_end(out, at, DER_SEQUENCE);
}

static bool read_notice(struct span bytes, struct crl_notice *out)
{
	struct ca_crl_facts *f = &out->facts;
	struct span cert;
	struct reader r;
	unsigned flags;

	reader_init(&r, bytes);
	cert = read_span(&r, SHA256_LEN);
	*f = (struct ca_crl_facts){.this_s = read_u64be(&r)};
	f->next_s = read_u64be(&r);
	f->publish_s = read_u64be(&r);
	f->revoked_s = read_u64be(&r);
	f->size = read_u32be(&r);
	f->reason = read_u8(&r);
	flags = read_u8(&r);
	out->sender = (flags & IS_HEARD) != 0 ? read_u64be(&r) : 0;
	if (r.bad || cert.p == NULL || r.left > NUMBER_MAX ||
	    flags > ALL_FLAGS ||
	    ((flags & IS_HEARD) != 0 && out->sender == 0) ||
	    f->next_s <= f->this_s)
		return false;
	f->number = read_span(&r, r.left);
	f->delta = (flags & IS_DELTA) != 0;
	f->revoked = (flags & IS_REVOKED) != 0;
	f->root_revoked = (flags & IS_ROOT) != 0;
	memcpy(out->cert, cert.p, SHA256_LEN);
	return true;
}

bool crl_notice_next(struct span *list, struct crl_notice *out)
{
	struct span item, bytes;

	while (der_take(list, DER_SEQUENCE, &item, NULL))
		if (der_take(&item, DER_OCTET_STRING, &bytes, NULL) &&
		    item.len == 0 && read_notice(bytes, out))
			return true;
	return false;
}

/* ---- Which count ---- */

struct newest {
	struct crl_notice large, delta; /* next_s 0: there is none */
	struct ca_crl_facts any_large;  /* also one that must not lift */
};

static bool is_newer(const struct ca_crl_facts *a, const struct ca_crl_facts *b)
{
	return ca_crl_replaces(a, b, NULL) == E_OK;
}

static struct newest newest_for(const struct ca_crl_link *l, struct span list)
{
	struct newest best = {0};
	uint8_t cert[SHA256_LEN];
	struct crl_notice n;

	sha256_of(cert, l->cert);
	while (crl_notice_next(&list, &n)) {
		struct crl_notice *had =
		    n.facts.delta ? &best.delta : &best.large;

		if (memcmp(n.cert, cert, SHA256_LEN) != 0 ||
		    is_newer(&l->facts, &n.facts))
			continue;
		if (!n.facts.delta && is_newer(&n.facts, &best.any_large))
			best.any_large = n.facts;
		if ((n.sender == 0 || n.facts.revoked) &&
		    is_newer(&n.facts, &had->facts))
			*had = n;
	}
	if (is_newer(&best.large.facts, &best.delta.facts))
		best.delta = (struct crl_notice){0};
	return best;
}

bool crl_notices_allow(const struct ca_crl_link *l, struct span list,
    const struct ca_crl_facts *delta)
{
	const struct newest n = newest_for(l, list);

	return is_newer(delta, &n.delta.facts);
}

static bool came_before(const struct ca_view *v, const struct ca_crl_link *l)
{
	for (const struct ca_crl_link *o = v->links; o < l; o++)
		if (span_eq(o->cert, l->cert))
			return true;
	return false;
}

void crl_notices_keep(
    struct buf *out, const struct ca_view *v, struct span list)
{
	for (size_t i = 0; i < v->links_n; i++) {
		struct newest n = newest_for(&v->links[i], list);

		if (came_before(v, &v->links[i]))
			continue;
		if (n.large.facts.next_s != 0)
			crl_notice_put(out, &n.large);
		if (n.delta.facts.next_s != 0)
			crl_notice_put(out, &n.delta);
	}
}

/* No notice lifts what the published CRL revokes, because proxies obey that. */
void crl_notices_apply(struct ca_view *v, struct span list)
{
	for (size_t i = 0; list.len > 0 && i < v->links_n; i++) {
		struct ca_crl_link *l = &v->links[i];
		struct newest n = newest_for(l, list);
		const struct ca_crl_facts *last =
		    n.delta.facts.next_s != 0 ? &n.delta.facts : &n.large.facts;

		l->large = n.any_large;
		if (l->facts.revoked || !last->revoked)
			continue;
		l->facts.revoked = l->revoked_unpublished = true;
		l->facts.root_revoked = last->root_revoked;
		l->facts.reason = last->reason;
		l->facts.revoked_s = last->revoked_s;
	}
}
