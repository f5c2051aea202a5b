#include "ca/apply/ancestors.h"

/* A longer chain of records from below level 10 descends from every issuer. */
#define READ_MAX 100000

static void add_others(struct descent *d, struct span ids, struct span own)
{
	for (size_t at = 0; at + CA_KEY_ID_LEN <= ids.len; at += CA_KEY_ID_LEN)
		if (!span_eq(span_of(ids.p + at, CA_KEY_ID_LEN), own))
			descent_add(d, ids.p + at);
}

enum code ancestors_descent(const struct ca *ca, const struct record_row *row,
    struct descent *out, uint64_t *read, struct err *e)
{
	struct record_row at = *row;

	out->n = 0;
	if (ca->meta.level < CA_LEVEL_1_4)
		return E_OK;
	for (int n = 0; !at.has_descent && at.parent.len != 0; n++) {
		enum code rc;

		if (n == READ_MAX) {
			descent_add(out, NULL);
			return E_OK;
		}
		if (read != NULL)
			++*read;
		if ((rc = record_row_by_serial(ca, at.parent, &at, e)) != E_OK)
			return rc == E_NOTFOUND ? E_OK : rc;
		add_others(out, at.issuer, row->issuer);
	}
	add_others(out, at.descent, row->issuer);
	return E_OK;
}

enum code ca_record_descent(
    const struct ca *ca, uint64_t index, struct descent *out, struct err *e)
{
	struct record_row row;
	enum code rc = record_row_get(ca, index, &row, e);

	return rc == E_OK ? ancestors_descent(ca, &row, out, NULL, e) : rc;
}

enum code ancestors_note(struct ca *ca, const struct ca_view *v,
    struct record_row *row, bool *is_ended, struct err *e)
{
	enum code rc = ancestors_descent(ca, row, &ca->descent, NULL, e);

	row->has_descent = v->level >= CA_LEVEL_1_4 && row->parent.len != 0;
	row->descent = descent_span(&ca->descent);
	*is_ended =
	    descent_is_ended(row->descent, row->issuer.p, v, &v->suspended);
	return rc;
}

enum code ancestors_widen(const struct ca *ca, const struct record_row *row,
    struct ca_select *s, uint64_t *read, struct err *e)
{
	struct descent d;
	enum code rc;

	if (s->issuers_n == 0 || s->since_ms != 0)
		return E_OK;
	rc = ancestors_descent(ca, row, &d, read, e);
	if (rc == E_OK && descent_is_selected(descent_span(&d), s))
		s->issuers_n = 0;
	return rc;
}
