/* quorate init: a new trust domain and its first node. */
#include <limits.h>
#include <string.h>

#include "base/clock.h"
#include "base/text.h"
#include "ca/apply/upgrade.h"
#include "ca/model/issuer_exts.h"
#include "cli/founding/init_admins.h"
#include "cli/founding/init_chart.h"
#include "cli/keys/ca_key.h"
#include "cli/keys/key_uri.h"
#include "cli/keys/kms_file.h"
#include "cli/keys/passphrase.h"
#include "cli/keys/pkcs11.h"
#include "cli/kube/kube_node.h"
#include "cli/policy/policy_options.h"
#include "cli/roots/init_root.h"
#include "cli/roots/new_root.h"
#include "cli/term/output.h"
#include "cli/term/shell_word.h"
#include "datadir/pending.h"
#include "datadir/stage.h"

static enum code default_admin_dir(
    const struct cli_args *a, char out[PATH_MAX], struct err *e)
{
	const char *trust_domain = cli_value(a, "--trust-domain");
	CLEANUP(kube_node_close) struct kube_node k = {0};
	enum code rc;

	if (trust_domain == NULL && kube_node_is_meant(a)) {
		rc = kube_node_open(&k, a, e);
		trust_domain = k.config.trust_domain;
	} else {
		rc = cli_need(a, "--trust-domain", &trust_domain, e);
	}
	return rc == E_OK ? session_default_dir(out, trust_domain, e) : rc;
}

static enum code admin_dir(
    const struct cli_args *a, char out[PATH_MAX], struct err *e)
{
	const char *dir = cli_value(a, "--admin");

	if (dir == NULL)
		dir = cli_value(a, "--identity");
	if (dir == NULL)
		return default_admin_dir(a, out, e);
	if (snprintf(out, PATH_MAX, "%s", dir) >= PATH_MAX)
		return err_set(e, E_INVAL, "--admin is too long");
	return E_OK;
}

/* ---- What there is now ---- */

static void print_keys(FILE *f, const struct datadir_init *p)
{
	const char *note =
	    p->root_key.uri == NULL
		? "root.key is encrypted with the passphrase; keep an "
		  "offline backup of this directory"
	    : kms_is_uri(span_str(p->root_key.uri))
		? "the root key exists only in the KMS; protect it from "
		  "deletion"
		: "the root key exists only in the HSM; back up the HSM";

	if (p->root_key_dir == NULL)
		fprintf(f, "  operator  %s  (%s)\n", p->admin_dir, note);
	else
		fprintf(f, "  root key  %s  (%s)\n  operator  %s\n",
		    p->root_key_dir, note, p->admin_dir);
	init_admins_print(f, p);
}

static void print_next(struct cli_args *a, const struct datadir_init *p,
    const struct datadir_made *made, const char *root)
{
	bool here = p->data_dir != NULL;

	fprintf(a->out,
	    "Trust domain %s is ready; cluster %s has its first node.\n\n"
	    "  node      %s%s\n",
	    p->trust_domain, p->cluster, here ? "" : "kubectl --context ",
	    here ? p->data_dir : cli_value(a, "--kube-context"));
	print_keys(a->out, p);
	fprintf(a->out, "  API       %s\n  root      sha256:%s\n", made->server,
	    root);
	corporate_print(a->out, &p->upstream);
	fputs("\nNext:\n", a->out);
	if (here)
		fprintf(a->out,
		    "  quorated --data %s\n"
		    "  quorate --identity %s cluster set-jwks %s --jwks FILE   "
		    "# kubectl get --raw /openid/v1/jwks\n"
		    "  quorate --identity %s token create --cluster NAME   "
		    "# for the next cluster's node\n",
		    SHELL_WORD(p->data_dir), SHELL_WORD(p->admin_dir),
		    p->cluster, SHELL_WORD(p->admin_dir));
	else
		fprintf(a->out,
		    "  quorate --identity %s status\n"
		    "  quorate --identity %s issuer approve NAME "
		    "--kube-context CONTEXT   # the next cluster, once the "
		    "chart is installed there\n",
		    SHELL_WORD(p->admin_dir), SHELL_WORD(p->admin_dir));
	if (p->offline_window_s != 0) {
		fputs("\nThe policy has an offline window: nodes keep issuing "
		      "without a quorum.\nquorate policy get shows for how "
		      "long.\n",
		    a->out);
		return;
	}
	fprintf(a->out,
	    "\nA single node has no high availability. Three clusters "
	    "survive the loss of any\n"
	    "one; two clusters need a third node as a witness node (%s),\n"
	    "or an offline window (quorate policy set --offline-window 72h).\n",
	    here ? "quorate join --witness" : "the chart's witness=true");
}

