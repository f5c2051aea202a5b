/* make.c -- the certificates that are made once: root, issuers, operators. */
#include "pki/internal.h"

#include <string.h>

#include "ca/model/names.h"
#include "pki/issuer_exts.h"
#include "pki/issuer_name.h"
#include "pki/root.h"

#define LONG_LIFE_S (3652 * 86400ULL) /* ten years */

/* What the three differ in. */
struct plan {
	EVP_PKEY *signer;
	struct cert_head head; /* without a serial: it gets a new one */
	bool ca;
	unsigned pathlen;
	struct span key_id, authority; /* its own, and the signer's */
	struct span more;              /* further extensions, in DER */
};

static uint64_t backdated(uint64_t now_s)
{
	return now_s > CA_BACKDATE_S ? now_s - CA_BACKDATE_S : 0;
}

static void put_exts(struct buf *tbs, const struct plan *p)
{
	struct exts x = exts_begin(tbs);

	if (p->ca) {
		ext_ca_constraints(tbs, p->pathlen);
		ext_key_usage(tbs, KU_KEY_CERT_SIGN | KU_CRL_SIGN);
	} else {
		ext_leaf_constraints(tbs);
		ext_key_usage(tbs, KU_DIGITAL_SIGNATURE);
		ext_key_purposes(tbs, CA_USAGE_CLIENT);
	}
	ext_any_subject_key_id(tbs, p->key_id);
	ext_authority_key_id(tbs, p->authority);
	buf_add_span(tbs, p->more);
	exts_end(tbs, x, 3);
}

static enum code make(struct buf *der, const struct plan *p, struct err *e)
{
	uint8_t serial[CA_SERIAL_LEN];
	struct cert_head h = p->head;
	struct buf tbs;
	enum code rc = cert_times_check(h.not_before_s, h.not_after_s, e);

	if (rc != E_OK)
		return rc;
	serial_make(serial);
	if (h.serial.len == 0)
		h.serial = span_of(serial, sizeof(serial));
	h.by = pki_key_kind(p->signer);
	buf_init(&tbs);
	put_cert_head(&tbs, &h);
	put_exts(&tbs, p);
	der_end(&tbs, 0, DER_SEQUENCE);
	rc = cert_sign(der, &tbs, p->signer, h.by, e);
	buf_free(&tbs);
	return rc;
}

/* Signed with the key that it is for.  Without a subject, it is the root of td,
 * or without td that operator's. */
static enum code make_own(struct buf *der, EVP_PKEY *key,
    const struct pki_root_plan *as, struct span td, struct span operator_name,
    struct err *e)
{
	uint8_t key_id[CA_KEY_ID_LEN] = {0};
	struct plan p = {
	    .signer = key,
	    .head = {.not_before_s = backdated(as->now_s),
		.not_after_s = as->not_after_s != 0 ? as->not_after_s
						    : as->now_s + LONG_LIFE_S},
	    .ca = operator_name.len == 0,
	    .pathlen = 2, /* it may vouch for the next root */
	    .key_id = as->key_id.len > 0 ? as->key_id
					 : span_of(key_id, sizeof(key_id)),
	};
	struct buf name, spki;
	enum code rc;

	buf_init(&name);
	buf_init(&spki);
	rc = pki_key_spki(&spki, key, e);
	if (rc == E_OK)
		rc = pki_key_id(buf_span(&spki), key_id, e);
	if (rc != E_OK)
		goto out;
	if (as->subject.len > 0) {
		buf_add_span(&name, as->subject);
	} else if (p.ca) {
		put_ca_name(&name, td, td, " root", key_id);
	} else {
		put_rdn(&name, OID_COMMON_NAME, DER_UTF8_STRING, operator_name);
		der_end(&name, 0, DER_SEQUENCE);
	}
	p.authority = p.key_id;
	p.head.issuer = p.head.subject = buf_span(&name);
	p.head.spki = buf_span(&spki);
	rc = buf_check(&name, e);
	if (rc == E_OK)
		rc = make(der, &p, e);
out:
	buf_free(&name);
	buf_free(&spki);
	return rc;
}

