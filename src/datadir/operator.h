/* operator.h -- the operator's folder (ADMIN in datadir.h): what init and
 * `quorate operator add` put there, and the CRL that its root key signs. */
#ifndef QUORATE_DATADIR_OPERATOR_H
#define QUORATE_DATADIR_OPERATOR_H

#include "ca/model/types.h"
#include "pki/pki.h"

/* A key that stays in a token (PKCS#11), and the URI of it that its file holds
 * instead.  Without a URI the file holds the key, which is made if it is NULL. */
struct operator_token_key {
	EVP_PKEY *key;
	const char *uri;
};

struct operator_folder {
	const char *name; /* the operator's */
	struct operator_token_key key;
	/* Without root_pem and servers, the folder waits for its trust domain. */
	struct span trust_domain, root_pem;
	struct span servers;      /* HOST:PORT, one a line */
	const char *root_key_dir; /* for OPERATOR_KEY_DIR; NULL: no such file */
	uint64_t now_s;
};
/* What `servers` has listed so far (cli/session/servers_file.c). */
#define OPERATOR_SERVERS_SEEN "servers-seen"
/* One line: the directory that has the root key, if that is kept apart. */
#define OPERATOR_KEY_DIR "root-key-dir"
/* Everything but the root key, into a folder that is there: the key, whose
 * public half goes to spki, and its certificate.  E_EXISTS: nothing that is
 * there already is replaced. */
enum code operator_folder_make(const char *dir, const struct operator_folder *o,
    struct buf *spki, struct err *e) MUST_CHECK;
/* Take those files away again, and the folder if it is empty then. */
void operator_folder_drop(const char *dir);

/* A root key, sealed with the operator's passphrase (pki_seal). */
enum code root_key_put(const char *dir, const char *name, EVP_PKEY *key,
    struct span passphrase, bool cheap, struct err *e) MUST_CHECK;
/* The root's CRL with that number, DER.  It lives as long as the root, and the
 * next number takes its place. */
enum code root_crl_make(struct buf *der, EVP_PKEY *key, struct span root,
    uint64_t number, const struct ca_revoked *rows, size_t n, uint64_t now_s,
    struct err *e) MUST_CHECK;

#endif