static void warn_loopback(
    const struct cli_args *a, const struct datadir_made *made)
{
	const char *at = made->mesh_address;

	if (strncmp(at, "127.", 4) == 0 || strncmp(at, "[::1]", 5) == 0 ||
	    strncmp(at, "localhost:", 10) == 0)
		fprintf(a->err,
		    "Warning: this node's peer address is %s, which no "
		    "other machine can reach.\n"
		    "Unless this is a trial on one machine, replace that "
		    "address throughout its node.yaml,\n"
		    "start it, and run quorate member set-address 1 "
		    "ADDRESS.\n",
		    at);
}

/* A root key in an HSM is not sealed, so the flag weakens nothing there. */
static void warn_cheap_sealing(
    const struct cli_args *a, const struct datadir_init *p)
{
	if (p->cheap && p->root_key.uri == NULL && !p->pending)
		fprintf(a->err,
		    "Warning: --cheap-sealing makes the passphrase of root.key "
		    "much cheaper to guess.\nIt is for tests only. For real "
		    "use, create the trust domain without it.\n");
}

static enum code print_made(struct cli_args *a, const struct datadir_init *p,
    const struct datadir_made *made, struct err *e)
{
	char root[2 * SHA256_LEN + 1];

	hex_encode(root, made->root_sha256, SHA256_LEN);
	warn_loopback(a, made);
	warn_cheap_sealing(a, p);
	init_admins_warn(a->err, p);
	if (a->form == FORM_JSON)
		return output_pack(a, e,
		    "{s:s, s:s, s:s?, s:s, s:s, s:s, s:o*, s:o, s:i, s:s}",
		    "trust_domain", p->trust_domain, "cluster", p->cluster,
		    "data", p->data_dir, "admin", p->admin_dir, "server",
		    made->server, "root_sha256", root, "chain",
		    corporate_json(&p->upstream), "administrators",
		    init_admins_json(p), "admin_signatures",
		    (int)p->admin_signatures, "root_key_dir",
		    init_root_key_dir(p));
	print_next(a, p, made, root);
	return E_OK;
}

/* --settle into *settle_ms, which p then points to. */
static enum code take_settle(const struct cli_args *a, struct datadir_init *p,
    uint64_t *settle_ms, struct err *e)
{
	const char *v = cli_value(a, "--settle");
	enum code rc;

	if (v == NULL)
		return E_OK;
	rc = cli_duration(v, settle_ms, e);
	*settle_ms *= 1000;
	p->settle_ms = settle_ms;
	return rc;
}

static enum code take_window(const struct cli_args *a,
    const struct kube_node *k, struct datadir_init *p, struct err *e)
{
	const char *v = cli_value(a, "--offline-window");
	enum code rc;

	if (v != NULL)
		return cli_duration(v, &p->offline_window_s, e);
	if (k->offline_window[0] == '\0')
		return E_OK;
	rc = cli_duration(k->offline_window, &p->offline_window_s, e);
	return rc == E_OK ? rc : err_wrap(e, rc, "the chart's offlineWindow");
}

static enum code check_level(const struct datadir_init *p, struct err *e)
{
	enum code rc = E_OK;

	if (p->level == 0)
		return E_OK;
	if (ca_issuer_exts_any(&p->issuer_exts))
		rc = ca_level_check(
		    p->level, CA_LEVEL_1_1, "an --issuer- option", e);
	if (rc == E_OK && p->key_copies)
		rc = ca_level_check(p->level, CA_LEVEL_1_3, "--key-copies", e);
	if (rc == E_OK && p->recovery_cluster.len > 0)
		rc = ca_level_check(
		    p->level, CA_LEVEL_1_2, "--recovery-cluster", e);
	return rc;
}

/* The options that mean the same as those of `policy set`. */
static enum code take_policy(
    const struct cli_args *a, struct datadir_init *p, struct err *e)
{
	static const enum policy_row rows[] = {POLICY_issuer_crl_url,
	    POLICY_issuer_aia_url, POLICY_issuer_policies,
	    POLICY_recovery_cluster, POLICY_key_copies};
	struct ca_policy given = {0};
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < sizeof(rows) / sizeof(*rows); i++)
		rc = policy_option(a, rows[i], &given, e);
	p->issuer_exts = given.issuer_exts;
	p->key_copies = given.key_copies;
	p->recovery_cluster = given.recovery_cluster;
	return rc == E_OK ? check_level(p, e) : rc;
}

