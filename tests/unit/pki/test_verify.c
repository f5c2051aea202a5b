/* Signatures are judged alike on every machine: they hold or they do not. */
#include "help.h"

#include <sys/wait.h>
#include <unistd.h>

#include "nowhere.h"

static EVP_PKEY *key;
static struct buf spki;

void before_all(void)
{
	MUST(pki_start(&err));
	MUST(pki_key_new(CA_KEY_P256, &key, &err));
	spki_of(&spki, key);
}

void after_all(void)
{
	EVP_PKEY_free(key);
	buf_free(&spki);
}

TEST(what_was_signed_holds)
{
	struct span msg = span_str("message");
	FREED struct buf sig = {0};

	MUST(pki_sign(&sig, key, msg, &err));
	assert_true(pki_verify(buf_span(&spki), msg, buf_span(&sig)));
	assert_false(
	    pki_verify(buf_span(&spki), span_str("other"), buf_span(&sig)));
	for (size_t i = 0; i < sig.len; i++) {
		sig.p[i] ^= 1;
		assert_false(pki_verify(buf_span(&spki), msg, buf_span(&sig)));
		sig.p[i] ^= 1;
	}
	no_leftovers();
}

/* r = -z/d, s = 1: the verification ends in the point at infinity, and OpenSSL
 * says -1.  Whoever holds a key can make it. */
TEST(one_that_ends_nowhere_does_not_hold)
{
	FREED struct buf sig = {0};

	nowhere_sign(&sig, key, span_str("message"));
	assert_false(
	    pki_verify(buf_span(&spki), span_str("message"), buf_span(&sig)));
	no_leftovers();
}

/* No third answer: "it could not be found out" is for no machine to say. */
TEST(without_memory_the_process_ends)
{
	char text[200] = "";
	int out[2], status;
	pid_t pid;

	assert_int_equal(pipe(out), 0);
	pid = fork();
	assert_true(pid >= 0);
	if (pid == 0) {
		dup2(out[1], STDERR_FILENO);
		OPENSSL_free(OPENSSL_malloc(SIZE_MAX / 2));
		_exit(0);
	}
	close(out[1]);
	assert_true(read(out[0], text, sizeof(text) - 1) > 0);
	close(out[0]);
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_true(WIFEXITED(status) && WEXITSTATUS(status) != 0);
#ifndef QUORATE_SANITIZED /* a sanitizer's allocator ends it first */
	assert_non_null(strstr(text, "out of memory: the process ends"));
#endif
}
