/* chain_check.c -- Path building (RFC 4158): a depth-first search from each
 * certificate of our key to a self-signed one. */
#include "pki/foreign/chain_parts.h"

#include <stdlib.h>
#include <string.h>

#include "pki/foreign/foreign.h"
#include "pki/x509/decode.h"

/* Cross-certificates can make the number of paths exponential. */
#define SIGNATURES_MAX 512
#define CANDIDATES_MAX 32

const struct chain_advice chain_advice_options = {
    .add_certs = "add them with another --chain FILE",
    .add_crl = "add it with --crl FILE",
    .own_anchor = "--anchor own"};

const struct chain_advice *chain_advice_of(const struct chain_offer *o)
{
	return o->advice != NULL ? o->advice : &chain_advice_options;
}

struct search {
	struct chain_cert pool[CHAIN_OFFER_MAX]; /* latest expiry first */
	size_t pool_n, signatures, candidates;
	struct chain_candidate path, best; /* best.n 0: none is usable yet */
	struct err refused;  /* why the first complete path is not usable */
	struct err dead_end; /* where the longest incomplete one stopped */
	size_t dead_end_n;
};

void chain_name_text(char out[CHAIN_NAME_MAX], const X509_NAME *name)
{
	BIO *text = BIO_new(BIO_s_mem());
	char *p = NULL;
	long len = 0;

	if (text != NULL &&
	    X509_NAME_print_ex(text, name, 0, XN_FLAG_RFC2253) > 0)
		len = BIO_get_mem_data(text, &p);
	snprintf(out, CHAIN_NAME_MAX, "%.*s", (int)len, len > 0 ? p : "");
	BIO_free(text);
}

bool chain_identity_of(struct span cert, struct chain_identity *out)
{
	struct foreign_cert c;

	if (!foreign_cert_read(cert, &c))
		return false;
	*out = (struct chain_identity){c.subject, c.subject_key_id, c.spki};
	return true;
}

/* ---- The pool ---- */

static bool names(const struct chain_cert *c, const struct chain_cert *issuer)
{
	return X509_NAME_cmp(X509_get_issuer_name(c->x),
		   X509_get_subject_name(issuer->x)) == 0;
}

static bool signs(const struct chain_cert *issuer, const struct chain_cert *c)
{
	EVP_PKEY *key = X509_get0_pubkey(issuer->x);

	return key != NULL && X509_verify(c->x, key) == 1;
}

static enum code pool_add(
    struct search *s, struct span der, bool known, struct err *e)
{
	struct chain_cert *c = &s->pool[s->pool_n];

	for (size_t i = 0; i < s->pool_n; i++)
		if (span_eq(s->pool[i].der, der))
			return E_OK;
	c->x = pki_cert_decode_exact(der);
	s->pool_n += c->x != NULL;
	if (c->x == NULL ||
	    !pki_time_read(X509_get0_notBefore(c->x), &c->not_before_s) ||
	    !pki_time_read(X509_get0_notAfter(c->x), &c->not_after_s))
		return err_set(
		    e, E_INVAL, "one of the certificates is not valid X.509");
	c->der = der;
	c->known = known;
	c->self_signed = names(c, c) && signs(c, c);
	chain_name_text(c->name, X509_get_subject_name(c->x));
	return E_OK;
}

/* A total order, so that the order of the files decides nothing. */
static int later_first(const void *a, const void *b)
{
	const struct chain_cert *x = a, *y = b;

	if (x->not_after_s != y->not_after_s)
		return x->not_after_s > y->not_after_s ? -1 : 1;
	if (x->not_before_s != y->not_before_s)
		return x->not_before_s > y->not_before_s ? -1 : 1;
	if (x->der.len != y->der.len)
		return x->der.len < y->der.len ? -1 : 1;
	return memcmp(x->der.p, y->der.p, x->der.len);
}

/* ---- The search ---- */

static uint64_t end_of(const struct chain_candidate *c)
{
	uint64_t end_s = UINT64_MAX;

	for (size_t i = 0; i < c->n; i++)
		if (c->certs[i]->not_after_s < end_s)
			end_s = c->certs[i]->not_after_s;
	return end_s;
}

static bool is_better(
    const struct chain_candidate *c, const struct chain_candidate *than)
{
	return than->n == 0 || end_of(c) > end_of(than) ||
	       (end_of(c) == end_of(than) && c->n < than->n);
}

static void judge(struct search *s)
{
	struct err why = {0};

	if (!is_better(&s->path, &s->best) || s->candidates++ >= CANDIDATES_MAX)
		return;
	if (chain_rules_check(&s->path, &why) == E_OK)
		s->best = s->path;
	else if (s->refused.code == E_OK)
		s->refused = why;
}

