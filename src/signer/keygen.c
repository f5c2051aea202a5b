/* keygen.c -- the key generator: a child of the signer that has OpenSSL
 * generate an RSA key, seals it, and writes it into the signer's folder.  It
 * answers only when the file is durable.  Only the signer can send it requests.
 */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <sodium.h>

#include "base/fs.h"
#include "base/shown.h"
#include "signer/rsa_store.h"

#define SECURE_HEAP_LEN (256U << 10) /* for OpenSSL's private numbers */
#define SECURE_HEAP_MIN 16

static enum code seal(struct buf *file, const EVP_PKEY *key,
    const uint8_t file_key[RSA_FILE_KEY_LEN], struct err *e)
{
	uint8_t *der = NULL;
	int len = i2d_PrivateKey(key, &der);
	enum code rc;

	if (len <= 0)
		return err_set(e, E_INTERNAL, "could not encode a private key");
	rc = rsa_file_seal(file, span_of(der, (size_t)len), file_key, e);
	OPENSSL_clear_free(der, (size_t)len);
	return rc;
}

/* The working directory is the signer's folder. */
static enum code generate(
    struct buf *file, const struct keygen_request *r, struct err *e)
{
	char name[RSA_FILE_NAME_SIZE];
	struct buf spki = {0};
	EVP_PKEY *key = NULL;
	enum code rc = pki_key_new((enum ca_key_kind)r->kind, &key, e);

	if (rc == E_OK)
		rc = pki_key_spki(&spki, key, e);
	if (rc == E_OK)
		rc = rsa_file_name(name, buf_span(&spki), e);
	if (rc == E_OK)
		rc = seal(file, key, r->file_key, e);
	if (rc == E_OK)
		rc = fs_create(name, buf_span(file), 0600, e);
	EVP_PKEY_free(key);
	buf_free(&spki);
	return rc;
}

/* started: how the start went; a fault there is the answer to each request.
 * False: the signer is gone. */
static bool serve(const struct err *started)
{
	struct keygen_answer a = {.code = started->code};
	struct keygen_request r;
	struct err e = *started;
	struct buf file = {0};

	if (read(SANDBOX_FD, &r, sizeof(r)) != sizeof(r))
		return false;
	if (a.code == E_OK)
		a.code = generate(&file, &r, &e);
	sodium_memzero(&r, sizeof(r));
	if (a.code != E_OK) {
		text_fit(a.why, sizeof(a.why), "%s", e.text);
	} else if (file.len > 0) {
		memcpy(a.file, file.p, file.len);
		a.len = file.len;
	}
	buf_free(&file);
	return write(SANDBOX_FD, &a, sizeof(a)) == sizeof(a);
}

static enum code prepare(const struct signer_config *c, struct err *e)
{
	prctl(PR_SET_NAME, "quorate-keygen");
	/* A write past RLIMIT_FSIZE is an error like a full disk. */
	(void)signal(SIGXFSZ, SIG_IGN);
	if (chdir(c->dir) != 0)
		return err_set(e, E_IO, "%s: %s", c->dir, strerror(errno));
	if (sodium_init() < 0)
		return err_set(e, E_INTERNAL, "cannot initialize libsodium");
	if (CRYPTO_secure_malloc_init(SECURE_HEAP_LEN, SECURE_HEAP_MIN) == 0)
		return err_set(e, E_NOMEM, "no memory for OpenSSL's keys");
	/* It reads its configuration, if any, while files can be opened. */
	(void)pki_lacks();
	return c->no_seccomp ? E_OK : sandbox_lock_keygen(e);
}

static _Noreturn void keygen_main(
    int fd, pid_t signer, const struct signer_config *c)
{
	struct err started = {0};

	if (sandbox_isolate(fd, signer, &started) != E_OK)
		_exit(1);
	started.code = prepare(c, &started);
	while (serve(&started))
		continue;
	_exit(0);
}

enum code keygen_start(int *fd, const struct signer_config *c, struct err *e)
{
	pid_t signer = getpid(), pid = -1;
	enum code rc = E_OK;
	int pair[2];

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) != 0)
		return err_set(
		    e, E_IO, "cannot make a socket: %s", strerror(errno));
	if (fcntl(pair[0], F_SETFL, O_NONBLOCK) == 0 && (pid = fork()) == 0)
		keygen_main(pair[1], signer, c);
	if (pid > 0) {
		*fd = pair[0];
	} else {
		rc = err_set(e, E_IO, "cannot start the key generator: %s",
		    strerror(errno));
		close(pair[0]);
	}
	close(pair[1]);
	return rc;
}
