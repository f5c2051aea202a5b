/* The names of the mounts of Vault's API in node.yaml. */
#include "../test.h"

#include "config/config.h"

static struct config c;

static enum code parse(const char *vault)
{
	FREED struct buf text = {0};

	config_free(&c);
	buf_printf(&text,
	    "trust_domain: td.example\ncluster: east\nlisten: 127.0.0.1\n"
	    "vault: %s\n",
	    vault);
	return config_parse(&c, buf_span(&text), "node.yaml", &err);
}

TEST(a_mount_is_read_as_vault_prints_it)
{
	MUST(parse("{pki_mounts: [pki_int/, /pki/prod], "
		   "kubernetes_mounts: [auth/k8s/east/]}"));
	assert_string_equal(c.vault_pki_mounts.v[0], "pki_int");
	assert_string_equal(c.vault_pki_mounts.v[1], "pki/prod");
	assert_string_equal(c.vault_kubernetes_mounts.v[0], "k8s/east");
	config_free(&c);
}

TEST(a_mount_that_could_not_be_reached_is_refused)
{
	static const char *const rows[][2] = {
	    {"{pki_mounts: ['a b']}", "\"a b\" is not a mount's name"},
	    {"{pki_mounts: [/]}", "is not a mount's name"},
	    {"{pki_mounts: [a//b]}", "is not a mount's name"},
	    {"{pki_mounts: [a/../b]}", "is not a mount's name"},
	    {"{pki_mounts: [certs]}", "paths below \"certs\""},
	    {"{pki_mounts: [sys/pki]}", "paths below \"sys/pki\""},
	    {"{cert_mounts: [token]}", "paths below \"token\""},
	    {"{cert_mounts: [approle]}", "of the method approle"},
	    {"{cert_mounts: [a], approle_mounts: [a/]}", "of the method cert"},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		REFUSED(parse(rows[i][0]), E_INVAL, rows[i][1]);
}
