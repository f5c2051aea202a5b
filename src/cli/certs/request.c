/* quorate request: a certificate, as a workload gets it. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/fs.h"
#include "ca/model/words.h"
#include "cli/cleanup.h"
#include "cli/term/input.h"
#include "cli/term/leaf.h"
#include "cli/term/output.h"
#include "cli/session/session.h"

#define TOKEN_MAX 65536

static enum code take_token(const struct cli_args *a, char **out, struct err *e)
{
	const char *file;
	CLEANUP(pki_wipe) struct buf text = {0};
	enum code rc = cli_need(a, "--token-file", &file, e);

	*out = NULL;
	if (rc != E_OK)
		return rc;
	if (strcmp(file, "-") == 0)
		file = "/dev/stdin";
	rc = input_token(file, TOKEN_MAX, &text, e);
	if (rc == E_OK && (text.len == 0 || memchr(text.p, '\n', text.len)))
		rc = err_set(e, E_INVAL,
		    "%s does not contain a service-account token; inside a "
		    "pod, use /var/run/secrets/tokens/istio-token",
		    file);
	if (rc == E_OK) {
		*out = span_dup_str(buf_span(&text));
		if (*out == NULL)
			rc = err_set(e, E_INVAL, "%s is not text", file);
	}
	return rc;
}

/* ---- The key and its CSR ---- */

static enum code key_kind(
    const struct cli_args *a, enum ca_key_kind *out, struct err *e)
{
	const char *v = cli_value(a, "--type");
	uint32_t kind;

	if (v == NULL)
		v = "p256";
	kind = words_bit(key_words, span_str(v));
	*out = (enum ca_key_kind)kind;
	if (kind == CA_KEY_P384)
		fputs("warning: some mesh proxies reject P-384 keys; test "
		      "yours, or use p256\n",
		    a->err);
	if (kind != 0)
		return E_OK;
	return cli_usage(e,
	    "--type %s: expected p256, p384, rsa2048, rsa3072 or rsa4096", v);
}

/* The key is on disk before anybody certifies it. */
static enum code new_key(
    const struct cli_args *a, const char *file, struct buf *csr, struct err *e)
{
	enum ca_key_kind kind;
	CLEANUP(EVP_PKEY_freep) EVP_PKEY *key = NULL;
	CLEANUP(pki_wipe) struct buf pem = {0};
	enum code rc = key_kind(a, &kind, e);

	if (rc == E_OK)
		rc = pki_key_new(kind, &key, e);
	if (rc == E_OK)
		rc = pki_key_to_pem(&pem, key, e);
	if (rc == E_OK)
		rc = pki_csr_make(csr, key, SPAN_EMPTY, NULL, 0, e);
	if (rc == E_OK) {
		rc = fs_create(file, buf_span(&pem), 0600, e);
		if (rc == E_EXISTS)
			err_set(e, rc,
			    "%s already exists, and keys are never "
			    "overwritten: give --new-key another file name",
			    file);
	}
	return rc;
}

/* Only the CSR leaves this machine, whatever else its file holds. */
static enum code read_csr(
    const struct cli_args *a, const char *file, struct buf *pem, struct err *e)
{
	CLEANUP(certfile_free) struct certfile f = {0};
	struct span der;
	enum code rc = input_items(a, file, CERTFILE_CSR,
	    CERTFILE_KEY | CERTFILE_ENCRYPTED_KEY, &f, e);

	if (rc == E_OK)
		rc = certfile_one(&f, CERTFILE_CSR, &der, e);
	if (rc == E_OK)
		rc = pki_pem_add(pem, "CERTIFICATE REQUEST", der, e);
	return rc;
}

static enum code take_csr(
    const struct cli_args *a, struct buf *csr, const char **made, struct err *e)
{
	const char *file = cli_value(a, "--csr");
	const char *key = cli_value(a, "--new-key");
	enum code rc;

	*made = NULL;
	if ((file == NULL) == (key == NULL))
		return cli_usage(e, "give --csr FILE or --new-key FILE");
	if (file != NULL)
		return read_csr(a, file, csr, e);
	rc = new_key(a, key, csr, e);
	if (rc == E_OK)
		*made = key;
	return rc;
}

