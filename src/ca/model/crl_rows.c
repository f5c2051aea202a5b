#include "ca/model/crl_rows.h"

#include <stdlib.h>
#include <string.h>

static int compare(const void *serial, const void *row)
{
	return memcmp(
	    serial, ((const struct ca_revoked *)row)->serial, CA_SERIAL_LEN);
}

bool crl_rows_are_sorted(const struct crl_rows *rows)
{
	for (size_t i = 1; i < rows->n; i++)
		if (compare(rows->v[i].serial, &rows->v[i - 1]) <= 0)
			return false;
	return true;
}

const struct ca_revoked *crl_rows_find(
    const struct crl_rows *rows, const uint8_t serial[CA_SERIAL_LEN])
{
	return rows->n == 0 ? NULL
			    : bsearch(serial, rows->v, rows->n,
				  sizeof(*rows->v), compare);
}

enum code crl_rows_add(
    struct crl_rows *rows, const struct crl_rows *more, struct err *e)
{
	struct crl_rows all = {
	    .v = calloc(rows->n + more->n + 1, sizeof(*all.v))};
	size_t i = 0, k = 0;

	if (all.v == NULL)
		return err_nomem(e);
	while (i < rows->n || k < more->n) {
		int order = i == rows->n ? 1 : -1;

		if (i < rows->n && k < more->n)
			order = compare(rows->v[i].serial, &more->v[k]);
		all.v[all.n++] = order <= 0 ? rows->v[i] : more->v[k];
		i += order <= 0;
		k += order >= 0;
	}
	free(rows->v);
	*rows = all;
	return E_OK;
}