/* ---- A first node that the Helm chart installed ---- */

static bool is_half_done(const char *admin)
{
	return datadir_has(admin, DATADIR_FOUNDING);
}

static enum code take_place(const struct cli_args *a, struct kube_node *k,
    struct datadir_init *p, struct err *e)
{
	enum code rc;

	if (!kube_node_is_meant(a)) {
		rc = cli_need(a, "--trust-domain", &p->trust_domain, e);
		/* A request can go out before the first node has a place. */
		if (cli_value(a, "--csr") != NULL &&
		    cli_value(a, "--cluster") == NULL &&
		    cli_value(a, "--data") == NULL)
			return rc;
		if (rc == E_OK)
			rc = cli_need(a, "--cluster", &p->cluster, e);
		return rc == E_OK ? cli_need(a, "--data", &p->data_dir, e) : rc;
	}
	if (cli_value(a, "--trust-domain") != NULL ||
	    cli_value(a, "--cluster") != NULL || cli_value(a, "--data") != NULL)
		return cli_usage(e,
		    "--trust-domain, --cluster and --data cannot be "
		    "combined with --kube-context: the Helm chart sets them");
	rc = kube_node_open(k, a, e);
	p->trust_domain = k->config.trust_domain;
	p->cluster = k->config.cluster;
	p->ask = init_chart_ask;
	p->ctx = k;
	return rc;
}

/* ---- The command ---- */

static enum key_place place_of(const struct operator_token_key *k)
{
	return key_uri_place(k->uri != NULL ? span_str(k->uri) : SPAN_EMPTY);
}

static enum code create(struct cli_args *a, struct kube_node *k,
    struct datadir_init *p, struct err *e)
{
	struct datadir_made made = {0};
	enum code rc;

	p->root_place = place_of(&p->root_key);
	p->operator_place = place_of(&p->operator_key);
	rc = datadir_init(p, &made, e);
	if (rc == E_OK && p->ask != NULL) {
		kube_node_warn_host(k, a->err);
		rc = init_chart_hand_over(k, p->admin_dir, a->err, e);
	}
	if (rc == E_OK)
		rc = datadir_drop(p->admin_dir, DATADIR_INIT_OPTIONS, e);
	return rc == E_OK ? print_made(a, p, &made, e) : rc;
}

/* After an interruption: only the node still lacks its part. */
static enum code resume(struct cli_args *a, struct kube_node *k,
    struct init_admins *admins, struct datadir_init *p, struct err *e)
{
	enum code rc = init_admins_recall(admins, a, p, e);

	if (rc == E_OK)
		rc = init_chart_hand_over(k, p->admin_dir, a->err, e);
	if (rc == E_OK)
		rc = datadir_drop(p->admin_dir, DATADIR_INIT_OPTIONS, e);
	if (rc != E_OK)
		return rc;
	init_admins_warn(a->err, p);
	fprintf(a->out, "The node has its identity now.\n");
	init_admins_print(a->out, p);
	return E_OK;
}

static enum code request(struct cli_args *a, const struct datadir_init *p,
    struct span subject, struct err *e)
{
	enum code rc = datadir_init_key(p, e);

	if (rc != E_OK)
		return rc;
	warn_cheap_sealing(a, p);
	init_admins_warn(a->err, p);
	return csr_write(a,
	    &(struct csr_request){.key = p->root_key.key,
		.subject = subject,
		.dir = init_root_key_dir(p),
		.admin = p->admin_dir,
		.key_file = "root.key",
		.command = "quorate init"},
	    e);
}

/* Release 1.1 accepted one key of an HSM for both. */
static enum code take_operator_key(
    const struct cli_args *a, struct datadir_init *p, struct err *e)
{
	CLEANUP(buf_free) struct buf root = {0}, ours = {0};
	enum code rc = key_uri_take_operator(a, &p->operator_key, e);

	if (rc != E_OK || p->operator_key.uri == NULL ||
	    !kms_is_uri(span_str(p->operator_key.uri)))
		return rc;
	if ((rc = pki_key_spki(&root, p->root_key.key, e)) == E_OK &&
	    (rc = pki_key_spki(&ours, p->operator_key.key, e)) == E_OK &&
	    span_eq(buf_span(&root), buf_span(&ours)))
		rc = err_set(e, E_CONFLICT,
		    "--operator-key names the root key, which can add "
		    "administrators alone; create another key in the KMS");
	return rc;
}

