/* imported.h -- Reads the imported certificates of a state.  What is returned
 * borrows until the next write. */
#ifndef QUORATE_CA_IMPORTED_H
#define QUORATE_CA_IMPORTED_H

#include "ca/ca.h"
#include "ca/model/inventory.h"

/* A position in the log: the batch's index, then the item's offset in it. */
#define IMPORTED_OFFSET_BITS 18

struct imported {
	struct inventory_item item;
	struct span source;
	uint64_t index, time_ms; /* of its batch */
	uint64_t position;
};
/* Any result but E_OK ends the walk, and is returned. */
typedef enum code imported_fn(
    void *arg, const struct imported *cert, struct err *e);

/* Calls fn for the certificates after *position in the next batch that has
 * any items after it, and moves *position.  E_NOTFOUND: there is no such batch.
 * Copies are included: see imported_is_first. */
enum code imported_next_batch(const struct ca *ca, uint64_t *position,
    imported_fn *fn, void *arg, struct err *e) MUST_CHECK;
/* Two imports that run at once can log a certificate twice. */
enum code imported_is_first(const struct ca *ca, const struct imported *cert,
    bool *first, struct err *e) MUST_CHECK;
/* Calls fn for each certificate with that serial, whatever its issuer. */
enum code imported_by_serial(const struct ca *ca, struct span serial,
    imported_fn *fn, void *arg, struct err *e) MUST_CHECK;
/* The same for each whose fingerprint begins with these octets. */
enum code imported_by_fingerprint(const struct ca *ca, struct span prefix,
    imported_fn *fn, void *arg, struct err *e) MUST_CHECK;

/* What the imported CRLs say of a certificate. */
struct imported_status {
	bool revoked;
	uint64_t revoked_s;
	uint8_t reason;
	uint64_t crl_s; /* thisUpdate of its issuer's newest CRL; 0: none */
};
enum code imported_status(const struct ca *ca,
    const struct inventory_item *cert, struct imported_status *out,
    struct err *e) MUST_CHECK;

/* Has the log the item or the batch with that SHA-256?  E_NOTFOUND: no. */
enum code imported_has(const struct ca *ca, const uint8_t id[SHA256_LEN],
    struct err *e) MUST_CHECK;
/* Have operators authorized that batch, and is it still to come? */
enum code imported_expects(const struct ca *ca, const uint8_t id[SHA256_LEN],
    struct err *e) MUST_CHECK;

/* For src/ca: the rows of CA_T_IMPORTED that follow from a batch's record. */
struct record_row;
enum code imported_rows(const struct record_row *row, ca_row_fn *put, void *arg,
    struct err *e) MUST_CHECK;

#endif