/* ---- The answer ---- */

static enum code print_leaf(
    struct cli_args *a, struct span chain, const char *server, struct err *e)
{
	const char *file = cli_value(a, "--out");
	FILE *f = file != NULL ? a->out : a->err;
	struct leaf l;
	enum code rc = leaf_read(chain, &l, e);

	if (rc == E_OK && file != NULL)
		rc = fs_write(file, chain, 0644, e);
	if (rc != E_OK)
		return rc;
	if (a->form == FORM_JSON)
		return output_pack(a, e, "{s:s, s:s, s:s, s:s, s:s, s:s, s:s%}",
		    "serial", l.serial, "identity", l.identity, "not_before",
		    l.not_before, "not_after", l.not_after, "issuer", l.issuer,
		    "server", server, "chain", chain.p, chain.len);
	fprintf(f, "serial    %s\nidentity  ", l.serial);
	output_text(f, l.identity);
	fprintf(
	    f, "\nvalid     %s to %s\nissuer    ", l.not_before, l.not_after);
	output_text(f, l.issuer);
	fprintf(f, "\nfrom      %s\n", server);
	if (file == NULL)
		fprintf(a->out, "%.*s", (int)chain.len, (const char *)chain.p);
	return E_OK;
}

static enum code ask(struct cli_args *a, struct session *s,
    struct client_cert_request *r, struct err *e)
{
	const char *made = NULL;
	char server[300];
	CLEANUP(buf_free) struct buf csr = {0}, chain = {0};
	enum code rc;

	rc = take_csr(a, &csr, &made, e);
	r->csr = buf_span(&csr);
	if (rc == E_OK)
		rc = client_certificate(s->client, r, &chain, server, e);
	if (rc == E_OK)
		rc = print_leaf(a, buf_span(&chain), server, e);
	if (rc != E_OK && made != NULL)
		unlink(made);
	return rc;
}

static enum code run(struct cli_args *a, struct err *e)
{
	const char *ttl = cli_value(a, "--ttl");
	struct client_cert_request r = {.cluster = cli_value(a, "--cluster")};
	struct session *s;
	uint64_t ttl_s = 0;
	char *token = NULL;
	enum code rc;

	if ((ttl != NULL && (rc = cli_duration(ttl, &ttl_s, e)) != E_OK) ||
	    (rc = take_token(a, &token, e)) != E_OK)
		return rc;
	r.token = token;
	r.ttl_s = (int64_t)ttl_s;
	rc = session_open(&s, a, SESSION_ANYONE, e);
	if (rc == E_OK)
		rc = ask(a, s, &r, e);
	free(token);
	return rc;
}

const struct cli_command cli_request[] = {
    {"request", NULL, NULL, 0, 0,
	"request a workload certificate with a service-account token", run,
	{{"--csr", "FILE", "an existing CSR, PEM or DER", CLI_TARGET},
	    {"--new-key", "FILE",
		"generate a key in FILE (mode 600) and request a certificate "
		"for it",
		CLI_PLAIN},
	    {"--type", "KIND", "p256, p384, rsa2048, rsa3072, rsa4096 (p256)",
		CLI_PLAIN},
	    {"--token-file", "FILE", "service-account token; - is stdin",
		CLI_PLAIN},
	    {"--cluster", "NAME",
		"cluster of the service-account token (default: found by its "
		"signing key)",
		CLI_PLAIN},
	    {"--out", "FILE",
		"write the certificate chain to FILE, not to stdout",
		CLI_PLAIN},
	    {"--ttl", "DURATION", "lifetime; policy may shorten it", CLI_PLAIN},
	    SESSION_ROOT_OPTIONS, {0}},
	.page = "docs/tutorials/first-hour.md",
	.examples = {{"Generate a key, and get a certificate for the token's "
		      "service account",
	    "--new-key cart.key --token-file cart.token --out cart.pem"}}},
    {0},
};
