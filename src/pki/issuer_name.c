#include "pki/issuer_name.h"

#include <string.h>

#include "base/text.h"
#include "pki/internal.h"
#include "pki/x509/decode.h"

#define OWN_RDNS 3 /* those of put_ca_name */

/* For NAME_CONSTRAINTS_free; NULL if the certificate has none. */
static NAME_CONSTRAINTS *constraints_of(struct span cert)
{
	X509 *x = pki_cert_decode(cert);
	NAME_CONSTRAINTS *nc =
	    x == NULL ? NULL
		      : X509_get_ext_d2i(x, NID_name_constraints, NULL, NULL);

	X509_free(x);
	return nc;
}

/* OpenSSL judges, because it compares names as verifiers do (RFC 5280 §7.1). */
bool issuer_name_permitted(struct span name, const struct issuer_plan *p)
{
	X509_NAME *subject = d2i_X509_NAME(NULL, &name.p, (long)name.len);
	X509 *x = X509_new();
	bool is = subject != NULL && x != NULL &&
		  X509_set_subject_name(x, subject) == 1;

	for (size_t i = 0; is && i < p->above_n; i++) {
		NAME_CONSTRAINTS *nc = constraints_of(p->above[i]);

		is = nc == NULL || NAME_CONSTRAINTS_check(x, nc) == X509_V_OK;
		NAME_CONSTRAINTS_free(nc);
	}
	X509_NAME_free(subject);
	X509_free(x);
	(void)openssl_done(E_OK);
	return is;
}

/* base, then own with OU in place of its O: base usually has an O itself. */
static void put_below(struct buf *out, X509_NAME *base, struct span own)
{
	struct span der, rdns, set, pair, oid, text = SPAN_EMPTY;

	buf_clear(out);
	if (X509_NAME_get0_der(base, &der.p, &der.len) != 1 ||
	    !der_take(&der, DER_SEQUENCE, &rdns, NULL))
		return;
	buf_add_span(out, rdns);
	if (!der_take(&own, DER_SEQUENCE, &rdns, NULL) ||
	    !der_take(&rdns, DER_SET, &set, NULL) ||
	    !der_take(&set, DER_SEQUENCE, &pair, NULL) ||
	    !der_take(&pair, DER_OID, &oid, NULL) ||
	    !der_take(&pair, DER_UTF8_STRING, &text, NULL))
		return;
	put_rdn(out, OID_UNIT, DER_UTF8_STRING, text);
	buf_add_span(out, rdns);
	der_end(out, 0, DER_SEQUENCE);
}

/* Tries each directoryName that this certificate permits. */
static bool find_below(struct buf *out, struct span cert, struct span own,
    const struct issuer_plan *p)
{
	NAME_CONSTRAINTS *nc = constraints_of(cert);
	int n = nc == NULL ? 0 : sk_GENERAL_SUBTREE_num(nc->permittedSubtrees);
	bool found = false;

	for (int i = 0; !found && i < n; i++) {
		const GENERAL_NAME *base =
		    sk_GENERAL_SUBTREE_value(nc->permittedSubtrees, i)->base;

		if (base->type != GEN_DIRNAME)
			continue;
		put_below(out, base->d.directoryName, own);
		found = !out->failed && issuer_name_permitted(buf_span(out), p);
	}
	NAME_CONSTRAINTS_free(nc);
	return found;
}

enum code issuer_name_make(struct buf *der, const struct issuer_plan *p,
    const uint8_t key_id[CA_KEY_ID_LEN], struct err *e)
{
	struct buf own = {0}, below = {0};
	const struct buf *name = &own;
	bool found;
	enum code rc;

	put_ca_name(&own, p->trust_domain, p->cluster, " issuer", key_id);
	found = p->above_n == 0 || issuer_name_permitted(buf_span(&own), p);
	for (size_t i = 0; !found && i < p->above_n; i++) {
		found = find_below(&below, p->above[i], buf_span(&own), p);
		name = &below;
	}
	rc = buf_check(name, e);
	if (rc == E_OK && !found)
		rc = err_set(e, E_DENIED,
		    "the directoryName constraints of the corporate chain "
		    "permit no subject for the issuer of %.*s; ask for a CA "
		    "certificate that permits one",
		    SPAN_ARG(p->cluster));
	if (rc == E_OK && !buf_add_span(der, buf_span(name)))
		rc = err_nomem(e);
	buf_free(&own);
	buf_free(&below);
	return openssl_done(rc);
}

static bool is_rdn(struct span set, enum der_oid type, struct span *value)
{
	struct span oid;

	return der_take(&set, DER_SEQUENCE, value, NULL) &&
	       der_take(value, DER_OID, &oid, NULL) &&
	       span_eq(oid, der_oid_bytes(type));
}

struct span issuer_name_prefix(const struct pki_issuer *issuer)
{
	struct span name = issuer->name, all, rest, set, value, serial;
	char hex[2 * CA_KEY_ID_LEN + 1];
	size_t n = 0;

	if (!der_take(&name, DER_SEQUENCE, &all, NULL))
		return SPAN_EMPTY;
	for (rest = all; der_take(&rest, DER_SET, &set, NULL);)
		n++;
	for (rest = all; n > OWN_RDNS && der_take(&rest, DER_SET, &set, NULL);)
		n--;
	all.len -= rest.len;
	hex_encode(hex, issuer->key_id, CA_KEY_ID_LEN);
	return der_take(&rest, DER_SET, &set, NULL) &&
		       is_rdn(set, OID_UNIT, &value) &&
		       der_take(&rest, DER_SET, &set, NULL) &&
		       der_take(&rest, DER_SET, &set, NULL) &&
		       is_rdn(set, OID_SERIAL_NUMBER, &value) &&
		       der_take(&value, DER_PRINTABLE_STRING, &serial, NULL) &&
		       span_eq_str(serial, hex)
		   ? all
		   : SPAN_EMPTY;
}
