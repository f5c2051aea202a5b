#include "ca/model/words.h"

#include <stdio.h>

#define WORD(symbol, name, bit, ...) [bit] = #name,
#define ROW(symbol, ...) ROW_##symbol,
#define BIT(symbol, ...) | CA_DOOR_##symbol
enum { PROTOCOLS(ROW, ROW) DOORS };
_Static_assert((0 PROTOCOLS(BIT, BIT)) == (1 << DOORS) - 1,
    "the bits in protocols.def have a gap or a repeat");
const char *const door_words[DOORS + 1] = {PROTOCOLS(WORD, WORD)};
const char *const usage_words[] = {
    "server", "client", "ca", "email", "ocsp-signing", NULL};
const char *const key_usage_words[] = {"digital-signature", "non-repudiation",
    "key-encipherment", "data-encipherment", "key-agreement", NULL};
const char *const role_words[] = {"admin", "revoker", "auditor", NULL};
/* These are part of a format: issuer keys are derived from them. */
const char *const key_words[] = {"p256", "p384", "rsa2048", "rsa3072",
    "rsa4096", "ed25519", "mldsa44", "mldsa65", "mldsa87", NULL};

uint32_t words_all(const char *const *words)
{
	uint32_t bits = 0;

	for (unsigned i = 0; words[i] != NULL; i++)
		bits |= 1U << i;
	return bits;
}

uint32_t words_bit(const char *const *words, struct span word)
{
	for (unsigned i = 0; words[i] != NULL; i++)
		if (span_eq_str(word, words[i]))
			return 1U << i;
	return 0;
}

const char *words_text(
    const char *const *words, uint32_t bits, char out[WORDS_MAX])
{
	size_t len = 0;

	out[0] = '\0';
	for (unsigned i = 0; words[i] != NULL && len < WORDS_MAX; i++)
		if ((bits & 1U << i) != 0)
			len += (size_t)snprintf(out + len, WORDS_MAX - len,
			    "%s%s", len == 0 ? "" : ",", words[i]);
	return out;
}

const char *via_word(enum ca_via via)
{
	switch (via) {
	case CA_VIA_TOKEN: return "token";
	case CA_VIA_CERT: return "cert";
	case CA_VIA_NODE: return "node";
	case CA_VIA_POD: return "pod";
	case CA_VIA_KEY: return "key";
	case CA_VIA_SECRET: return "secret";
	case CA_VIA_BINDING: return "binding";
	}
	return "unknown";
}

const char *revoke_word(enum ca_revoke_by by)
{
	switch (by) {
	case CA_REVOKE_SERIAL: return "certificate";
	case CA_REVOKE_IDENTITY: return "identity";
	case CA_REVOKE_POD: return "pod";
	case CA_REVOKE_MANY: return "certificates";
	case CA_REVOKE_MACHINE: return "machine";
	case CA_REVOKE_NAMESPACE: return "namespace";
	case CA_REVOKE_CLUSTER: return "cluster";
	}
	return "unknown";
}
