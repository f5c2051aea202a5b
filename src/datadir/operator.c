#include "datadir/operator.h"

#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "base/fs.h"
#include "datadir/datadir.h"

static const char *const files[] = {"operator.key", "operator.pem", "root.pem",
    "trust-domain", "servers", OPERATOR_SERVERS_SEEN};
#define ROOT_PEM 2
#define FILES (sizeof(files) / sizeof(files[0]))

static enum code write_files(
    const char *dir, const struct span data[FILES], struct err *e)
{
	char path[PATH_MAX];
	enum code rc = E_OK;

	for (size_t i = 0; i < FILES && rc == E_OK; i++) {
		if (data[ROOT_PEM].len == 0 && data[i].len == 0)
			continue;
		rc = fs_join(path, sizeof(path), dir, files[i], e);
		if (rc == E_OK)
			rc = fs_create(path, data[i], i == 0 ? 0600 : 0644, e);
	}
	return rc;
}

static enum code write_key_dir(const char *dir, const char *path, struct err *e)
{
	char line[PATH_MAX + 1];

	(void)snprintf(line, sizeof(line), "%s\n", path);
	return datadir_put(dir, OPERATOR_KEY_DIR, span_str(line), 0644, e);
}

static enum code take_key(const struct operator_token_key *from, EVP_PKEY **key,
    struct buf *file, struct err *e)
{
	enum code rc;

	if (from->key != NULL && EVP_PKEY_up_ref(from->key) == 1) {
		*key = from->key;
		if (from->uri == NULL)
			return pki_key_to_pem(file, *key, e);
		return buf_add_str(file, from->uri) ? E_OK : err_nomem(e);
	}
	rc = pki_key_new(CA_KEY_P256, key, e);
	return rc == E_OK ? pki_key_to_pem(file, *key, e) : rc;
}

enum code operator_folder_make(const char *dir, const struct operator_folder *o,
    struct buf *spki, struct err *e)
{
	struct buf key_file, der, cert;
	EVP_PKEY *key = NULL;
	enum code rc;

	buf_init(&key_file);
	buf_init(&der);
	buf_init(&cert);
	rc = take_key(&o->key, &key, &key_file, e);
	if (rc == E_OK)
		rc = pki_key_spki(spki, key, e);
	if (rc == E_OK)
		rc = pki_operator_cert(
		    &der, key, span_str(o->name), o->now_s, e);
	if (rc == E_OK)
		rc = pki_pem_add(&cert, "CERTIFICATE", buf_span(&der), e);
	if (rc == E_OK)
		rc = write_files(dir,
		    (const struct span[]){buf_span(&key_file), buf_span(&cert),
			o->root_pem, o->trust_domain, o->servers, o->servers},
		    e);
	if (rc == E_OK && o->root_key_dir != NULL)
		rc = write_key_dir(dir, o->root_key_dir, e);
	EVP_PKEY_free(key);
	pki_wipe(&key_file);
	buf_free(&der);
	buf_free(&cert);
	return rc;
}

void operator_folder_drop(const char *dir)
{
	char path[PATH_MAX];

	for (size_t i = 0; i < FILES; i++)
		if (fs_join(path, sizeof(path), dir, files[i], NULL) == E_OK)
			(void)unlink(path);
	(void)!datadir_drop(dir, OPERATOR_KEY_DIR, NULL);
	(void)rmdir(dir); /* unless something else is in it */
}

enum code root_key_put(const char *dir, const char *name, EVP_PKEY *key,
    struct span passphrase, bool cheap, struct err *e)
{
	struct buf pem = {0}, sealed = {0};
	enum code rc = pki_key_to_pem(&pem, key, e);

	if (rc == E_OK)
		rc = pki_seal(
		    &sealed, "root key", buf_span(&pem), passphrase, cheap, e);
	if (rc == E_OK)
		rc = datadir_put(dir, name, buf_span(&sealed), 0600, e);
	pki_wipe(&pem);
	buf_free(&sealed);
	return rc;
}

enum code root_crl_make(struct buf *der, EVP_PKEY *key, struct span root,
    uint64_t number, const struct ca_revoked *rows, size_t n, uint64_t now_s,
    struct err *e)
{
	struct ca_crypto crypto = pki_ca_crypto();
	struct ca_cert_facts f;
	struct buf tbs, sig;
	enum code rc = crypto.root(crypto.ctx, root, &f, e) ? E_OK : E_INVAL;

	buf_init(&tbs);
	buf_init(&sig);
	if (rc == E_OK)
		rc = pki_crl_tbs(&tbs, root, number, now_s - CA_CRL_BACKDATE_S,
		    f.not_after_s, rows, n, e);
	if (rc == E_OK)
		rc = pki_issuer_sign(&sig, key, buf_span(&tbs), e);
	if (rc == E_OK)
		rc = pki_crl_der(der, buf_span(&tbs), buf_span(&sig), e);
	buf_free(&tbs);
	buf_free(&sig);
	return rc;
}