enum code pki_root_make(struct buf *der, EVP_PKEY *key, struct span td,
    uint64_t now_s, struct err *e)
{
	const struct pki_root_plan as = {.now_s = now_s};
	enum code rc = name_check_domain(td, e);

	return rc == E_OK ? make_own(der, key, &as, td, SPAN_EMPTY, e) : rc;
}

enum code pki_root_make_as(struct buf *der, EVP_PKEY *key,
    const struct pki_root_plan *p, struct err *e)
{
	if (p->subject.len == 0)
		return err_set(e, E_INVAL, "a root needs a subject");
	return make_own(der, key, p, SPAN_EMPTY, SPAN_EMPTY, e);
}

enum code pki_operator_cert(struct buf *der, EVP_PKEY *key, struct span name,
    uint64_t now_s, struct err *e)
{
	const struct pki_root_plan as = {.now_s = now_s};
	enum code rc = cert_text_check(name, "operator's name", e);

	return rc == E_OK ? make_own(der, key, &as, SPAN_EMPTY, name, e) : rc;
}

/* ---- Issuers ---- */

/* Reads the root, and checks that the plan can sign under it. */
static enum code plan_check(
    const struct issuer_plan *p, struct ca_cert *root, struct err *e)
{
	struct buf own = {0};
	enum code rc = ca_cert_read(p->root_cert, root, e);

	if (rc != E_OK)
		return err_wrap(e, rc, "the root certificate");
	rc = pki_key_spki(&own, p->root_key, e);
	if (rc == E_OK && !span_eq(buf_span(&own), root->spki))
		rc = err_set(e, E_INVAL,
		    "the root key is not that of the root certificate");
	buf_free(&own);
	return rc;
}

/* c: the subject's side of the certificate.  more: its name constraints. */
static enum code sign_issuer(struct buf *der, struct plan c, struct buf *more,
    const struct issuer_plan *p, const struct ca_cert *root, struct err *e)
{
	enum code rc = issuer_exts_put(more, p, root->key_id, c.key_id.p, e);

	c.signer = p->root_key;
	c.ca = true;
	c.head.issuer = root->subject;
	c.authority = ca_cert_authority(root);
	c.more = buf_span(more);
	return rc == E_OK ? make(der, &c, e) : rc;
}

static enum code subject_check(
    const struct issuer_plan *p, struct span spki, struct err *e)
{
	enum code rc = name_check_domain(p->trust_domain, e);

	if (rc == E_OK)
		rc = cert_text_check(p->cluster, "cluster name", e);
	if (rc == E_OK && ca_key_kind(spki) == 0)
		rc = err_set(
		    e, E_INVAL, "the issuer's key type is not supported");
	return rc;
}

enum code issuer_cert_make(struct buf *der, const struct issuer_plan *p,
    struct span spki, uint64_t from_s, uint64_t life_s, struct err *e)
{
	uint8_t key_id[CA_KEY_ID_LEN];
	struct plan c = {.head = {.not_before_s = backdated(from_s),
			     .not_after_s = from_s + life_s,
			     .spki = spki},
	    .pathlen = (p->flags & PKI_DELEGATES) != 0 ? 1 : 0,
	    .key_id = span_of(key_id, sizeof(key_id))};
	struct buf name = {0}, more = {0};
	struct ca_cert root;
	enum code rc;

	if ((rc = plan_check(p, &root, e)) != E_OK ||
	    (rc = subject_check(p, spki, e)) != E_OK ||
	    (rc = pki_key_id(spki, key_id, e)) != E_OK)
		return rc;
	if (root.not_after_s <= from_s)
		return err_set(e, E_INVAL, "the root certificate has expired");
	if (c.head.not_after_s > root.not_after_s)
		c.head.not_after_s = root.not_after_s;
	rc = issuer_name_make(&name, p, key_id, e);
	c.head.subject = buf_span(&name);
	issuer_constraints_put(&more, p);
	if (rc == E_OK)
		rc = sign_issuer(der, c, &more, p, &root, e);
	buf_free(&name);
	buf_free(&more);
	return rc;
}

