/* A kubeconfig: what is accepted can go into a request, and a refusal has a
 * reason. */
#include <stdlib.h>

#include "base/text.h"
#include "../fuzz.h"
#include "kube/kubeconfig.h"

static bool is_usable(const struct kubeconfig *k)
{
	return text_is_word(span_str(k->host)) && k->port != 0 &&
	       (k->prefix[0] == '\0' ||
		   (k->prefix[0] == '/' &&
		       text_is_word(span_str(k->prefix)))) &&
	       k->roots.len > 0 && text_is_word(buf_span(&k->token));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct kubeconfig k;
	struct err e = {0};

	if (kubeconfig_parse(&k, span_of(data, size), &e) == E_OK
		? !is_usable(&k)
		: e.text[0] == '\0' || k.token.len > 0)
		abort();
	kubeconfig_free(&k);
	return 0;
}
