/* new_root.h -- What init and root rotate do with the key of a new root before
 * any certificate of it exists: a self-signed certificate, or a CSR. */
#ifndef QUORATE_CLI_NEW_ROOT_H
#define QUORATE_CLI_NEW_ROOT_H

#include "cli/keys/root_spec.h"
#include "cli/session/session.h"

#define SUBJECT_OPTION                                                         \
	{                                                                      \
		"--subject", "DN",                                             \
		    "subject of the new CA, such as 'CN=Mesh CA,O=Corp,C=US'", \
		    CLI_PLAIN                                                  \
	}

/* Appends the DER Name of the subject, if that was given.  With --csr, it must
 * be, and the file may replace only another request. */
enum code new_root_subject(
    struct buf *der, const struct root_spec *spec, struct err *e) MUST_CHECK;
/* Appends a self-signed root with that subject, or if it is empty, with one
 * that names the trust domain. */
enum code new_root_self_signed(struct buf *der, EVP_PKEY *key,
    struct span subject, struct span td, struct err *e) MUST_CHECK;
/* Opens the key that an earlier --csr stored in dir/file.  E_CONFLICT: the
 * spec or --ca-key describes another. */
enum code new_root_reopen(const struct root_spec *spec, const char *dir,
    const char *file, EVP_PKEY **out, struct err *e) MUST_CHECK;

/* Refuses a --csr that would replace anything but another request. */
enum code csr_place_check(const struct cli_args *a, struct err *e) MUST_CHECK;
struct csr_request {
	EVP_PKEY *key;
	struct span subject;
	const char *dir, *key_file; /* where the key is stored */
	const char *admin;          /* the operator directory */
	const char *copy;    /* a file in dir that gets it first; or NULL */
	const char *command; /* the one that takes the answer */
	struct span key_id;  /* of a renewal: the identifier must stay */
};
/* Creates a file with the request for a new root, and prints nothing. */
enum code csr_save(const char *path, EVP_PKEY *key, struct span subject,
    struct err *e) MUST_CHECK;
/* Writes the request to --csr, and says what to ask the corporate CA for. */
enum code csr_write(const struct cli_args *a, const struct csr_request *r,
    struct err *e) MUST_CHECK;

#endif
