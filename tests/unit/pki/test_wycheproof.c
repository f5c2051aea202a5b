/* Project Wycheproof's ECDSA cases for P-256 with SHA-256. */
#include "help.h"

#include "base/text.h"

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
			if (pki_issuer_verify(buf_span(&key), buf_span(&msg),
				take_hex(&sig)) != (strcmp(what, "valid") == 0))
				fail_msg("tcId %d is %s", cases, what);
		}
	}
	assert_int_equal(cases, 484);
	assert_int_equal(fclose(f), 0);
	no_leftovers();
}
