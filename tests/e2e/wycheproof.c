/* Prints a verifier's verdict on each case of tests/data/wycheproof-p256.txt,
 * which it reads from standard input.  wycheproof.sh builds it against this
 * tree and, with -DRELEASE_1_0, against that release.
 *
 * usage: wycheproof VERIFIER <CASES */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "pki/internal.h"

typedef bool verify_fn(struct span spki, struct span msg, struct span sig);

static _Noreturn void die(const char *why)
{
	(void)fprintf(stderr, "wycheproof: %s\n", why);
	exit(EXIT_FAILURE);
}

#ifdef RELEASE_1_0
/* 1.0's own verifier is asked alone: its callers try OpenSSL after a "no", and
 * would hide a wrong one. */
static bool without_table(struct span spki, struct span msg, struct span sig)
{
	return p256_holds(spki, NULL, msg, sig);
}

static bool with_table(struct span spki, struct span msg, struct span sig)
{
	static struct buf table_spki;
	static EC_GROUP *table;

	if (!span_eq(buf_span(&table_spki), spki)) {
		EC_GROUP_free(table);
		table = p256_table_new(spki);
		buf_clear(&table_spki);
		if (table == NULL || !buf_add_span(&table_spki, spki))
			die("cannot make the table of a key");
	}
	return p256_holds(spki, table, msg, sig);
}
#endif

static const struct {
	const char *name;
	verify_fn *verify;
} verifiers[] = {
    {"issuer", pki_issuer_verify},
#ifdef RELEASE_1_0
    {"without-table", without_table},
    {"with-table", with_table},
#else
    {"request", verify_once},
#endif
};

static verify_fn *verifier_named(const char *name)
{
	for (size_t i = 0; i < sizeof(verifiers) / sizeof(*verifiers); i++)
		if (strcmp(verifiers[i].name, name) == 0)
			return verifiers[i].verify;
	die("this build has no such verifier");
}

/* Decodes the next word of the line that strtok is at; "-" is empty. */
static struct span take_hex(struct buf *out)
{
	const char *word = strtok(NULL, " \n");

	buf_clear(out);
	if (word == NULL || !buf_reserve(out, strlen(word)))
		die("a line has too few words");
	out->len = strlen(word) / 2;
	if (strcmp(word, "-") != 0 &&
	    hex_decode(out->p, out->len, word, NULL) != E_OK)
		die("a word is not hexadecimal");
	return buf_span(out);
}

int main(int argc, char **argv)
{
	static struct buf key, msg, sig;
	static char line[16384];
	verify_fn *verify = verifier_named(argc == 2 ? argv[1] : "");
	struct err e = {0};

	if (pki_start(&e) != E_OK)
		die(e.text);
	while (fgets(line, sizeof(line), stdin) != NULL) {
		const char *what = strtok(line, " ");

		if (strcmp(what, "key") == 0) {
			take_hex(&key);
		} else if (what[0] != '#') {
			take_hex(&msg);
			take_hex(&sig);
			puts(verify(
				 buf_span(&key), buf_span(&msg), buf_span(&sig))
				 ? "valid"
				 : "invalid");
		}
	}
	return EXIT_SUCCESS;
}