static void keep_constraints(struct buf *more, const struct ca_cert *of)
{
	struct ext x;

	if (of->name_constraints.len == 0)
		return;
	x = ext_begin(more, OID_NAME_CONSTRAINTS, true);
	buf_add_span(more, of->name_constraints);
	ext_end(more, x);
}

enum code issuer_cert_again(struct buf *der, const struct issuer_plan *p,
    struct span issuer_cert, struct err *e)
{
	uint8_t serial[CA_SERIAL_LEN];
	struct ca_cert root, was;
	struct buf more = {0};
	enum code rc;

	if ((rc = plan_check(p, &root, e)) != E_OK ||
	    (rc = ca_cert_read(issuer_cert, &was, e)) != E_OK ||
	    (rc = pki_cert_serial(issuer_cert, serial, e)) != E_OK)
		return rc;
	if (!issuer_name_permitted(was.subject, p))
		return err_set(e, E_DENIED,
		    "the directoryName constraints of the corporate chain do "
		    "not permit the subject of issuer %.*s; replace it, then "
		    "run this again",
		    SPAN_ARG(p->cluster));
	keep_constraints(&more, &was);
	rc = sign_issuer(der,
	    (struct plan){.head = {.serial = span_of(serial, sizeof(serial)),
			      .subject = was.subject,
			      .not_before_s = was.not_before_s,
			      .not_after_s = was.not_after_s,
			      .spki = was.spki},
		.pathlen = was.pathlen,
		.key_id = was.subject_key_id},
	    &more, p, &root, e);
	buf_free(&more);
	return rc;
}

/* What put_exts() writes after the four that every CA has. */
static struct span further_exts(const struct ca_cert *c)
{
	struct span rest = c->extensions;
	struct ext_read x;

	for (int i = 0; i < 4; i++)
		(void)ext_take(&rest, &x);
	return rest;
}

static const char *difference(const struct issuer_plan *p,
    const struct ca_cert *c, struct span more, unsigned facts)
{
	if (!issuer_name_permitted(c->subject, p))
		return "the corporate chain does not permit its subject";
	if ((facts & ISSUER_END) != 0 && p->end_s != 0 &&
	    c->not_after_s > p->end_s)
		return "it outlives the corporate chain";
	if ((facts & ISSUER_LIMITS) != 0 &&
	    c->pathlen != ((p->flags & PKI_DELEGATES) != 0))
		return "the profiles need another path length";
	return span_eq(further_exts(c), more)
		   ? NULL
		   : "it would now get other extensions or name constraints";
}

enum code issuer_cert_check(const struct issuer_plan *p,
    struct span issuer_cert, unsigned facts, struct err *e)
{
	struct ca_cert root, c;
	struct buf more = {0};
	const char *why;
	enum code rc;

	if ((rc = ca_cert_read(p->root_cert, &root, e)) != E_OK ||
	    (rc = ca_cert_read(issuer_cert, &c, e)) != E_OK)
		return rc;
	if ((facts & ISSUER_LIMITS) != 0)
		issuer_constraints_put(&more, p);
	else
		keep_constraints(&more, &c);
	rc = issuer_exts_put(&more, p, root.key_id, c.subject_key_id.p, e);
	if (rc == E_OK &&
	    (why = difference(p, &c, buf_span(&more), facts)) != NULL)
		rc = err_set(e, E_CONFLICT,
		    "the certificate for issuer %.*s is out of date, because "
		    "%s: run the original command again",
		    SPAN_ARG(p->cluster), why);
	buf_free(&more);
	return rc;
}

enum code pki_issuer_make(struct buf *der, EVP_PKEY *root_key,
    struct span root_cert, struct span spki, struct span td,
    struct span cluster, uint64_t now_s, uint64_t life_s, unsigned flags,
    struct err *e)
{
	const struct issuer_plan p = {.root_key = root_key,
	    .root_cert = root_cert,
	    .trust_domain = td,
	    .cluster = cluster,
	    .flags = flags};

	return issuer_cert_make(der, &p, spki, now_s, life_s, e);
}
