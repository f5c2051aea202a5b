/* Made-up cryptography. */
#include "ca/internal.h"
#include "world.h"

struct span fake_key(struct world *w, const char *name)
{
	static const uint8_t p256[] = {0x30, 0x59, 0x30, 0x13, 0x06, 0x07, 0x2a,
	    0x86, 0x48, 0xce, 0x3d, 0x02, 0x01, 0x06, 0x08, 0x2a, 0x86, 0x48,
	    0xce, 0x3d, 0x03, 0x01, 0x07, 0x03, 0x42, 0x00, 0x04};
	uint8_t *p = world_get(w, CA_P256_SPKI_LEN), hash[SHA256_LEN];

	for (size_t at = 0; at < CA_P256_SPKI_LEN; at += SHA256_LEN) {
		struct span in = world_text(w, "key %s %zu", name, at);
		size_t left = CA_P256_SPKI_LEN - at;

		sha256_of(hash, in);
		memcpy(p + at, hash, left < SHA256_LEN ? left : SHA256_LEN);
	}
	if (!w->raw_keys)
		memcpy(p, p256, sizeof(p256));
	return span_of(p, CA_P256_SPKI_LEN);
}

static void signature(
    uint8_t out[SHA256_LEN], struct span spki, struct span msg)
{
	struct sha256 h;

	sha256_init(&h);
	sha256_add(&h, spki.p, spki.len);
	sha256_add(&h, msg.p, msg.len);
	sha256_end(&h, out);
}

struct span fake_sign(struct world *w, const char *name, struct span msg)
{
	uint8_t *p = world_get(w, SHA256_LEN);

	signature(p, fake_key(w, name), msg);
	return span_of(p, SHA256_LEN);
}

static bool fake_verify(
    void *ctx, struct span spki, struct span msg, struct span sig)
{
	uint8_t want[SHA256_LEN];

	(void)ctx;
	signature(want, spki, msg);
	return span_eq(sig, span_of(want, sizeof(want)));
}

void fake_key_id(uint8_t out[CA_KEY_ID_LEN], struct span spki)
{
	uint8_t hash[SHA256_LEN];

	sha256_of(hash, spki);
	memcpy(out, hash, CA_KEY_ID_LEN);
}

#define CERT_BODY (1 + CA_P256_SPKI_LEN)
#define CERT_LEN (CERT_BODY + SHA256_LEN)

static struct span cert_make(
    struct world *w, char kind, const char *signer, const char *name)
{
	uint8_t *p = world_get(w, CERT_LEN);

	p[0] = (uint8_t)kind;
	memcpy(p + 1, fake_key(w, name).p, CA_P256_SPKI_LEN);
	signature(p + CERT_BODY, fake_key(w, signer), span_of(p, CERT_BODY));
	return span_of(p, CERT_LEN);
}

struct span fake_root(struct world *w, const char *name)
{
	return cert_make(w, 'R', name, name);
}

struct span fake_issuer(struct world *w, const char *root, const char *name)
{
	return cert_make(w, 'I', root, name);
}

static bool no(struct err *why, const char *text)
{
	(void)err_set(why, E_INVAL, "%s", text);
	return false;
}

static bool facts(struct span cert, char kind, struct span signer,
    struct ca_cert_facts *out, struct err *e)
{
	if (cert.len != CERT_LEN || cert.p[0] != (uint8_t)kind)
		return no(e, "not such a certificate");
	out->spki = span_of(cert.p + 1, CA_P256_SPKI_LEN);
	if (!fake_verify(NULL, signer.len != 0 ? signer : out->spki,
		span_of(cert.p, CERT_BODY),
		span_of(cert.p + CERT_BODY, SHA256_LEN)))
		return no(e, "not signed by the root");
	fake_key_id(out->key_id, out->spki);
	out->not_before_s = T0 / 1000 - 86400;
	out->not_after_s = T0 / 1000 + 365 * 86400;
	return true;
}

static bool fake_root_facts(
    void *ctx, struct span cert, struct ca_cert_facts *out, struct err *e)
{
	(void)ctx;
	return facts(cert, 'R', SPAN_EMPTY, out, e);
}

static bool fake_issuer_facts(void *ctx, struct span cert, struct span root,
    struct ca_cert_facts *out, struct err *e)
{
	(void)ctx;
	if (root.len != CERT_LEN)
		return no(e, "no root");
	return facts(cert, 'I', span_of(root.p + 1, CA_P256_SPKI_LEN), out, e);
}

/* 'C', u64 number, the certificates listed, SHA-256 as fake_verify has it. */
static bool fake_root_crl_read(void *ctx, struct span crl, struct span root,
    struct span lists, uint64_t *number, struct err *e)
{
	size_t body = crl.len - SHA256_LEN, at = 1 + 8;
	bool found = lists.len == 0;

	if (crl.len < 1 + 8 + SHA256_LEN || crl.p[0] != 'C' ||
	    root.len != CERT_LEN)
		return no(e, "not a root CRL");
	for (; at + CERT_LEN <= body; at += CERT_LEN)
		found = found || span_eq(lists, span_of(crl.p + at, CERT_LEN));
	if (!found)
		return no(e, "it does not list the certificate");
	*number = get_u64be(crl.p + 1);
	return fake_verify(ctx, span_of(root.p + 1, CA_P256_SPKI_LEN),
		   span_of(crl.p, body), span_of(crl.p + body, SHA256_LEN)) ||
	       no(e, "bad signature");
}

static bool fake_anchor(void *ctx, struct span cert, struct err *e)
{
	(void)ctx;
	return (cert.len > 0 && cert.p[0] == 'R') ||
	       no(e, "not a CA certificate");
}

