/* asked.h -- The names and usages that a client of an enrollment protocol asks
 * for, as a record.  Whether it may have them is for ca_names_check to say. */
#ifndef QUORATE_FRONT_ASKED_H
#define QUORATE_FRONT_ASKED_H

#include "ca/model/subject.h"
#include "pki/pki.h"

/* Fills the names, subject and usages of i, which borrow from csr: each name
 * once, in lower case and in order.  p may be NULL.  E_INVAL: no profile like p
 * can give what is asked for. */
enum code asked_take(struct ca_issue *i, struct pki_csr *csr,
    const struct ca_view *v, const struct ca_profile *p,
    struct err *e) MUST_CHECK;

/* For a protocol that has such fields beside the CSR: as if the CSR had it. */
enum code asked_add_field(struct pki_csr *csr, enum subject_type t,
    struct span value, struct err *e) MUST_CHECK;
/* The subject becomes this name, written as in RFC 4514.  Unless the profile is
 * strict, it may have only a common name. */
enum code asked_set_subject(struct pki_csr *csr, const struct ca_profile *p,
    struct span name, struct err *e) MUST_CHECK;

#endif
