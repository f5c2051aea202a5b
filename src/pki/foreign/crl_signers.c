/* crl_signers.c -- See crl_signers.h. */
#include "pki/foreign/crl_signers.h"

#include <openssl/x509.h>
#include <stdlib.h>
#include <string.h>

#include "base/list.h"
#include "ca/model/dn_text.h"
#include "ca/model/inventory.h"
#include "pki/x509/decode.h"

struct crl_signer {
	uint8_t subject[SHA256_LEN];
	struct span der;
	X509 *cert; /* once it has signed a CRL */
};

static bool hash_name(uint8_t out[SHA256_LEN], struct span name)
{
	struct buf key = {0};
	bool ok;

	dn_text_key(&key, name);
	sha256_of(out, buf_span(&key));
	ok = !key.failed;
	buf_free(&key);
	return ok;
}

/* Then by place, so that a repeated import makes the same items. */
static int by_subject(const void *a, const void *b)
{
	const struct crl_signer *x = a, *y = b;
	int order = memcmp(x->subject, y->subject, SHA256_LEN);

	return order != 0 ? order
			  : (x->der.p > y->der.p) - (x->der.p < y->der.p);
}

static bool make_index(struct crl_signers *s)
{
	struct inventory_item it;
	size_t had = s->n;

	while (inventory_take(&s->items, &it)) {
		void *more =
		    list_grow(s->index, s->n, &s->cap, sizeof(*s->index));

		if (more == NULL)
			return false;
		s->index = more;
		s->index[s->n] = (struct crl_signer){.der = it.der};
		if (it.kind == INVENTORY_CERT &&
		    !hash_name(s->index[s->n++].subject, it.subject))
			return false;
	}
	if (s->n > had)
		qsort(s->index, s->n, sizeof(*s->index), by_subject);
	return true;
}

static size_t first_from(const struct crl_signers *s, const uint8_t *subject)
{
	size_t low = 0, high = s->n;

	while (low < high) {
		size_t mid = low + (high - low) / 2;

		if (memcmp(s->index[mid].subject, subject, SHA256_LEN) < 0)
			low = mid + 1;
		else
			high = mid;
	}
	return low;
}

static bool has_signed(struct crl_signer *c, X509_CRL *crl)
{
	X509 *ca = c->cert != NULL ? c->cert : pki_cert_decode(c->der);
	bool has = ca != NULL && X509_get0_pubkey(ca) != NULL &&
		   X509_CRL_verify(crl, X509_get0_pubkey(ca)) == 1;

	if (has)
		c->cert = ca;
	else if (c->cert == NULL)
		X509_free(ca);
	return has;
}

X509 *crl_signers_find(
    struct crl_signers *s, X509_CRL *crl, struct span name, struct err *e)
{
	uint8_t hash[SHA256_LEN];
	bool named = false;

	if (!make_index(s) || !hash_name(hash, name)) {
		err_nomem(e);
		return NULL;
	}
	for (size_t first = first_from(s, hash), i = first;
	     i < s->n && memcmp(s->index[i].subject, hash, SHA256_LEN) == 0;
	     i++) {
		struct crl_signer c = s->index[i];

		named = true;
		if (!has_signed(&c, crl))
			continue;
		/* To the front: every chain may repeat the CA's other keys. */
		memmove(s->index + first + 1, s->index + first,
		    (i - first) * sizeof(c));
		s->index[first] = c;
		return c.cert;
	}
	err_set(e, E_INVAL,
	    named ? "its signature does not verify with any certificate of "
		    "\"%.*s\" in these files; add the one whose key signed it"
		  : "its signature cannot be checked; add the certificate of "
		    "its issuer, \"%.*s\", to the files",
	    (int)name.len, name.len > 0 ? (const char *)name.p : "");
	return NULL;
}

void crl_signers_free(struct crl_signers *s)
{
	for (size_t i = 0; i < s->n; i++)
		X509_free(s->index[i].cert);
	free(s->index);
	*s = (struct crl_signers){0};
}