/* The rows as they are. */
static bool fake_crl_tbs(void *ctx, struct buf *out, struct span issuer,
    uint64_t number, uint64_t this_s, uint64_t next_s,
    const struct ca_revoked *rows, size_t n, struct err *e)
{
	(void)ctx;
	buf_add_span(out, issuer);
	buf_add_u64be(out, number);
	buf_add_u64be(out, this_s);
	buf_add_u64be(out, next_s);
	for (size_t i = 0; i < n; i++) {
		buf_add(out, rows[i].serial, CA_SERIAL_LEN);
		buf_add_u64be(out, rows[i].revoked_s);
		buf_add_u8(out, (uint8_t)rows[i].reason);
	}
	(void)e;
	return !out->failed;
}

#define CRL_HEAD (CERT_LEN + 3 * 8)
#define CRL_ROW (CA_SERIAL_LEN + 8 + 1)

static enum code fake_crl_rows(
    struct span tbs, struct ca_revoked **rows, size_t *n, struct err *e)
{
	*n = (tbs.len - CRL_HEAD) / CRL_ROW;
	if ((*rows = calloc(*n + 1, sizeof(**rows))) == NULL)
		return err_nomem(e);
	for (size_t i = 0; i < *n; i++) {
		const uint8_t *p = tbs.p + CRL_HEAD + i * CRL_ROW;

		memcpy((*rows)[i].serial, p, CA_SERIAL_LEN);
		(*rows)[i].revoked_s = get_u64be(p + CA_SERIAL_LEN);
		(*rows)[i].reason = p[CRL_ROW - 1];
	}
	return E_OK;
}

/* What fake_crl_tbs makes, and its signature. */
static bool fake_issuer_crl(struct span crl, struct span issuer,
    struct ca_crl *out, struct span *tbs, struct err *e)
{
	if (crl.len < CRL_HEAD + SHA256_LEN)
		return no(e, "no CRL");
	*tbs = span_of(crl.p, crl.len - SHA256_LEN);
	out->signature = span_of(crl.p + tbs->len, SHA256_LEN);
	out->number = get_u64be(crl.p + CERT_LEN);
	out->this_s = get_u64be(crl.p + CERT_LEN + 8);
	out->next_s = get_u64be(crl.p + CERT_LEN + 16);
	out->entries = (tbs->len - CRL_HEAD) / CRL_ROW;
	return fake_verify(NULL, span_of(issuer.p + 1, CA_P256_SPKI_LEN), *tbs,
		   out->signature) ||
	       no(e, "bad signature");
}

/* Trust entries that were applied, by their bytes: a replay decodes them. */
#define ENTRIES 4096
static struct {
	const struct world *of; /* NULL: it is closed */
	struct span raw;
	const struct ca_entry *entry;
} entries[ENTRIES];
static size_t entries_n;

void fake_remember(
    const struct world *w, struct span raw, const struct ca_entry *en)
{
	if (en == NULL ||
	    (en->kind != CA_GENESIS && en->kind != CA_ADMIN &&
		en->kind != CA_SET_MEMBER &&
		(en->kind != CA_ISSUE ||
		    (en->u.issue.door == 0 && en->format == CA_LEVEL_1_0))))
		return;
	entries[entries_n % ENTRIES].of = w;
	entries[entries_n % ENTRIES].raw = raw;
	entries[entries_n++ % ENTRIES].entry = en;
}

void fake_forget(const struct world *w)
{
	for (size_t i = 0; i < ENTRIES; i++)
		if (entries[i].of == w)
			entries[i].of = NULL;
}

static enum code fake_decode(struct span raw, struct ca_entry *out,
    struct wire_memory **mem, struct err *e)
{
	size_t last = entries_n < ENTRIES ? 0 : entries_n - ENTRIES;

	*mem = NULL;
	for (size_t i = entries_n; i > last; i--)
		if (entries[(i - 1) % ENTRIES].of != NULL &&
		    span_eq(entries[(i - 1) % ENTRIES].raw, raw)) {
			*out = *entries[(i - 1) % ENTRIES].entry;
			return E_OK;
		}
	return err_set(e, E_INVAL, "not an entry");
}

static void fake_release(struct wire_memory *mem)
{
	assert_null(mem);
}

static bool fake_leaf(void *ctx, struct span raw, const struct ca_issue *i,
    const struct ca_issuer *issuer, struct buf *work)
{
	(void)ctx;
	(void)raw;
	(void)work;
	assert_memory_equal(issuer->key_id, i->issuer, CA_KEY_ID_LEN);
	return !span_eq_str(i->signature, "forged");
}

struct ca_crypto fake_crypto(void)
{
	return (struct ca_crypto){
	    .verify = fake_verify,
	    .verify_issuer = fake_verify,
	    .root = fake_root_facts,
	    .issuer = fake_issuer_facts,
	    .root_crl = fake_root_crl_read,
	    .anchor = fake_anchor,
	    .crl_tbs = fake_crl_tbs,
	    .crl_rows = fake_crl_rows,
	    .issuer_crl = fake_issuer_crl,
	    .leaf = fake_leaf,
	    .verify_log = fake_verify_log,
	    .decode = fake_decode,
	    .release = fake_release,
	};
}

struct span fake_root_crl(struct world *w, uint64_t number, unsigned n)
{
	size_t body = 1 + 8 + n * CERT_LEN;
	uint8_t *p = world_get(w, body + SHA256_LEN);

	p[0] = 'C';
	put_u64be(p + 1, number);
	for (unsigned i = 0; i < n; i++)
		memcpy(p + 1 + 8 + i * CERT_LEN,
		    fake_issuer(w, "root", issuer_name(w, i + 1)).p, CERT_LEN);
	signature(p + body, fake_key(w, "root"), span_of(p, body));
	return span_of(p, body + SHA256_LEN);
}
