/* root import --kube-context, before a kubectl that the test plays: it prints
 * the file KIND or KIND.NAME of the desk, if there is one. */
#include "base/clock.h"
#include "base/fs.h"
#include "base/text.h"
#include "desk.h"

#define KUBECTL                                                                \
	"#!/bin/sh\n"                                                          \
	"case \"$7\" in -*) f=$6 ;; *) f=$6.$7 ;; esac\n"                      \
	"! grep -s '^Error' \"${0%/*}/$f\" >&2 || exit 1\n"                    \
	"cat \"${0%/*}/$f\" 2>/dev/null || :\n"

static char view[3000], was[4000];
static struct fake_route routes[] = {
    {"GET /v1/view", 200, view},
    {"POST /v1/admin", 200, "{\"index\":12,\"outcome\":\"ok\"}"},
    {NULL, 0, NULL},
};

static void set_view(const char *cluster, const char *more)
{
	snprintf(view, sizeof(view),
	    "{\"trust_domain\":\"corp.example\",\"clusters\":[{\"name\":"
	    "\"east-1\"%s}]%s}",
	    cluster, more);
}

void before_each(void)
{
	char path[2 * PATH_MAX];

	if (was[0] == '\0')
		snprintf(was, sizeof(was), "%s", getenv("PATH"));
	desk_begin(routes);
	desk_put("kubectl", span_str(KUBECTL), 0755);
	snprintf(path, sizeof(path), "%s:%s", desk_top, was);
	setenv("PATH", path, 1);
	set_view("", "");
}

void after_each(void)
{
	desk_end();
	setenv("PATH", was, 1);
}

/* ---- The CA of an istiod ---- */

static void put_secret(const char *name, bool with_key, const char *root)
{
	FREED struct buf text = {0}, pem = {0}, path = {0};
	static const char *const files[] = {"other.pem", "other.key"};

	buf_printf(&text, "{\"data\":{\"root-cert.pem\":\"%s\"", root);
	for (int i = 0; i < 1 + with_key; i++) {
		buf_clear(&path);
		buf_clear(&pem);
		buf_printf(&path, "%s/%s", desk_top, files[i]);
		assert_true(buf_add_u8(&path, 0));
		MUST(fs_read((char *)path.p, 10000, &pem, &err));
		buf_printf(&text, ",\"ca-%s.pem\":\"", i == 0 ? "cert" : "key");
		assert_true(base64_encode(&text, buf_span(&pem), BASE64_STD));
		buf_printf(&text, "\"");
	}
	buf_printf(&text, "}}");
	desk_put(name, buf_span(&text), 0600);
}

#define IMPORT "root import --kube-context East_1 --passphrase-file @/phrase"

/* Its CA is below another one, and certifies no CAs itself. */
static void put_small_ca(EVP_PKEY *root_key, struct span root)
{
	EVP_PKEY *key;
	FREED struct buf spki = {0}, der = {0}, pem = {0};

	MUST(pki_key_new(CA_KEY_P256, &key, &err));
	MUST(pki_key_spki(&spki, key, &err));
	MUST(pki_issuer_make(&der, root_key, root, buf_span(&spki),
	    span_str("corp.example"), span_str("small"), clock_unix_ms() / 1000,
	    86400, false, &err));
	MUST(pki_pem_add(&pem, "CERTIFICATE", buf_span(&der), &err));
	desk_put("other.pem", buf_span(&pem), 0644);
	buf_clear(&pem);
	MUST(pki_key_to_pem(&pem, key, &err));
	desk_put("other.key", buf_span(&pem), 0600);
	EVP_PKEY_free(key);
}

TEST(an_istiod_whose_ca_cannot_vouch_is_refused)
{
	FREED struct buf root = {0}, text = {0};
	EVP_PKEY *key = desk_root(&root);

	put_small_ca(key, buf_span(&root));
	put_secret("secret.cacerts", true, "");
	desk_expect(IMPORT, EXIT_FAILED, "is below quorate's own root already");
	desk_put("secret.cacerts", SPAN_EMPTY, 0600);
	EVP_PKEY_free(key);
	buf_clear(&root);
	MUST(pki_key_new(CA_KEY_P256, &key, &err));
	MUST(pki_root_make(
	    &root, key, span_str("old.example"), clock_unix_ms() / 1000, &err));
	put_small_ca(key, buf_span(&root));
	EVP_PKEY_free(key);
	desk_expect(IMPORT, EXIT_FAILED,
	    "there is no secret istio-ca-secret in namespace istio-system");
	put_secret("secret.istio-ca-secret", false, "");
	desk_expect(IMPORT, EXIT_FAILED, "the CA of istiod in context East_1");
	put_secret("secret.istio-ca-secret", true, "");
	desk_expect(IMPORT, EXIT_FAILED, "allows too few CAs below it");
	put_secret("secret.cacerts", true, "bm9uZQ==");
	desk_expect(IMPORT, EXIT_FAILED, "cacerts/root-cert.pem: it holds no");
	assert_true(base64_encode(&text, buf_span(&root), BASE64_STD) &&
		    buf_add_u8(&text, 0));
	put_secret("secret.cacerts", true, (const char *)text.p);
	desk_expect(IMPORT, EXIT_FAILED, "give that root's key with --ca-key");
	assert_false(desk_was_posted());
}
