/* crl_read.c -- a CRL that somebody else's machine signed, the root's: read by
 * our own reader, strictly and without allocations, so that every node comes to
 * the same answer (RFC 5280 §5.1). */
#include "pki/internal.h"

#include <stdlib.h>
#include <string.h>

#define CRL_MAX (16 * 1024 * 1024)

struct crl {
	struct span tbs, signature, issuer;
	struct span entries; /* content of revokedCertificates */
	uint64_t this_s, next_s, number;
	uint32_t by; /* the kind of key that its algorithm is of */
	bool has_number;
};

/* ---- The parts ---- */

static bool read_number(struct crl *c, struct span value)
{
	struct span n;

	if (c->has_number || !der_take_uint(&value, &n) || value.len != 0)
		return false;
	if (n.p[0] == 0) /* the sign's */
		n = span_of(n.p + 1, n.len - 1);
	if (n.len > 8)
		return false;
	for (size_t i = 0; i < n.len; i++)
		c->number = c->number << 8 | n.p[i];
	c->has_number = true;
	return true;
}

/* Those that are not known must not be critical (§5.2), nor must the number. */
static bool read_extensions(struct crl *c, struct span outer)
{
	struct span list;
	struct ext_read x;

	if (!der_take(&outer, DER_SEQUENCE, &list, NULL) || outer.len != 0)
		return false;
	while (list.len > 0)
		if (!ext_take(&list, &x) || x.critical ||
		    (span_eq(x.oid, der_oid_bytes(OID_CRL_NUMBER)) &&
			!read_number(c, x.value)))
			return false;
	return true;
}

static bool read_tbs(struct crl *c, struct span tbs)
{
	struct span version, algorithm, issuer, exts;

	c->entries = SPAN_EMPTY;
	return der_take_uint(&tbs, &version) &&
	       span_eq(version, span_of("\x01", 1)) &&
	       der_take(&tbs, DER_SEQUENCE, &algorithm, NULL) &&
	       algorithm_kind(algorithm) == c->by &&
	       der_take(&tbs, DER_SEQUENCE, &issuer, &c->issuer) &&
	       der_take_time(&tbs, &c->this_s) &&
	       der_take_time(&tbs, &c->next_s) &&
	       (der_take(&tbs, DER_SEQUENCE, &c->entries, NULL) || true) &&
	       der_take(&tbs, DER_CONSTRUCTED_0, &exts, NULL) && tbs.len == 0 &&
	       read_extensions(c, exts) && c->has_number;
}

static bool read_crl(struct crl *c, struct span crl)
{
	struct signed_parts parts;

	if (crl.len > CRL_MAX || !signed_split(crl, &parts) ||
	    algorithm_kind(parts.algorithm) == 0)
		return false;
	*c = (struct crl){.tbs = parts.whole, .signature = parts.signature};
	c->by = algorithm_kind(parts.algorithm);
	return read_tbs(c, parts.content);
}

/* ---- Entries ---- */

static bool read_reason(struct span exts, struct ca_revoked *row)
{
	struct span ext, oid, value, n;

	while (exts.len > 0) {
		if (!der_take(&exts, DER_SEQUENCE, &ext, NULL) ||
		    !der_take(&ext, DER_OID, &oid, NULL) ||
		    !der_take(&ext, DER_OCTET_STRING, &value, NULL) ||
		    ext.len != 0)
			return false;
		if (!span_eq(oid, der_oid_bytes(OID_CRL_REASON)))
			continue;
		if (!der_take(&value, DER_ENUMERATED, &n, NULL) || n.len != 1 ||
		    !crl_reason_valid(n.p[0]))
			return false;
		row->reason = (enum ca_reason)n.p[0];
	}
	return true;
}

/* One entry off the front; serials of ours have 16 octets. */
static bool take_entry(struct span *list, struct ca_revoked *row)
{
	struct span entry, serial, exts = SPAN_EMPTY;

	*row = (struct ca_revoked){0};
	if (!der_take(list, DER_SEQUENCE, &entry, NULL) ||
	    !der_take_uint(&entry, &serial) || serial.len != CA_SERIAL_LEN ||
	    !der_take_time(&entry, &row->revoked_s))
		return false;
	memcpy(row->serial, serial.p, CA_SERIAL_LEN);
	if (entry.len > 0 && !der_take(&entry, DER_SEQUENCE, &exts, NULL))
		return false;
	return entry.len == 0 && read_reason(exts, row);
}

static enum code check_entries(
    const struct crl *c, struct span listed, size_t *count, struct err *e)
{
	uint8_t serial[CA_SERIAL_LEN] = {0};
	struct span list = c->entries;
	struct ca_revoked row;
	bool found = listed.len == 0;

	if (!found) {
		enum code rc = pki_cert_serial(listed, serial, e);

		if (rc != E_OK)
			return rc;
	}
	for (*count = 0; list.len > 0; (*count)++) {
		if (!take_entry(&list, &row))
			return err_set(
			    e, E_INVAL, "entry %zu is malformed", *count + 1);
		found =
		    found || memcmp(row.serial, serial, sizeof(serial)) == 0;
	}
	return found ? E_OK
		     : err_set(e, E_INVAL, "it does not list the certificate");
}

/* ---- The whole ---- */

enum code pki_crl_read(struct span crl, struct span issuer_cert,
    struct span lists, struct pki_crl_facts *out, struct err *e)
{
	struct ca_cert issuer;
	struct crl c;
	enum code rc = ca_cert_read(issuer_cert, &issuer, e);

