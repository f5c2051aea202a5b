/* root_cross.c -- finds the cross-certificate of the last root rotation.  The
 * state drops it at the rotation's last step, but the trust entry of the first
 * step has it, and every node keeps all trust entries. */
#include "node/core/node.h"
#include "node/issuance/root_cross.h"

#include <string.h>

#include <openssl/x509.h>

#include "base/clock.h"
#include "pki/x509/decode.h"

static bool announces(const struct ca_admin *c, struct span root)
{
	const struct ca_bundle *b = &c->u.set_trust_bundle;

	return c->kind == CA_ADMIN_SET_TRUST_BUNDLE &&
	       b->of == CA_BUNDLE_NEXT && b->certs_n == 1 &&
	       span_eq(b->certs[0], root);
}

static enum code take_from(
    struct buf *der, const struct node *n, struct span raw, struct err *e)
{
	struct wire_memory *mem = NULL;
	struct ca_entry entry;
	enum code rc = n->crypto.decode(raw, &entry, &mem, e);
	size_t commands_n =
	    rc == E_OK && entry.kind == CA_ADMIN ? entry.u.admin.commands_n : 0;

	for (size_t i = 0; i < commands_n && rc == E_OK; i++) {
		const struct ca_admin *c = &entry.u.admin.commands[i];

		if (!announces(c, n->view->root_cert))
			continue;
		buf_clear(der);
		if (!buf_add_span(der, c->u.set_trust_bundle.cross))
			rc = err_nomem(e);
	}
	n->crypto.release(mem);
	return rc;
}

static enum code find(struct buf *der, const struct node *n, struct err *e)
{
	struct span root = n->view->root_cert;
	struct ca_trust_entry t = {0};
	enum code rc = E_OK;

	while (
	    rc == E_OK && (rc = ca_trust_next(n->ca, t.index, &t, e)) == E_OK)
		if (memmem(t.raw.p, t.raw.len, root.p, root.len) != NULL)
			rc = take_from(der, n, t.raw, e);
	return rc == E_NOTFOUND ? E_OK : rc;
}

/* 0: it is no certificate. */
static uint64_t expiry_of(struct span der)
{
	X509 *x = pki_cert_decode(der);
	uint64_t expiry_s = x == NULL ? 0 : pki_time_s(X509_get0_notAfter(x));

	X509_free(x);
	return expiry_s;
}

enum code root_cross_update(
    struct root_cross *c, const struct node *n, bool *changed, struct err *e)
{
	enum code rc = E_OK;

	*changed = n->view != NULL && n->view->roots.len != c->roots_len;
	if (*changed) {
		c->roots_len = n->view->roots.len;
		c->not_after_s = 0;
		buf_clear(&c->der);
		if (c->roots_len > SHA256_LEN)
			rc = find(&c->der, n, e);
		if (rc == E_OK)
			c->not_after_s = expiry_of(buf_span(&c->der));
	}
	if (c->der.len > 0 && c->not_after_s < clock_unix_ms() / 1000) {
		buf_clear(&c->der);
		*changed = true;
	}
	return rc;
}
