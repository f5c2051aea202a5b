/* flaw_parts.c -- Walks over the parts of a certificate or CRL. */
#include "pki/foreign/flaws.h"

/* The search for a repeated OID looks this far, so that it stays linear. */
#define REPEAT_DISTANCE_MAX 64

struct walk {
	part_fn *fn;
	void *arg;
};

ASN1_OBJECT *part_object(struct span oid)
{
	struct buf der = {0};
	const uint8_t *p;
	ASN1_OBJECT *object;

	der_put(&der, DER_OID, oid);
	p = der.p;
	object = der.failed ? NULL : d2i_ASN1_OBJECT(NULL, &p, (long)der.len);
	buf_free(&der);
	return object;
}

static bool take_tagged(struct span *in, struct part *p)
{
	p->tag = in->len > 0 ? in->p[0] : 0;
	return der_take(in, p->tag, &p->value, NULL);
}

static void walk_name(struct walk w, struct part p, struct span name)
{
	struct span rdns = SPAN_EMPTY, set, pair;

	(void)der_take(&name, DER_SEQUENCE, &rdns, NULL);
	while (der_take(&rdns, DER_SET, &set, NULL)) {
		struct part one = p;

		if (set.len == 0)
			w.fn(w.arg, &one);
		while (der_take(&set, DER_SEQUENCE, &pair, NULL) &&
		       der_take(&pair, DER_OID, &one.oid, NULL) &&
		       take_tagged(&pair, &one))
			w.fn(w.arg, &one);
	}
}

static bool has_extension(struct span list, struct span oid)
{
	struct ext_read x;

	for (int i = 0; i < REPEAT_DISTANCE_MAX && foreign_ext_take(&list, &x);
	     i++)
		if (span_eq(x.oid, oid))
			return true;
	return false;
}

static void walk_extensions(struct walk w, struct part p, struct span list)
{
	struct ext_read x;

	while (foreign_ext_take(&list, &x)) {
		ASN1_OBJECT *object = part_object(x.oid);

		p.oid = x.oid;
		p.value = x.value;
		p.nid = OBJ_obj2nid(object);
		/* The BOOLEAN's tag and length follow the OID. */
		p.critical = x.critical ? x.oid.p[x.oid.len + 2] : 0;
		p.repeated = has_extension(list, x.oid);
		ASN1_OBJECT_free(object);
		w.fn(w.arg, &p);
	}
}

/* The content of the SEQUENCE that is this extension of p's CA, or empty. */
static struct span list_in(struct part *p, enum der_oid oid)
{
	struct span all = p->ca->cert.extensions, list;
	struct ext_read x;

	while (foreign_ext_take(&all, &x))
		if (span_eq(x.oid, der_oid_bytes(oid)) &&
		    der_take(&x.value, DER_SEQUENCE, &list, NULL)) {
			p->critical = x.critical;
			return list;
		}
	return SPAN_EMPTY;
}

void parts_of_constraints(const struct flaw_ca *ca, part_fn *fn, void *arg)
{
	struct part p = {.kind = PART_SUBTREE, .ca = ca};
	struct span all = list_in(&p, OID_NAME_CONSTRAINTS), list, one;

	for (unsigned i = 0; i < 2; i++) {
		if (!der_take(&all, DER_CONSTRUCTED_0 + i, &list, NULL))
			continue;
		p.excluded = i == 1;
		while (der_take(&list, DER_SEQUENCE, &one, NULL) &&
		       take_tagged(&one, &p)) {
			p.bounded = one.len > 0;
			fn(arg, &p);
		}
	}
}

void parts_of_cert(const struct flaw_ca *ca, part_fn *fn, void *arg)
{
	const struct walk w = {fn, arg};
	struct part p = {.kind = PART_CERT, .ca = ca};
	struct signed_parts parts;

	if (!signed_split(ca->der, &parts))
		return;
	p.value = parts.algorithm;
	fn(arg, &p);
	p.kind = PART_ATTRIBUTE;
	walk_name(w, p, ca->cert.subject);
	walk_name(w, p, ca->cert.issuer);
	p.kind = PART_EXTENSION;
	walk_extensions(w, p, ca->cert.extensions);
	p.kind = PART_ALT_NAME;
	for (struct span names = list_in(&p, OID_SUBJECT_ALT_NAME);
	     take_tagged(&names, &p);)
		fn(arg, &p);
	parts_of_constraints(ca, fn, arg);
}

static void walk_entries(struct walk w, struct part p, struct span entries)
{
	struct span entry, serial, date, list;

	while (der_take(&entries, DER_SEQUENCE, &entry, NULL)) {
		if (!foreign_take_any(&entry, &serial) ||
		    !foreign_take_any(&entry, &date) ||
		    !der_take(&entry, DER_SEQUENCE, &list, NULL))
			continue;
		if (list.len == 0)
			w.fn(w.arg, &p);
		walk_extensions(w, p, list);
	}
}

/* RFC 5280 §5.1 */
bool parts_of_crl(const struct flaw_ca *ca, part_fn *fn, void *arg)
{
	const struct walk w = {fn, arg};
	struct part p = {.kind = PART_CRL, .ca = ca};
	struct span tbs, field, list;
	struct signed_parts parts;
	uint64_t time_s;

	if (!signed_split(ca->crl, &parts))
		return false;
	tbs = parts.content;
	p.version_1 = !der_take(&tbs, DER_INTEGER, &field, NULL);
	if (!der_take(&tbs, DER_SEQUENCE, &p.value, NULL) ||
	    !der_take(&tbs, DER_SEQUENCE, &field, NULL) ||
	    !der_take_time(&tbs, &time_s))
		return false;
	(void)der_take_time(&tbs, &time_s);
	fn(arg, &p);
	p.kind = PART_ENTRY_EXTENSION;
	if (der_take(&tbs, DER_SEQUENCE, &list, NULL))
		walk_entries(w, p, list);
	p.kind = PART_CRL_EXTENSION;
	if (der_take(&tbs, DER_CONSTRUCTED_0, &field, NULL) &&
	    der_take(&field, DER_SEQUENCE, &list, NULL))
		walk_extensions(w, p, list);
	return tbs.len == 0;
}