/* A wrong setting is reported when the node is made. */
static bool is_protocols_only(
    const struct kube_node *k, const struct datadir_init *p)
{
	struct config c = {0};
	bool only;

	if (p->ask != NULL)
		return k->config.kubernetes_protocols_only;
	only = p->cluster != NULL &&
	       config_make(&c, p->trust_domain, p->cluster, p->set, p->set_n,
		   NULL) == E_OK &&
	       c.kubernetes_protocols_only;
	config_free(&c);
	return only;
}

static enum code make(struct cli_args *a, struct kube_node *k,
    struct init_admins *admins, struct datadir_init *p, struct err *e)
{
	struct init_root root = {.protocols_only = is_protocols_only(k, p)};
	enum code rc;

	pending_settle(p->admin_dir, p->data_dir);
	if (p->ask != NULL && is_half_done(p->admin_dir))
		return resume(a, k, admins, p, e);
	rc = init_admins_take(admins, a, p, e);
	if (rc == E_OK)
		rc = init_root_take(&root, a, p, e);
	if (rc == E_OK && cli_value(a, "--csr") != NULL)
		rc = request(a, p, buf_span(&root.subject), e);
	else if (rc == E_OK && (rc = take_operator_key(a, p, e)) == E_OK)
		rc = create(a, k, p, e);
	init_root_free(&root);
	return rc;
}

static void warn_unused(const struct cli_args *a)
{
	static const char chart[] =
	    "with --kube-context: set it in the Helm chart's values";

	if (kube_node_is_meant(a)) {
		option_warn_unused(a, "--listen", chart);
		option_warn_unused(a, "--set", chart);
	} else if (cli_flag(a, "--data")) {
		option_warn_unused(a, "--kube-namespace", "with --data");
		option_warn_unused(a, "--kube-release", "with --data");
	}
	if (!cli_flag(a, "--ca-key"))
		option_warn_unused(
		    a, "--ca-key-password-file", "without --ca-key");
}

static enum code run_with(
    struct kept_options *options, const char *admin, struct err *e)
{
	struct cli_args *a = &options->args;
	const char *set[CLI_SETS_MAX], *name = cli_value(a, "--operator");
	char listen[64];
	CLEANUP(kube_node_close) struct kube_node k = {0};
	struct init_admins admins = {.options = options};
	struct datadir_init p = {
	    .operator_name = name != NULL ? name : "admin",
	    .admin_dir = admin,
	    .options = span_str(options->text),
	    .adopted = kept_options_nth(options, "--ca-key", 0) != NULL,
	    .set = set,
	    .cheap = cli_flag(a, "--cheap-sealing"),
	    .name_constraints = cli_flag(a, "--name-constraints"),
	    .now_ms = clock_unix_ms(),
	};
	uint64_t settle_ms;
	enum code rc;

	p.set_n = cli_sets(a, set, listen);
	warn_unused(a);
	if ((rc = corporate_usage(ROOT_SPEC(a), true, e)) == E_OK &&
	    (rc = cli_level(a, &p.level, e)) == E_OK &&
	    (rc = take_policy(a, &p, e)) == E_OK &&
	    (rc = take_place(a, &k, &p, e)) == E_OK &&
	    (rc = take_window(a, &k, &p, e)) == E_OK &&
	    (rc = take_settle(a, &p, &settle_ms, e)) == E_OK)
		rc = make(a, &k, &admins, &p, e);
	init_admins_free(&admins);
	EVP_PKEY_free(p.root_key.key);
	EVP_PKEY_free(p.operator_key.key);
	return rc;
}

static enum code run(struct cli_args *a, struct err *e)
{
	struct kept_options options = {0};
	char admin[PATH_MAX];
	enum code rc;

	if ((rc = cli_form(a, false, e)) != E_OK ||
	    (rc = corporate_usage(ROOT_SPEC(a), cli_flag(a, "--ca-key"), e)) !=
		E_OK ||
	    (rc = admin_dir(a, admin, e)) != E_OK ||
	    (rc = stage_settle(admin, e)) != E_OK)
		return rc;
	rc = kept_options_take(&options, a, admin, DATADIR_INIT_OPTIONS,
	    is_half_done(admin) ? KEPT_SIGNED
	    : pending_is(admin) ? KEPT_OPEN
				: KEPT_NOTHING,
	    e);
	if (rc == E_OK)
		rc = run_with(&options, admin, e);
	kept_options_free(&options);
	return rc;
}

