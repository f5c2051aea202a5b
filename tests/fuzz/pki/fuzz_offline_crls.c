/* The file offline-crls.der, and an uploaded CRL with any content that its
 * issuer signed.  The entries of a CRL that is found must be readable, because
 * apply stops otherwise. */
#include <stdlib.h>

#include "../../unit/pki/domain.h"
#include "../fuzz.h"
#include "pki/crl_overlay.h"

static struct domain domain;
static size_t in_files, once_signed; /* CRLs that were found */

static bool finds(struct span file)
{
	struct ca_issuer issuer = {.cert = buf_span(&domain.issuer[0])};
	struct ca_crl logged = {.number = 1};
	const struct ca_view v = {
	    .issuers = &issuer, .issuers_n = 1, .crls = &logged, .crls_n = 1};
	struct ca_offline_crl crl;
	struct ca_revoked *rows;
	size_t n;

	if (!crl_overlay_offline(&v, file, issuer.key_id, &crl))
		return false;
	MUST(pki_crl_tbs_rows(crl.tbs, &rows, &n, &err));
	free(rows);
	if (n != crl.facts.entries || crl.facts.number <= logged.number)
		abort();
	return true;
}

int fuzz_end(void)
{
	return in_files == 0 || once_signed == 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct span in = span_of(data, size);
	FREED struct buf sig = {0}, der = {0};

	if (domain.root.len == 0) {
		MUST(pki_start(&err));
		domain_make(&domain);
	}
	in_files += finds(in);
	domain_sign(&domain, &sig, KEY_ISSUER, in, SIGN_WELL);
	if (pki_crl_der(&der, in, buf_span(&sig), NULL) == E_OK)
		once_signed += finds(buf_span(&der));
	return 0;
}
