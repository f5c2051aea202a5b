/* certfile.c -- Chooses a file's format, keeps its items and picks from them.
 */
#include "pki/certfile_scan.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "base/fs.h"
#include "base/list.h"
#include "base/shown.h"
#include "base/text_file.h"
#include "pki/foreign/foreign.h"
#include "pki/foreign/upstream.h"

/* Layers of base64 around a file: DER in base64, in a Secret. */
#define BASE64_LAYERS_MAX 2
#define CHAIN_ITEMS_MAX 256 /* certfile_leaf() compares all pairs */

static const struct kind {
	enum certfile_kind kind;
	const char *noun, *label;
} kinds_table[] = {
    {CERTFILE_CERT, "certificate", "CERTIFICATE"},
    {CERTFILE_CRL, "CRL", "X509 CRL"},
    {CERTFILE_CSR, "CSR", "CERTIFICATE REQUEST"},
    {CERTFILE_KEY, "private key", NULL},
    {CERTFILE_ENCRYPTED_KEY, "encrypted private key", NULL},
    {CERTFILE_PUBLIC_KEY, "public key", "PUBLIC KEY"},
    {CERTFILE_OTHER, "unsupported PEM block", NULL},
};
#define KINDS (sizeof(kinds_table) / sizeof(kinds_table[0]))

static const struct kind *row_of(enum certfile_kind kind)
{
	size_t i = 0;

	while (i + 1 < KINDS && kinds_table[i].kind != kind)
		i++;
	return &kinds_table[i];
}

/* ---- Storage ---- */

enum code certfile_fail(const struct certfile_scan *s, const char *fmt, ...)
{
	char text[sizeof(s->e->text)];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	if (s->f->name == NULL)
		return err_set(s->e, E_INVAL, "line %u: %s", s->line, text);
	if (s->line == 0)
		return err_set(s->e, E_INVAL, "%s: %s", s->f->name, text);
	return err_set(s->e, E_INVAL, "%s:%u%s: %s", s->f->name, s->line,
	    s->decoded ? " (after base64 decoding)" : "", text);
}

enum code certfile_add(
    struct certfile_scan *s, enum certfile_kind kind, struct span der)
{
	struct certfile *f = s->f;
	struct certfile_item *items;

	if (f->n == CERTFILE_ITEMS_MAX)
		return certfile_fail(s,
		    "there are more than %d items; split the input",
		    CERTFILE_ITEMS_MAX);
	items = list_grow(f->items, f->n, &f->items_cap, sizeof(*items));
	if (items == NULL)
		return err_nomem(s->e);
	f->items = items;
	items[f->n] = (struct certfile_item){
	    kind, der, f->name, s->line, (uint32_t)(f->n - s->first + 1)};
	f->n++;
	return E_OK;
}

struct buf *certfile_own(struct certfile *f, size_t size)
{
	struct buf *owned =
	    list_grow(f->owned, f->owned_n, &f->owned_cap, sizeof(*owned));

	if (owned == NULL)
		return NULL;
	f->owned = owned;
	owned += f->owned_n++;
	buf_init(owned);
	/* base64_decode() reserves a few bytes more than it writes. */
	return buf_reserve(owned, size + 8) ? owned : NULL;
}

static bool own_copy(struct certfile *f, struct span in, struct span *out)
{
	struct buf *copy = certfile_own(f, in.len);

	if (copy == NULL || !buf_add_span(copy, in))
		return false;
	*out = buf_span(copy);
	return true;
}

/* Unlike pki_wipe(), this leaves the unused pages of a large buffer alone. */
static void wipe(struct buf *b)
{
	if (b->len > 0)
		OPENSSL_cleanse(b->p, b->len);
	buf_free(b);
}

void certfile_free(struct certfile *f)
{
	for (size_t i = 0; i < f->owned_n; i++)
		wipe(&f->owned[i]);
	free(f->owned);
	free(f->items);
	*f = (struct certfile){0};
}

/* ---- Formats ---- */

static enum code scan_binary(struct certfile_scan *s, struct span in)
{
	if (!own_copy(s->f, in, &in))
		return err_nomem(s->e);
	return certfile_scan_der(s, in);
}

static enum code not_understood(const struct certfile_scan *s)
{
	return certfile_fail(s,
	    "it holds no certificate, CRL, CSR or key; expected PEM, DER, "
	    "PKCS #7, or base64 of one of them");
}

/* Whether all of the text is base64, perhaps in the quotes that a shell or jq
 * left around it. */
static bool unwrap(struct buf *out, struct span text)
{
	size_t bad;

	if (text.len > 2 && (text.p[0] == '"' || text.p[0] == '\'') &&
	    text.p[text.len - 1] == text.p[0])
		text = span_of(text.p + 1, text.len - 2);
	return text.len > 0 && memchr(text.p, '-', text.len) == NULL &&
	       buf_reserve(out, text.len + 8) &&
	       certfile_base64(out, text, &bad) && out->len > 0;
}

