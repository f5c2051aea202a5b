/* --subject: a refusal has a printable reason, and a name that is taken prints
 * as text that means the same name. */
#include "../fuzz.h"
#include "pki/dn.h"

static bool is_printable(struct span s)
{
	for (size_t i = 0; i < s.len; i++)
		if (s.p[i] < ' ' || s.p[i] > '~')
			return false;
	return s.len > 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct buf der = {0}, text = {0}, again = {0};
	struct err e = {0};

	if (pki_dn_parse(&der, span_of(data, size), &e) != E_OK) {
		HOLDS(e.code == E_INVAL && is_printable(span_str(e.text)));
	} else {
		MUST(pki_dn_text(&text, buf_span(&der), &err));
		HOLDS(is_printable(buf_span(&text)));
		/* OpenSSL knows more attributes by name than the parser. */
		if (pki_dn_parse(&again, buf_span(&text), NULL) == E_OK)
			HOLDS(span_eq(buf_span(&der), buf_span(&again)));
	}
	buf_free(&der);
	buf_free(&text);
	buf_free(&again);
	return 0;
}
