/* Project Wycheproof's ECDSA cases for P-256 with SHA-256. */
#include "help.h"

#include "base/text.h"
#include "pki/internal.h"

/* Decodes the next word of the line that strtok is at. */
static struct span take_hex(struct buf *out)
{
	const char *word = strtok(NULL, " \n");

	buf_clear(out);
	assert_true(buf_reserve(out, strlen(word)));
	out->len = strlen(word) / 2;
	if (strcmp(word, "-") != 0)
		MUST(hex_decode(out->p, out->len, word, &err));
	return buf_span(out);
}

/* Both ways to verify: for a key that comes again, and for a request's. */
static bool both_say(
    bool want, struct span key, struct span msg, struct span sig)
{
	return pki_issuer_verify(key, msg, sig) == want &&
	       verify_once(key, msg, sig) == want;
}

TEST(each_case_gets_its_published_verdict)
{
	FREED struct buf key = {0}, msg = {0}, sig = {0};
	FILE *f = fopen("tests/data/wycheproof-p256.txt", "r");
	static char line[16384];
	int cases = 0;

	assert_non_null(f);
	while (fgets(line, sizeof(line), f) != NULL) {
		const char *what = strtok(line, " ");

		if (strcmp(what, "key") == 0) {
			take_hex(&key);
		} else if (what[0] != '#') {
			cases++;
			take_hex(&msg);
			if (!both_say(strcmp(what, "valid") == 0,
				buf_span(&key), buf_span(&msg), take_hex(&sig)))
				fail_msg("tcId %d is %s", cases, what);
		}
	}
	assert_int_equal(cases, 484);
	assert_int_equal(fclose(f), 0);
	no_leftovers();
}