/* Reads one layer.  If that is base64, `inner` receives the next one. */
static enum code scan_layer(
    struct certfile_scan *s, struct span in, struct buf *inner)
{
	struct buf text = {0};
	enum code rc;

	if (certfile_is_der(in))
		return scan_binary(s, in);
	if (span_skip(&in, "\xfe\xed\xfe\xed"))
		return certfile_fail(s,
		    "a Java keystore is not supported; export its contents "
		    "with `keytool -list -rfc`");
	rc = text_decode(&text, s->f->name, in, s->e);
	if (rc == E_OK && !unwrap(inner, text_trim(buf_span(&text)))) {
		rc = buf_check(inner, s->e);
		wipe(inner);
		if (rc == E_OK)
			rc = certfile_scan_pem(s, buf_span(&text));
	}
	/* A few words of prose are valid base64 too. */
	if (rc == E_INVAL && s->decoded &&
	    (text.len == 0 || memmem(text.p, text.len, "-----", 5) == NULL))
		rc = not_understood(s);
	wipe(&text);
	return rc;
}

static enum code scan(struct certfile_scan *s, struct span in)
{
	struct buf outer = {0};
	enum code rc = E_OK;

	if (text_trim(in).len == 0)
		return certfile_fail(s, "it is empty");
	for (unsigned n = 0; rc == E_OK && in.len > 0; n++) {
		struct buf inner = {0};

		s->decoded = n > 0;
		if (n <= BASE64_LAYERS_MAX)
			rc = scan_layer(s, in, &inner);
		wipe(&outer);
		outer = inner;
		in = buf_span(&outer);
	}
	wipe(&outer);
	return rc == E_OK && s->f->n == s->first ? not_understood(s) : rc;
}

enum code certfile_parse(
    struct certfile *f, const char *name, struct span in, struct err *e)
{
	struct certfile_scan s = {.f = f, .first = f->n, .e = e};
	struct span copy;
	enum code rc;

	if (!own_copy(f, span_of(name, strlen(name) + 1), &copy))
		return err_nomem(e);
	f->name = (const char *)copy.p;
	rc = in.len > CERTFILE_LARGE
		 ? certfile_fail(
		       &s, "it is larger than %zu bytes", CERTFILE_LARGE)
		 : scan(&s, in);
	if (rc != E_OK)
		f->n = s.first;
	return rc;
}

enum code certfile_read(
    struct certfile *f, const char *path, size_t max, struct err *e)
{
	struct buf raw = {0};
	enum code rc = fs_read(path, max, &raw, e);

	if (rc == E_OK)
		rc = certfile_parse(f, path, buf_span(&raw), e);
	wipe(&raw);
	return rc;
}

/* ---- Picking ---- */

const struct certfile_item *certfile_next(
    const struct certfile *f, unsigned kinds, const struct certfile_item *prev)
{
	size_t i = prev == NULL ? 0 : (size_t)(prev - f->items) + 1;

	while (i < f->n && (f->items[i].kind & kinds) == 0)
		i++;
	return i < f->n ? &f->items[i] : NULL;
}

size_t certfile_count(const struct certfile *f, unsigned kinds)
{
	size_t n = 0;

	for (size_t i = 0; i < f->n; i++)
		n += (f->items[i].kind & kinds) != 0;
	return n;
}

const char *certfile_place(
    const struct certfile_item *item, char out[CERTFILE_TEXT_MAX])
{
	if (item->line > 0)
		text_fit(
		    out, CERTFILE_TEXT_MAX, "%s:%u", item->name, item->line);
	else
		text_fit(out, CERTFILE_TEXT_MAX, "%s, item %u", item->name,
		    item->number);
	return out;
}

/* "1 certificate, 2 CRLs and 1 CSR".  All kinds together fit. */
static size_t describe(
    const struct certfile *f, unsigned kinds, char out[CERTFILE_TEXT_MAX])
{
	size_t len = 0, left = certfile_count(f, kinds);

	out[0] = '\0';
	for (size_t i = 0; i < KINDS; i++) {
		size_t n = certfile_count(f, kinds & kinds_table[i].kind);
		const char *joint = n == left ? " and " : ", ";

		if (n == 0)
			continue;
		len += (size_t)snprintf(out + len, CERTFILE_TEXT_MAX - len,
		    "%s%zu %s%s", len == 0 ? "" : joint, n, kinds_table[i].noun,
		    n == 1 ? "" : "s");
		left -= n;
	}
	return len;
}

bool certfile_unused(
    const struct certfile *f, unsigned used, char out[CERTFILE_TEXT_MAX])
{
	const struct certfile_item *first = certfile_next(f, ~used, NULL);
	char place[CERTFILE_TEXT_MAX];
	size_t len = describe(f, ~used, out);

	if (first == NULL)
		return false;
	return snprintf(out + len, CERTFILE_TEXT_MAX - len, " (%s%s)",
		   certfile_next(f, ~used, first) == NULL ? "" : "first at ",
		   certfile_place(first, place)) > 0;
}

