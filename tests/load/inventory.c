/* quorate-inventory: prints what another CA might export, as PEM: its own
 * certificate, COUNT server certificates, and a CRL that lists every hundredth.
 * The certificates share one RSA-2048 key.  usage: quorate-inventory COUNT */
#include <stdio.h>
#include <stdlib.h>

#include <openssl/pem.h>
#include <openssl/rsa.h>
#include <openssl/x509v3.h>

#define DAY_S 86400L

static void must(int ok)
{
	if (ok > 0)
		return;
	fputs("quorate-inventory: OpenSSL failed\n", stderr);
	exit(1);
}

static void set_extension(X509 *x, X509 *ca, int nid, const char *value)
{
	X509_EXTENSION *ext;
	X509V3_CTX ctx;

	X509V3_set_ctx(&ctx, ca, x, NULL, NULL, 0);
	X509_EXTENSION_free(
	    X509_delete_ext(x, X509_get_ext_by_NID(x, nid, -1)));
	ext = X509V3_EXT_conf_nid(NULL, &ctx, nid, value);
	must(ext != NULL && X509_add_ext(x, ext, -1));
	X509_EXTENSION_free(ext);
}

static void set_subject(X509 *x, const char *cn)
{
	X509_NAME *name = X509_NAME_new();

	must(name != NULL &&
	     X509_NAME_add_entry_by_txt(name, "O", MBSTRING_UTF8,
		 (const unsigned char *)"Example Corporation", -1, -1, 0) &&
	     X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_UTF8,
		 (const unsigned char *)cn, -1, -1, 0) &&
	     X509_set_subject_name(x, name));
	X509_NAME_free(name);
}

static X509 *cert_new(EVP_PKEY *key, X509 *ca, const char *cn)
{
	X509 *x = X509_new();

	must(x != NULL && X509_set_version(x, X509_VERSION_3) &&
	     X509_set_pubkey(x, key) &&
	     X509_gmtime_adj(X509_getm_notBefore(x), -DAY_S) != NULL &&
	     X509_gmtime_adj(X509_getm_notAfter(x), 365 * DAY_S) != NULL);
	set_subject(x, cn);
	must(X509_set_issuer_name(x, X509_get_subject_name(ca ? ca : x)));
	set_extension(x, x, NID_subject_key_identifier, "hash");
	set_extension(x, x, NID_basic_constraints,
	    ca != NULL ? "critical,CA:FALSE" : "critical,CA:TRUE");
	if (ca == NULL)
		return x;
	set_extension(x, ca, NID_authority_key_identifier, "keyid");
	set_extension(x, ca, NID_ext_key_usage, "serverAuth,clientAuth");
	set_extension(x, ca, NID_crl_distribution_points,
	    "URI:http://pki.corp.example/ejbca/publicweb/crls/issuing.crl");
	set_extension(x, ca, NID_info_access,
	    "OCSP;URI:http://pki.corp.example/ejbca/publicweb/status/ocsp");
	return x;
}

static void print_cert(X509 *x, EVP_PKEY *by, long number)
{
	/* The multiplier is odd, so the serials differ. */
	uint64_t serial = (uint64_t)(number + 1) * 0x9e3779b97f4a7c15ULL;

	must(ASN1_INTEGER_set_uint64(X509_get_serialNumber(x), serial));
	must(X509_sign(x, by, EVP_sha256()));
	must(PEM_write_X509(stdout, x));
}

static void add_to_crl(X509_CRL *crl, X509 *x)
{
	X509_REVOKED *entry = X509_REVOKED_new();

	must(entry != NULL &&
	     X509_REVOKED_set_serialNumber(entry, X509_get_serialNumber(x)) &&
	     X509_REVOKED_set_revocationDate(entry, X509_getm_notBefore(x)) &&
	     X509_CRL_add0_revoked(crl, entry));
}

int main(int argc, char **argv)
{
	long count = argc == 2 ? strtol(argv[1], NULL, 10) : 0;
	EVP_PKEY *ca_key = EVP_EC_gen("P-256"), *key = EVP_RSA_gen(2048);
	X509 *ca = cert_new(ca_key, NULL, "Issuing CA");
	X509 *leaf = cert_new(key, ca, "leaf");
	X509_CRL *crl = X509_CRL_new();
	char name[64];

	print_cert(ca, ca_key, 0);
	for (long i = 1; i <= count; i++) {
		snprintf(name, sizeof(name), "DNS:host-%ld.corp.example", i);
		set_subject(leaf, name + sizeof("DNS"));
		set_extension(leaf, ca, NID_subject_alt_name, name);
		print_cert(leaf, ca_key, i);
		if (i % 100 == 0)
			add_to_crl(crl, leaf);
	}
	must(X509_CRL_set_version(crl, X509_CRL_VERSION_2) &&
	     X509_CRL_set_issuer_name(crl, X509_get_subject_name(ca)) &&
	     X509_CRL_set1_lastUpdate(crl, X509_get0_notBefore(ca)) &&
	     X509_CRL_sign(crl, ca_key, EVP_sha256()) &&
	     PEM_write_X509_CRL(stdout, crl));
	X509_CRL_free(crl);
	X509_free(leaf);
	X509_free(ca);
	EVP_PKEY_free(key);
	EVP_PKEY_free(ca_key);
	return fflush(stdout) != 0;
}