static void note_dead_end(struct search *s, bool name_found)
{
	const struct chain_cert *top = s->path.certs[s->path.n - 1];
	char issuer[CHAIN_NAME_MAX];

	if (s->path.n <= s->dead_end_n)
		return;
	s->dead_end_n = s->path.n;
	chain_name_text(issuer, X509_get_issuer_name(top->x));
	if (s->path.n == CHAIN_PATH_MAX)
		err_set(&s->dead_end, E_INVAL,
		    "the chain has more than %d CAs above ours; ask for a "
		    "certificate from a CA that is closer to the root",
		    CHAIN_PATH_MAX - 1);
	else if (name_found)
		err_set(&s->dead_end, E_INVAL,
		    "\"%s\" was not signed by the given certificate of \"%s\"; "
		    "that CA may have several keys: ask for the chain that "
		    "belongs to this certificate",
		    top->name, issuer);
	else
		err_set(&s->dead_end, E_INVAL,
		    "the certificate of \"%s\", which issued \"%s\", is "
		    "missing; ask for every CA certificate up to and including "
		    "the root, and %s",
		    issuer, top->name,
		    chain_advice_of(s->path.offer)->add_certs);
}

static bool is_on(
    const struct chain_candidate *path, const struct chain_cert *c)
{
	for (size_t i = 0; i < path->n; i++)
		if (path->certs[i] == c)
			return true;
	return false;
}

// NOLINTNEXTLINE(misc-no-recursion): at most CHAIN_PATH_MAX deep
static void extend(struct search *s, const struct chain_cert *top)
{
	bool name_found = false;

	s->path.certs[s->path.n++] = top;
	for (size_t i = 0;
	     i < s->pool_n && !top->self_signed && s->path.n < CHAIN_PATH_MAX;
	     i++) {
		const struct chain_cert *above = &s->pool[i];

		if (is_on(&s->path, above) || !names(top, above))
			continue;
		name_found = true;
		if (s->signatures++ < SIGNATURES_MAX && signs(above, top))
			extend(s, above);
	}
	if (top->self_signed)
		judge(s);
	else
		note_dead_end(s, name_found);
	s->path.n--;
}

/* False: no such certificate has our key. */
static bool start(struct search *s, EVP_PKEY *key, bool self_signed)
{
	bool found = false;

	for (size_t i = 0; i < s->pool_n; i++) {
		const EVP_PKEY *its = X509_get0_pubkey(s->pool[i].x);

		if (s->pool[i].self_signed != self_signed || its == NULL ||
		    EVP_PKEY_eq(its, key) != 1)
			continue;
		found = true;
		extend(s, &s->pool[i]);
	}
	return found;
}

/* A self-signed certificate of our key is no substitute for a broken chain. */
static enum code find(struct search *s, struct err *e)
{
	EVP_PKEY *key = NULL;
	enum code rc = pki_key_from_spki(s->path.offer->spki, &key, e);
	bool found =
	    rc == E_OK && (start(s, key, false) || start(s, key, true));

	EVP_PKEY_free(key);
	if (rc != E_OK || s->best.n > 0)
		return rc;
	if (!found)
		return err_set(e, E_INVAL,
		    "none of the given certificates is for this CA's key; give "
		    "the certificate that was issued for this CSR, and check "
		    "that the corporate CA did not generate a key of its own");
	return err_set(e, E_INVAL, "%s",
	    s->refused.code != E_OK ? s->refused.text : s->dead_end.text);
}

/* ---- The result ---- */

static void report(
    const struct search *s, struct chain_path *out, struct buf *warnings)
{
	const struct chain_candidate *c = &s->best;

	*out = (struct chain_path){.n = c->n,
	    .end_s = end_of(c),
	    .delegates = chain_too_short(c, 2) == NULL};
	for (size_t i = 0; i < c->n; i++) {
		out->certs[i] = c->certs[i]->der;
		out->crls[i] = c->crls[i];
	}
	for (size_t i = 0; i < s->pool_n; i++)
		if (!is_on(c, &s->pool[i]) && !s->pool[i].known)
			buf_printf(warnings,
			    "a certificate of \"%s\" is not part of the chain, "
			    "and is ignored\n",
			    s->pool[i].name);
	chain_rules_warn(c, warnings);
}

enum code chain_check(const struct chain_offer *offer, struct chain_path *out,
    struct buf *warnings, struct err *e)
{
	struct search *s = calloc(1, sizeof(*s));
	enum code rc = E_OK;

	if (s == NULL)
		return err_nomem(e);
	s->path.offer = offer;
	for (size_t i = 0; rc == E_OK && i < offer->certs_n; i++)
		rc = pool_add(s, offer->certs[i],
		    i + offer->known_n >= offer->certs_n, e);
	if (rc == E_OK) {
		qsort(s->pool, s->pool_n, sizeof(s->pool[0]), later_first);
		rc = find(s, e);
	}
	if (rc == E_OK) {
		report(s, out, warnings);
		rc = buf_check(warnings, e);
	}
	for (size_t i = 0; i < s->pool_n; i++)
		X509_free(s->pool[i].x);
	free(s);
	return openssl_done(rc);
}