enum code certfile_need(
    const struct certfile *f, enum certfile_kind kind, struct err *e)
{
	const struct certfile_item *locked =
	    certfile_next(f, CERTFILE_ENCRYPTED_KEY, NULL);
	char text[CERTFILE_TEXT_MAX];

	if (certfile_next(f, kind, NULL) != NULL)
		return E_OK;
	if (f->n == 0)
		return err_set(
		    e, E_INVAL, "no %s was given", row_of(kind)->noun);
	if (kind == CERTFILE_KEY && locked != NULL)
		return err_set(e, E_INVAL,
		    "%s: the private key is encrypted; decrypt it with "
		    "`openssl pkey -in FILE`",
		    certfile_place(locked, text));
	(void)describe(f, ~0U, text);
	return err_set(e, E_INVAL, "%s: it holds no %s, only %s", f->name,
	    row_of(kind)->noun, text);
}

enum code certfile_one(const struct certfile *f, enum certfile_kind kind,
    struct span *der, struct err *e)
{
	const struct certfile_item *first = certfile_next(f, kind, NULL);
	char place[CERTFILE_TEXT_MAX];

	if (first == NULL)
		return certfile_need(f, kind, e);
	for (const struct certfile_item *other = first; other != NULL;
	     other = certfile_next(f, kind, other))
		if (!span_eq(other->der, first->der))
			return err_set(e, E_INVAL,
			    "%s: this is a second %s; give exactly one",
			    certfile_place(other, place), row_of(kind)->noun);
	*der = first->der;
	return E_OK;
}

static bool is_ca(const struct certfile_item *item)
{
	struct foreign_cert c;

	return foreign_cert_read(item->der, &c) && c.ca;
}

static bool issued_another(
    const struct certfile *f, const struct certfile_item *item)
{
	const struct certfile_item *other = NULL;

	while ((other = certfile_next(f, CERTFILE_CERT, other)) != NULL)
		if (!span_eq(other->der, item->der) &&
		    pki_names_issuer(other->der, item->der))
			return true;
	return false;
}

enum code certfile_leaf(
    const struct certfile *f, struct span *der, struct err *e)
{
	const struct certfile_item *it = NULL, *leaf = NULL;
	char place[CERTFILE_TEXT_MAX];
	bool all_cas = true;

	if (f->n > CHAIN_ITEMS_MAX)
		return err_set(e, E_INVAL,
		    "%s: it has more than %d items; give one certificate",
		    f->name, CHAIN_ITEMS_MAX);
	while ((it = certfile_next(f, CERTFILE_CERT, it)) != NULL)
		all_cas = all_cas && is_ca(it);
	while ((it = certfile_next(f, CERTFILE_CERT, it)) != NULL) {
		if ((!all_cas && is_ca(it)) || issued_another(f, it))
			continue;
		if (leaf != NULL && !span_eq(leaf->der, it->der))
			return err_set(e, E_INVAL,
			    "%s: this is a second end-entity certificate; give "
			    "exactly one",
			    certfile_place(it, place));
		leaf = it;
	}
	if (leaf == NULL)
		return certfile_one(f, CERTFILE_CERT, der, e);
	*der = leaf->der;
	return E_OK;
}

enum code certfile_request_csr(struct buf *der, struct span body, struct err *e)
{
	struct certfile f = {0};
	struct span csr = SPAN_EMPTY;
	enum code rc = certfile_parse(&f, "input", body, e);

	if (rc == E_OK && certfile_count(&f, CERTFILE_KEY) > 0)
		rc = err_set(e, E_INVAL,
		    "the request contains a private key, which has now left "
		    "its machine; create a new key, and send only the CSR");
	if (rc == E_OK)
		rc = certfile_one(&f, CERTFILE_CSR, &csr, e);
	if (rc == E_OK && !buf_add_span(der, csr))
		rc = err_nomem(e);
	certfile_free(&f);
	return rc;
}

enum code certfile_key(const struct certfile *f, EVP_PKEY **out, struct err *e)
{
	char place[CERTFILE_TEXT_MAX];
	struct span der = SPAN_EMPTY;
	enum code rc = certfile_one(f, CERTFILE_KEY, &der, e);

	*out = NULL;
	if (rc != E_OK)
		return rc;
	*out = d2i_AutoPrivateKey(NULL, &der.p, (long)der.len);
	if (*out == NULL)
		rc = err_set(e, E_INVAL,
		    "%s: the private key is damaged, or OpenSSL does not "
		    "support its algorithm",
		    certfile_place(
			certfile_next(f, CERTFILE_KEY, NULL), place));
	return openssl_done(rc);
}

enum code certfile_pem(
    struct buf *out, const struct certfile *f, unsigned kinds, struct err *e)
{
	enum code rc = E_OK;

	for (size_t i = 0; i < f->n && rc == E_OK; i++) {
		const char *label = row_of(f->items[i].kind)->label;

		if (label != NULL && (f->items[i].kind & kinds) != 0)
			rc = pki_pem_add(out, label, f->items[i].der, e);
	}
	return rc;
}
