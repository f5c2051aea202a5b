/* A user's file of certificates: a refusal names the file and is plain text,
 * and what is accepted reads the same again as plain PEM. */
#include <string.h>

#include "../fuzz.h"
#include "pki/certfile.h"

#define WRITTEN                                                                \
	(CERTFILE_CERT | CERTFILE_CRL | CERTFILE_CSR | CERTFILE_PUBLIC_KEY)

static void reads_again(const struct certfile *f)
{
	const struct certfile_item *it = NULL;
	struct certfile again = {0};
	struct buf pem = {0};

	MUST(certfile_pem(&pem, f, WRITTEN, &err));
	if (pem.len > 0)
		MUST(certfile_parse(&again, "again", buf_span(&pem), &err));
	HOLDS(again.n == certfile_count(f, WRITTEN));
	for (size_t i = 0; i < again.n; i++) {
		it = certfile_next(f, WRITTEN, it);
		HOLDS(it->kind == again.items[i].kind &&
		      span_eq(it->der, again.items[i].der));
	}
	certfile_free(&again);
	buf_free(&pem);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct certfile f = {0};
	char text[CERTFILE_TEXT_MAX];
	struct err e = {0};

	if (certfile_parse(&f, "name", span_of(data, size), &e) == E_OK) {
		HOLDS(certfile_unused(&f, 0, text));
		reads_again(&f);
	} else {
		HOLDS(f.n == 0 && strncmp(e.text, "name:", 5) == 0);
		for (const char *c = e.text; *c != '\0'; c++)
			HOLDS(*c >= ' ' && *c <= '~');
	}
	certfile_free(&f);
	return 0;
}
