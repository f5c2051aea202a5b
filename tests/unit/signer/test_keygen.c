/* The key generator makes a key only if all of its start has worked. */
#include "../test.h"
#include "signer/rsa_store.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

/* What fails in the next key generator.  Its seccomp filter always does. */
static enum { NOTHING, ISOLATION, SODIUM, ENCODING } failing;
static char dir[SCRATCH_MAX];
static int fd;

enum code __real_sandbox_isolate(int end, pid_t parent, struct err *e);
enum code __wrap_sandbox_isolate(int end, pid_t parent, struct err *e);
enum code __wrap_sandbox_lock_keygen(struct err *e);
int __real_sodium_init(void);
int __wrap_sodium_init(void);
int __real_i2d_PrivateKey(const EVP_PKEY *key, uint8_t **out);
int __wrap_i2d_PrivateKey(const EVP_PKEY *key, uint8_t **out);

enum code __wrap_sandbox_isolate(int end, pid_t parent, struct err *e)
{
	enum code rc = __real_sandbox_isolate(end, parent, e);

	return failing == ISOLATION ? E_INTERNAL : rc;
}

enum code __wrap_sandbox_lock_keygen(struct err *e)
{
	return err_set(e, E_INTERNAL, "no filter");
}

int __wrap_sodium_init(void)
{
	return failing == SODIUM ? -1 : __real_sodium_init();
}

int __wrap_i2d_PrivateKey(const EVP_PKEY *key, uint8_t **out)
{
	return failing == ENCODING ? 0 : __real_i2d_PrivateKey(key, out);
}

void before_each(void)
{
	scratch_make(dir);
	failing = NOTHING;
}

void after_each(void)
{
	scratch_remove(dir);
}

static void start(const char *in, bool seccomp)
{
	MUST(keygen_start(&fd,
	    &(struct signer_config){.dir = in, .no_seccomp = !seccomp}, &err));
	assert_int_equal(fcntl(fd, F_SETFL, 0), 0);
}

static void ends_with(int want)
{
	int status;

	assert_true(wait(&status) > 0);
	close(fd);
	assert_true(WIFEXITED(status));
	assert_int_equal(WEXITSTATUS(status), want);
}

/* A P-256 key is quicker to make than an RSA key. */
static void request(size_t missing)
{
	const struct keygen_request r = {.kind = CA_KEY_P256};

	assert_true(send(fd, &r, sizeof(r) - missing, MSG_NOSIGNAL) > 0);
}

static enum code generate(const char *in, bool seccomp)
{
	struct keygen_answer a;

	start(in, seccomp);
	request(0);
	assert_int_equal(read(fd, &a, sizeof(a)), sizeof(a));
	shutdown(fd, SHUT_WR);
	ends_with(0);
	return a.code == E_OK ? E_OK : err_set(&err, a.code, "%s", a.why);
}

TEST(a_fault_at_the_start_is_the_answer_to_a_request)
{
	char gone[SCRATCH_MAX + 8];

	MUST(generate(dir, false));
	REFUSED(generate(dir, true), E_INTERNAL, "no filter");
	snprintf(gone, sizeof(gone), "%s/gone", dir);
	REFUSED(generate(gone, false), E_IO, "No such file");
	failing = SODIUM;
	REFUSED(generate(dir, false), E_INTERNAL, "libsodium");
	failing = ENCODING;
	REFUSED(generate(dir, false), E_INTERNAL, "could not encode");
}

TEST(a_key_generator_that_is_not_isolated_ends_at_once)
{
	failing = ISOLATION;
	start(dir, false);
	shutdown(fd, SHUT_WR);
	ends_with(1);
}

TEST(it_ends_at_a_short_request_and_when_it_cannot_answer)
{
	char answer;

	start(dir, false);
	request(1);
	assert_int_equal(read(fd, &answer, 1), 0);
	ends_with(0);
	start(dir, false);
	shutdown(fd, SHUT_RD);
	request(0);
	ends_with(0);
}
