/* What a node takes from a remote secret, and what it refuses. */
#include "../test.h"

#include "kube/kubeconfig.h"

#define SERVER "server: 'https://api.example:6443', "
#define ROOTS "certificate-authority-data: cm9vdHM=, "
#define TOKEN "token: s3cret, "

static struct kubeconfig k;

void after_each(void)
{
	kubeconfig_free(&k);
}

/* The current context is not the first, and its entries have other names. */
static struct span config_with(const char *cluster, const char *user)
{
	static char text[2000];

	snprintf(text, sizeof(text),
	    "clusters:\n"
	    "- {name: other, cluster: {insecure-skip-tls-verify: true}}\n"
	    "- {name: k, cluster: {%s}}\n"
	    "contexts:\n"
	    "- {name: other, context: {cluster: other, user: other}}\n"
	    "- {name: west, context: {cluster: k, user: u}}\n"
	    "current-context: west\n"
	    "users:\n"
	    "- {name: other, user: {exec: {command: x}}}\n"
	    "- {name: u, user: {%s}}\n",
	    cluster, user);
	return span_str(text);
}

TEST(the_current_context_gives_the_server_and_the_token)
{
	MUST(kubeconfig_parse(&k,
	    config_with(SERVER ROOTS "tls-server-name: kubernetes, "
				     "insecure-skip-tls-verify: false",
		TOKEN "exec: null"),
	    &err));
	assert_string_equal(k.host, "api.example");
	assert_int_equal(k.port, 6443);
	assert_string_equal(k.server_name, "kubernetes");
	assert_true(span_eq_str(buf_span(&k.roots), "roots"));
	assert_true(span_eq_str(buf_span(&k.token), "s3cret"));
}

TEST(a_server_may_lack_a_port_and_have_a_path)
{
	MUST(kubeconfig_parse(&k,
	    config_with(ROOTS "server: 'https://[::1]/k8s/c-1/'", TOKEN),
	    &err));
	assert_string_equal(k.host, "[::1]");
	assert_int_equal(k.port, 443);
	assert_string_equal(k.prefix, "/k8s/c-1");
}

TEST(plugins_other_files_and_unverified_tls_are_refused)
{
	static const struct {
		const char *cluster, *user, *why;
	} rows[] = {
	    {SERVER ROOTS, TOKEN "exec: {command: aws}", "runs no plugins"},
	    {SERVER ROOTS, "auth-provider: {name: gcp}", "runs no plugins"},
	    {SERVER ROOTS, "tokenFile: /token", "reads no other file"},
	    {SERVER ROOTS, "client-certificate-data: AA==", "only tokens"},
	    {SERVER ROOTS, TOKEN "as: admin", "impersonates nobody"},
	    {SERVER "insecure-skip-tls-verify: true", TOKEN, "verifies TLS"},
	    {SERVER ROOTS "insecure-skip-tls-verify: yes", TOKEN,
		"verifies TLS"},
	    {SERVER "certificate-authority: /ca", TOKEN, "reads no other file"},
	    {SERVER ROOTS "proxy-url: 'socks5://p'", TOKEN, "SOCKS is not"},
	};

	for (size_t i = 0; i < ROWS(rows); i++)
		REFUSED(kubeconfig_parse(&k,
			    config_with(rows[i].cluster, rows[i].user), &err),
		    E_UNSUPPORTED, rows[i].why);
}

TEST(an_incomplete_entry_is_refused_without_quoting_a_credential)
{
	static const struct {
		const char *cluster, *user, *why;
	} rows[] = {
	    {ROOTS "server: 'http://api.example'", TOKEN, "https://HOST"},
	    {ROOTS "server: 'https://u:s3cret@api.example'", TOKEN,
		"https://HOST"},
	    {ROOTS "server: 'https://api.example/?a'", TOKEN, "https://HOST"},
	    {SERVER, TOKEN, "no certificate-authority-data"},
	    {SERVER ROOTS "tls-server-name: a b", TOKEN, "not a host name"},
	    {SERVER ROOTS, "", "no valid token"},
	    {SERVER ROOTS, "token: \"s3cret\\r\\nx: y\"", "no valid token"},
	    {SERVER ROOTS, "token: \"s3cret\\0\"",
		"line 10: a string contains a NUL"},
	    {SERVER ROOTS, TOKEN TOKEN, "line 10: duplicate key"},
	};

	for (size_t i = 0; i < ROWS(rows); i++) {
		REFUSED(kubeconfig_parse(&k,
			    config_with(rows[i].cluster, rows[i].user), &err),
		    E_INVAL, rows[i].why);
		assert_null(strstr(err.text, "s3cret"));
	}
}

TEST(other_text_is_refused_with_the_reason)
{
	static const struct {
		const char *text, *why;
	} rows[] = {
	    {"", "empty"},
	    {"words", "current-context"},
	    {"kind: Secret\nstringData: {}", "manifest of a Secret"},
	    {"a: [", "not YAML"},
	    {"a: b\nc: *x", "line 2: the alias"},
	    {"[a]: b", "must be a word"},
	};
	static uint8_t large[KUBECONFIG_MAX + 1];

	for (size_t i = 0; i < ROWS(rows); i++)
		REFUSED(kubeconfig_parse(&k, span_str(rows[i].text), &err),
		    E_INVAL, rows[i].why);
	REFUSED(kubeconfig_parse(&k, span_of(large, sizeof(large)), &err),
	    E_INVAL, "larger than 256 KiB");
}

/* Property, with fixed seeds: three changed bytes never yield an incomplete
 * result, or a token that could not stand in a header. */
TEST(a_damaged_file_is_refused_or_usable)
{
	struct span good = config_with(SERVER ROOTS, TOKEN);
	unsigned accepted = 0;
	uint8_t text[2000];

	for (unsigned seed = 1; seed <= 5000; seed++) {
		unsigned dice = seed;
		struct err e = {0};

		memcpy(text, good.p, good.len);
		for (int i = 0; i < 3; i++)
			text[(size_t)rand_r(&dice) % good.len] =
			    (uint8_t)(rand_r(&dice) % 128);
		if (kubeconfig_parse(&k, span_of(text, good.len), &e) != E_OK) {
			assert_true(e.text[0] != '\0' && k.token.len == 0);
			continue;
		}
		accepted++;
		assert_true(k.host[0] != '\0' && k.port != 0);
		assert_true(k.roots.len > 0 && k.token.len > 0);
		for (size_t i = 0; i < k.token.len; i++)
			assert_in_range(k.token.p[i], '!', '~');
		kubeconfig_free(&k);
	}
	assert_in_range(accepted, 1, 4999);
}
