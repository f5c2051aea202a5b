/* certfile_text.c -- Finds the PEM blocks of a text (RFC 7468), however it was
 * pasted, and checks that the text between them hides no other. */
#include "pki/certfile_scan.h"

#include <string.h>

#include "base/text.h"
#include "pki/pem_blocks.h"
#include "pki/pki.h"

#define BEGIN "-----BEGIN "
#define END "-----END "
#define DASHES "-----"
#define LABEL_MAX 64
/* A word of base64 this long is data, not prose. */
#define DATA_WORD 60

/* ---- base64 ---- */

static bool is_base64(uint8_t c)
{
	return (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') ||
	       (c >= '0' && c <= '9') || c == '+' || c == '/';
}

/* The length of the white space at the start of `s`, or 0.  That includes a
 * no-break space from a web page, and the escapes of a JSON string. */
static size_t space_at(struct span s)
{
	if (s.p[0] == ' ' || (s.p[0] >= '\t' && s.p[0] <= '\r'))
		return 1;
	if (span_skip(&s, "\\n") || span_skip(&s, "\\r") ||
	    span_skip(&s, "\xc2\xa0"))
		return 2;
	return span_skip(&s, "\\/") ? 1 : 0;
}

/* Decodes and empties `digits`, whose padding is optional. */
static bool flush(struct buf *out, struct buf *digits)
{
	bool ok;

	while (digits->len % 4 != 0 && buf_add_u8(digits, '='))
		continue;
	ok = base64_decode(out, buf_span(digits), BASE64_STD, NULL) == E_OK;
	OPENSSL_cleanse(digits->p, digits->len);
	buf_clear(digits);
	return ok;
}

bool certfile_base64(struct buf *out, struct span text, size_t *bad)
{
	struct buf digits = {0};
	bool ok = buf_reserve(&digits, text.len + 4);
	size_t at = 0;

	while (ok && at < text.len) {
		size_t n = 1;

		if (is_base64(text.p[at]))
			digits.p[digits.len++] = text.p[at];
		else if (text.p[at] == '=') /* another value may follow */
			ok = flush(out, &digits);
		else
			n = space_at(span_of(text.p + at, text.len - at));
		ok = ok && n > 0;
		at += ok ? n : 0;
	}
	*bad = at;
	out->failed |= digits.failed;
	ok = ok && flush(out, &digits);
	pki_wipe(&digits);
	return ok;
}

/* ---- Blocks ---- */

struct cursor {
	struct certfile_scan *s;
	struct span in; /* what is left */
	uint32_t line;
	struct buf *der;              /* has room for all blocks */
	const struct pem_blocks *raw; /* takes the blocks instead; or NULL */
};

static uint32_t lines_in(struct span s)
{
	struct span line;
	uint32_t n = 0;

	while (span_line(&s, &line))
		n++;
	return n;
}

static void advance(struct cursor *c, size_t n)
{
	c->line += lines_in(span_of(c->in.p, n));
	c->in = span_of(c->in.p + n, c->in.len - n);
}

/* The offset of `word`, or s.len.  Under AddressSanitizer memmem checks all of
 * s for each call, which would make reading a file quadratic. */
static size_t find(struct span s, const char *word)
{
	size_t len = strlen(word);

	for (size_t at = 0; at + len <= s.len; at++) {
		const uint8_t *p = memchr(s.p + at, word[0], s.len - at);

		if (p == NULL || (at = (size_t)(p - s.p)) + len > s.len)
			break;
		if (memcmp(p, word, len) == 0)
			return at;
	}
	return s.len;
}

static bool has(struct span s, const char *word)
{
	return find(s, word) < s.len;
}

/* Takes the label and the dashes after it.  The label is safe to print. */
static bool take_label(struct span *in, struct span *label)
{
	size_t n = 0;

	while (n < in->len && n < LABEL_MAX && in->p[n] >= ' ' &&
	       in->p[n] <= '~' && in->p[n] != '-')
		n++;
	*label = span_of(in->p, n);
	*in = span_of(in->p + n, in->len - n);
	return n > 0 && span_skip(in, DASHES);
}

/* Whether a block with this label must hold one of our kinds. */
static bool is_known(struct span label)
{
	static const char *const labels[] = {"CERTIFICATE", "X509 CERTIFICATE",
	    "X.509 CERTIFICATE", "TRUSTED CERTIFICATE", "CERTIFICATE CHAIN",
	    "X509 CRL", "CRL", "CERTIFICATE REQUEST", "NEW CERTIFICATE REQUEST",
	    "PKCS7", "PKCS #7 SIGNED DATA", "CMS", "PRIVATE KEY",
	    "RSA PRIVATE KEY", "EC PRIVATE KEY", "ENCRYPTED PRIVATE KEY",
	    "PUBLIC KEY"};

	for (size_t i = 0; i < sizeof(labels) / sizeof(labels[0]); i++)
		if (text_is(label, labels[i]))
			return true;
	return false;
}

static enum code take_body(
    struct cursor *c, struct span label, struct span body)
{
	size_t start = c->der->len, bad;
	struct span der, rest = label;
	bool decoded;

	if (c->raw != NULL && !span_skip(&rest, c->raw->prefix))
		return E_OK;
	/* `openssl ecparam -genkey` repeats the key's curve before the key. */
	if (span_eq_str(label, "EC PARAMETERS"))
		return E_OK;
	if (has(label, "PRIVATE KEY") && has(body, "Proc-Type: 4,ENCRYPTED"))
		return certfile_add(c->s, CERTFILE_ENCRYPTED_KEY, SPAN_EMPTY);
	decoded = certfile_base64(c->der, body, &bad);
	if (c->der->failed)
		return err_nomem(c->s->e);
	der = span_of(c->der->p + start, c->der->len - start);
	if (c->raw == NULL && !is_known(label) &&
	    !(decoded && certfile_is_der(der) && has(label, "CERTIFICATE")))
		return certfile_add(c->s, CERTFILE_OTHER, SPAN_EMPTY);
	if (!decoded) {
		c->s->line += lines_in(span_of(body.p, bad));
		return certfile_fail(c->s,
		    "the %.*s block is not valid base64; copy or export it "
		    "again",
		    SPAN_ARG(label));
	}
	if (der.len == 0)
		return certfile_fail(
		    c->s, "the %.*s block is empty", SPAN_ARG(label));
	if (c->raw != NULL)
		return c->raw->take(c->raw->arg, label, der, c->s->e);
	return text_is(label, "TRUSTED CERTIFICATE")
		   ? certfile_scan_trusted(c->s, der)
		   : certfile_scan_der(c->s, der);
}

/* `rest` follows BEGIN. */
static enum code take_block(struct cursor *c, struct span rest)
{
	struct span label, body, end_label;

	if (!take_label(&rest, &label))
		return certfile_fail(c->s,
		    "the BEGIN line is damaged; it must look like "
		    "-----BEGIN %s-----",
		    c->raw != NULL ? "LABEL" : "CERTIFICATE");
	body = span_of(rest.p, find(rest, DASHES));
	rest = span_of(rest.p + body.len, rest.len - body.len);
	if (!span_skip(&rest, END) || !take_label(&rest, &end_label) ||
	    !span_eq(label, end_label))
		return certfile_fail(c->s,
		    "the block that begins here has no line -----END "
		    "%.*s-----; "
		    "it may be truncated",
		    SPAN_ARG(label));
	advance(c, c->in.len - rest.len);
	return take_body(c, label, body);
}

/* ---- Text between blocks ---- */

static enum code skip_word(struct cursor *c)
{
	struct span word = span_of(c->in.p, 0);

	while (word.len < c->in.len && is_base64(word.p[word.len]))
		word.len++;
	c->in = span_of(c->in.p + word.len, c->in.len - word.len);
	if (word.len < DATA_WORD || c->raw != NULL)
		return E_OK;
	if (span_skip(&word, "LS0tLS1CRUdJTi")) /* "-----BEGIN" */
		return certfile_fail(c->s,
		    "base64-encoded PEM is mixed with other text; from a "
		    "Secret, give only the value of one key");
	if (span_skip(&word, "MI")) /* a SEQUENCE of 128 bytes or more */
		return certfile_fail(c->s,
		    "base64 data is outside a PEM block; its BEGIN line is "
		    "missing or damaged");
	return E_OK;
}

/* A block that is commented out stays out. */
static void skip_comment(struct cursor *c)
{
	size_t at = 0;

	while (at < c->in.len && (c->in.p[at] == ' ' || c->in.p[at] == '\t'))
		at++;
	if (at < c->in.len && c->in.p[at] == '#')
		advance(c, find(c->in, "\n"));
}

static enum code step(struct cursor *c)
{
	struct span rest = c->in;
	uint8_t first = rest.p[0];

	c->s->line = c->line;
	if (is_base64(first))
		return skip_word(c);
	if (first == '-' && span_skip(&rest, BEGIN))
		return take_block(c, rest);
	if (first == '-' && span_skip(&rest, END))
		return certfile_fail(c->s,
		    "this END line has no BEGIN line; the block may be "
		    "truncated");
	if (first < '\a')
		return certfile_fail(c->s,
		    "the file has binary data where text is expected; convert "
		    "DER to PEM before joining it with PEM");
	advance(c, 1);
	if (first == '\n')
		skip_comment(c);
	return E_OK;
}

static enum code scan(
    struct certfile_scan *s, struct span text, const struct pem_blocks *raw)
{
	struct cursor c = {s, text, 1, certfile_own(s->f, text.len), raw};
	enum code rc = E_OK;

	if (c.der == NULL)
		return err_nomem(s->e);
	skip_comment(&c);
	while (rc == E_OK && c.in.len > 0)
		rc = step(&c);
	s->line = 0;
	return rc;
}

enum code certfile_scan_pem(struct certfile_scan *s, struct span text)
{
	return scan(s, text, NULL);
}

enum code pem_blocks_read(
    const struct pem_blocks *b, struct span text, struct err *e)
{
	struct certfile f = {0};
	enum code rc = scan(&(struct certfile_scan){.f = &f, .e = e}, text, b);

	certfile_free(&f);
	return rc;
}