	if (rc != E_OK)
		return rc;
	if (!read_crl(&c, crl) || !span_eq(algorithm_of(c.by),
				      algorithm_of(ca_key_kind(issuer.spki))))
		return err_set(e, E_INVAL,
		    "not a v2 CRL in DER with a CRL number, nextUpdate and the "
		    "signature algorithm of its issuer's key");
	if (!span_eq(c.issuer, issuer.subject))
		return err_set(e, E_INVAL, "it belongs to another issuer");
	if (c.next_s < c.this_s)
		return err_set(
		    e, E_INVAL, "its nextUpdate is before its thisUpdate");
	if ((rc = pki_kind_check(ca_key_kind(issuer.spki), e)) != E_OK)
		return rc;
	if (!pki_issuer_verify(issuer.spki, c.tbs, c.signature))
		return err_set(e, E_INVAL, "bad signature");
	out->number = c.number;
	out->this_s = c.this_s;
	out->next_s = c.next_s;
	return check_entries(&c, lists, &out->entries, e);
}

enum code pki_cert_serial(
    struct span cert, uint8_t out[CA_SERIAL_LEN], struct err *e)
{
	struct span all, tbs, version, n;

	if (!der_take(&cert, DER_SEQUENCE, &all, NULL) ||
	    !der_take(&all, DER_SEQUENCE, &tbs, NULL) ||
	    !der_take(&tbs, DER_CONSTRUCTED_0, &version, NULL) ||
	    !der_take_uint(&tbs, &n) || n.len != CA_SERIAL_LEN)
		return err_set(e, E_INVAL,
		    "not a certificate with a serial of %d octets",
		    CA_SERIAL_LEN);
	memcpy(out, n.p, CA_SERIAL_LEN);
	return E_OK;
}

static enum code rows_of(
    const struct crl *c, struct ca_revoked **rows, size_t *n, struct err *e)
{
	struct span list;
	struct ca_revoked row;
	size_t count;
	enum code rc;

	*rows = NULL;
	*n = 0;
	if (c == NULL)
		return err_set(e, E_INVAL, "not a v2 CRL in DER");
	rc = check_entries(c, SPAN_EMPTY, &count, e);
	if (rc != E_OK)
		return rc;
	*rows = calloc(count + 1, sizeof(**rows));
	if (*rows == NULL)
		return err_nomem(e);
	for (list = c->entries; list.len > 0 && take_entry(&list, &row);)
		(*rows)[(*n)++] = row;
	return E_OK;
}

enum code pki_crl_rows(
    struct span crl, struct ca_revoked **rows, size_t *n, struct err *e)
{
	struct crl c;

	return rows_of(read_crl(&c, crl) ? &c : NULL, rows, n, e);
}

enum code pki_crl_tbs_rows(
    struct span tbs, struct ca_revoked **rows, size_t *n, struct err *e)
{
	struct crl c = {.by = crl_signed_by(tbs)};
	struct span content;
	bool ok = der_take(&tbs, DER_SEQUENCE, &content, NULL) &&
		  read_tbs(&c, content);

	return rows_of(ok ? &c : NULL, rows, n, e);
}

/* ---- A trust anchor of another trust domain, whatever its key ---- */

static bool says_ca(struct span value)
{
	struct span all, flag;

	return der_take(&value, DER_SEQUENCE, &all, NULL) && value.len == 0 &&
	       der_take(&all, DER_BOOLEAN, &flag, NULL) &&
	       span_eq(flag, span_of("\xff", 1));
}

static bool has_ca_extension(struct span outer)
{
	struct span list, ext, oid, flag, value;
	bool ca = false;

	if (!der_take(&outer, DER_SEQUENCE, &list, NULL))
		return false;
	while (list.len > 0) {
		if (!der_take(&list, DER_SEQUENCE, &ext, NULL) ||
		    !der_take(&ext, DER_OID, &oid, NULL))
			return false;
		(void)der_take(&ext, DER_BOOLEAN, &flag, NULL);
		if (!der_take(&ext, DER_OCTET_STRING, &value, NULL))
			return false;
		if (span_eq(oid, der_oid_bytes(OID_BASIC_CONSTRAINTS)))
			ca = says_ca(value);
	}
	return ca;
}

enum code anchor_check(struct span cert, struct err *e)
{
	struct span all, tbs, skip, exts;

	if (!der_take(&cert, DER_SEQUENCE, &all, NULL) || cert.len != 0 ||
	    !der_take(&all, DER_SEQUENCE, &tbs, NULL) ||
	    !der_take(&all, DER_SEQUENCE, &skip, NULL) ||
	    !der_take(&all, DER_BIT_STRING, &skip, NULL) || all.len != 0 ||
	    !der_take(&tbs, DER_CONSTRUCTED_0, &skip, NULL) ||
	    !der_take(&tbs, DER_INTEGER, &skip, NULL) ||
	    !der_take(&tbs, DER_SEQUENCE, &skip, NULL) || /* signature */
	    !der_take(&tbs, DER_SEQUENCE, &skip, NULL) || /* issuer */
	    !der_take(&tbs, DER_SEQUENCE, &skip, NULL) || /* validity */
	    !der_take(&tbs, DER_SEQUENCE, &skip, NULL) || /* subject */
	    !der_take(&tbs, DER_SEQUENCE, &skip, NULL) || /* key */
	    !der_take(&tbs, DER_CONSTRUCTED_0 + 3, &exts, NULL) ||
	    tbs.len != 0 || !has_ca_extension(exts))
		return err_set(e, E_INVAL, "not a v3 CA certificate in DER");
	return E_OK;
}
