#include "nowhere.h"

#include <stdlib.h>

#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/obj_mac.h>

#include "pki/x509/der.h"

void nowhere_sign(struct buf *sig, EVP_PKEY *key, struct span msg)
{
	EC_GROUP *group = EC_GROUP_new_by_curve_name(NID_X9_62_prime256v1);
	const BIGNUM *n = EC_GROUP_get0_order(group);
	BIGNUM *d = NULL, *z, *r = BN_new();
	BN_CTX *ctx = BN_CTX_new();
	uint8_t sum[SHA256_LEN], be[32];
	size_t at = der_begin(sig);

	sha256_of(sum, msg);
	z = BN_bin2bn(sum, sizeof(sum), NULL);
	if (EVP_PKEY_get_bn_param(key, OSSL_PKEY_PARAM_PRIV_KEY, &d) != 1 ||
	    BN_mod_inverse(r, d, n, ctx) == NULL ||
	    BN_mod_mul(r, r, z, n, ctx) != 1 || BN_sub(r, n, r) != 1 ||
	    BN_bn2binpad(r, be, sizeof(be)) != sizeof(be))
		abort();
	der_uint(sig, DER_INTEGER, span_of(be, sizeof(be)));
	der_u64(sig, DER_INTEGER, 1);
	der_end(sig, at, DER_SEQUENCE);
	BN_free(d);
	BN_free(z);
	BN_free(r);
	BN_CTX_free(ctx);
	EC_GROUP_free(group);
}
