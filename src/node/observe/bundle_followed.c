/* A file is a checksum and then PEM.  The checksum also covers all that must
 * stay the same, so a void file and a damaged one are ignored alike. */
#include "node/observe/bundle_followed.h"

#include <stdio.h>
#include <string.h>

#include "base/log_event.h"
#include "base/text.h"
#include "ca/apply/federation.h"
#include "datadir/datadir.h"
#include "pki/pki.h"

#define NAME_SIZE 96

/* A trust domain can be too long for a file name. */
static const char *name_of(char out[NAME_SIZE], struct span trust_domain)
{
	char hex[2 * SHA256_LEN + 1] = "";
	uint8_t hash[SHA256_LEN];

	sha256_of(hash, trust_domain);
	hex_encode(hex, hash, sizeof(hash));
	(void)snprintf(out, NAME_SIZE, DATADIR_NODE "/followed-%s.bin", hex);
	return out;
}

static void checksum(uint8_t out[SHA256_LEN], const struct ca_view *v,
    const struct ca_bundle *b, struct span pem)
{
	uint64_t changed_ms = ca_view_polled(v, b->trust_domain)->changed_ms;
	struct sha256 h;

	sha256_init(&h);
	sha256_add(&h, &changed_ms, sizeof(changed_ms));
	sha256_of(out, b->endpoint.id);
	sha256_add(&h, out, SHA256_LEN);
	sha256_of(out, pem);
	sha256_add(&h, out, SHA256_LEN);
	for (size_t i = 0; i < b->certs_n; i++)
		sha256_add(&h, b->certs[i].p, b->certs[i].len);
	sha256_end(&h, out);
}

void bundle_followed_add(struct buf *pem, const char *dir,
    const struct ca_view *v, const struct ca_bundle *b)
{
	uint8_t sum[SHA256_LEN];
	char name[NAME_SIZE];
	struct buf file = {0};
	struct err why = {0};
	enum code rc =
	    datadir_get(dir, name_of(name, b->trust_domain), &file, &why);
	struct span all = buf_span(&file);

	if (rc == E_OK && all.len > SHA256_LEN) {
		struct span roots =
		    span_of(all.p + SHA256_LEN, all.len - SHA256_LEN);

		checksum(sum, v, b, roots);
		if (memcmp(sum, all.p, SHA256_LEN) == 0)
			buf_add_span(pem, roots);
	} else if (rc != E_OK && rc != E_NOTFOUND) {
		log_event(EV_federation_failed, "why=\"%s\"", why.text);
	}
	buf_free(&file);
}

void bundle_followed_put(const char *dir, const struct ca_view *v,
    const struct ca_bundle *b, const struct ca_served *got)
{
	struct buf had = {0}, pem = {0}, file = {0};
	uint8_t sum[SHA256_LEN];
	char name[NAME_SIZE];
	struct err why = {0};
	enum code rc = E_OK;

	if (!span_eq(ca_endpoint_domain(&b->endpoint), b->trust_domain))
		return;
	for (size_t i = 0; rc == E_OK && i < got->certs_n; i++)
		rc = pki_pem_add(&pem, "CERTIFICATE", got->certs[i], &why);
	bundle_followed_add(&had, dir, v, b);
	if (rc == E_OK && !span_eq(buf_span(&had), buf_span(&pem))) {
		checksum(sum, v, b, buf_span(&pem));
		buf_add(&file, sum, sizeof(sum));
		buf_add_span(&file, buf_span(&pem));
		if ((rc = buf_check(&file, &why)) == E_OK)
			rc = datadir_put(dir, name_of(name, b->trust_domain),
			    buf_span(&file), 0600, &why);
	}
	if (rc != E_OK)
		log_event(EV_federation_failed, "why=\"%s\"", why.text);
	buf_free(&had);
	buf_free(&pem);
	buf_free(&file);
}

void bundle_followed_drop(const char *dir, struct span trust_domain)
{
	char name[NAME_SIZE];
	struct err why = {0};

	if (datadir_drop(dir, name_of(name, trust_domain), &why) != E_OK)
		log_event(EV_federation_failed, "why=\"%s\"", why.text);
}
