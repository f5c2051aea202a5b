/* crl_rows.h -- The entries of one CRL, as a set in the order of serials. */
#ifndef QUORATE_CA_MODEL_CRL_ROWS_H
#define QUORATE_CA_MODEL_CRL_ROWS_H

#include "ca/model/types.h"

struct crl_rows {
	struct ca_revoked *v; /* for free() */
	size_t n;
};

/* Does each serial follow a lower one?  The other functions rely on that. */
bool crl_rows_are_sorted(const struct crl_rows *rows);
/* NULL if it is not there. */
const struct ca_revoked *crl_rows_find(
    const struct crl_rows *rows, const uint8_t serial[CA_SERIAL_LEN]);
/* Adds those of `more` whose serials rows lacks.
 * Errors: E_NOMEM; rows is then unchanged. */
enum code crl_rows_add(struct crl_rows *rows, const struct crl_rows *more,
    struct err *e) MUST_CHECK;

#endif