const struct cli_command cli_init[] = {
    {"init", NULL, NULL, 0, 0,
	"create a trust domain with its root CA, first operator and first "
	"node",
	run,
	{CLI_GROUP("First node, installed by the Helm chart"),
	    KUBE_NODE_OPTIONS, CLI_GROUP("First node, without the Helm chart"),
	    {"--trust-domain", "TD",
		"SPIFFE trust domain, such as corp.example", CLI_PLAIN},
	    {"--cluster", "NAME", "name of the first cluster (a DNS label)",
		CLI_PLAIN},
	    {"--data", "DIR", "the node's new data directory", CLI_PLAIN},
	    {"--listen", "IP",
		"address on which all ports listen (default: 127.0.0.1)",
		CLI_PLAIN},
	    {"--set", "KEY=VALUE", "set a key in node.yaml; may be repeated",
		CLI_LIST},
	    CLI_GROUP("First operator"),
	    {"--admin", "DIR",
		"the operator directory to create (default: "
		"~/.config/quorate/TD)",
		CLI_PLAIN},
	    {"--operator", "NAME",
		"name of the first operator (default: admin)", CLI_TARGET},
	    OPERATOR_KEY_OPTION, CLI_GROUP("Several administrators"),
	    INIT_ADMINS_OPTIONS, CLI_GROUP("Root key"), PASSPHRASE_OPTION,
	    {"--root-key-dir", "DIR",
		"write root.key there, and not into the operator directory "
		"(QUORATE_ROOT_KEY_DIR)",
		CLI_TARGET},
	    {"--root-key", "URI",
		"keep the root key in an HSM (pkcs11:...) or KMS instead of a "
		"passphrase-encrypted file",
		CLI_PLAIN},
	    CA_KEY_TYPE_OPTION("p256"), SUBJECT_OPTION,
	    {"--cheap-sealing", NULL,
		"encrypt the root key with a weak key derivation; for tests "
		"only",
		CLI_PLAIN},
	    CLI_GROUP("Under a corporate root"), CORPORATE_OPTIONS,
	    CLI_GROUP("Adopting an existing CA"), CA_KEY_ADOPT_OPTION,
	    CA_KEY_PASSWORD_OPTION, CLI_GROUP("Issuer certificates"),
	    {"--issuer-crl-url", "URL",
		"new issuers name the root's CRL below this URL of the nodes' "
		"HTTP port; or none",
		CLI_PLAIN},
	    {"--issuer-aia-url", "URL",
		"new issuers name the root's certificate (caIssuers) below "
		"this URL; or none",
		CLI_PLAIN},
	    {"--issuer-policies", "OID[,...]",
		"certificate policies of new issuers; or none", CLI_LIST},
	    {"--name-constraints", NULL,
		"limit issuers to the trust domain with X.509 name "
		"constraints (incompatible with ztunnel)",
		CLI_PLAIN},
	    CLI_GROUP("Initial policy"),
	    {"--settle", "DURATION",
		"how long a new issuer waits before it signs (default: 2m)",
		CLI_PLAIN},
	    {"--offline-window", "DURATION",
		"how long a node without a quorum keeps issuing (<= 5d; "
		"default: "
		"the chart's offlineWindow, or 0)",
		CLI_PLAIN},
	    {"--key-copies", "yes|no",
		"nodes keep a sealed copy of each other's issuer keys, which "
		"member restore needs",
		CLI_PLAIN},
	    {"--recovery-cluster", "NAME",
		"the only cluster in which recover --alone needs no --force; "
		"none: any",
		CLI_PLAIN},
	    {"--level", "N",
		"initial feature level (default: the newest); nodes that "
		"run 1.0 need 6, and 1.1 at most 7",
		CLI_PLAIN},
	    {0}},
	.page = "docs/how-to/corporate-root.md",
	.examples =
	    {{"Create the root key and a CSR for the corporate CA, after helm "
	      "install",
		 "--kube-context primary --subject 'CN=Mesh CA,O=Example "
		 "Corp,C=US' --key p384 --csr mesh-ca.csr"},
		{"Finish with the signed chain and the corporate CRLs",
		    "--kube-context primary --chain mesh-ca.p7b --crl root.crl "
		    "--crl issuing.crl"}}},
    {0},
};
