/* quorate profile: who may have which certificates. */
#include <string.h>
#include <unistd.h>

#include <sodium.h>

#include "audit/acts.h"
#include "base/fs.h"
#include "base/text.h"
#include "ca/apply/acme.h"
#include "ca/apply/subject.h"
#include "ca/model/istiod_names.h"
#include "ca/model/names.h"
#include "ca/model/words.h"
#include "cli/change/change.h"
#include "cli/policy/dry_run.h"
#include "cli/term/input.h"
#include "cli/policy/profile_subject.h"
#include "cli/term/near.h"
#include "cli/term/output.h"
#include "cli/session/audit.h"
#include "cli/change/order.h"
#include "cli/session/session.h"
#include "cli/policy/settings.h"
#include "cli/session/view.h"
#include "json/json.h"

#define LOOK "quorate profile list"
/* 30 characters in all: some clients of EST take no longer password. */
#define SECRET_PREFIX "qs."
#define SECRET_LEN 20

/* ---- list ---- */

static const struct column rows[] = {
    {"PROFILE", "name", AS_IS},
    {"DOORS", "where", AS_IS},
    {"WHO", "who", AS_IS},
    {"NAMES", "names", AS_IS},
    {"CLUSTERS", "clusters", AS_IS},
    {NULL, NULL, 0},
};

/* For a list in which some have subject fields. */
static const struct column subject_rows[] = {
    {"PROFILE", "name", AS_IS},
    {"DOORS", "where", AS_IS},
    {"WHO", "who", AS_IS},
    {"NAMES", "names", AS_IS},
    {"CLUSTERS", "clusters", AS_IS},
    {"SUBJECT", "subject", AS_IS},
    {"ALLOWED SUBJECT", "allow_subject", AS_IS},
    {NULL, NULL, 0},
};

static void append_all(json_t *list, const struct span *texts, size_t n)
{
	for (size_t i = 0; i < n; i++)
		json_array_append_new(list, json_span(texts[i]));
}

static void add_columns(json_t *row, const struct ca_profile *p)
{
	json_t *who = json_spans(p->accounts, p->accounts_n);
	json_t *names = json_spans(p->dns, p->dns_n);

	for (size_t i = 0; i < p->clients_n; i++)
		append_all(who, &p->clients[i].name, 1);
	append_all(names, p->networks, p->networks_n);
	append_all(names, p->identities, p->identities_n);
	append_all(names, p->emails, p->emails_n);
	json_set(row, "who", who);
	json_set(row, "names", names);
	json_set(row, "where",
	    p->doors != 0 ? json_words(door_words, p->doors)
			  : json_string("(mesh)"));
}

static enum code run_list(struct cli_args *a, struct err *e)
{
	struct session *s;
	const struct column *columns = rows;
	json_auto_t *all = json_array();
	const struct ca_view *v;
	enum code rc = session_open(&s, a, SESSION_OPERATOR, e);

	if (rc != E_OK || (rc = session_trust(s, &v, e)) != E_OK)
		return rc;
	for (size_t i = 0; i < v->profiles_n; i++) {
		const struct ca_profile *p = &v->profiles[i];
		json_t *row = json_profile(p);

		if (a->form != FORM_JSON)
			add_columns(row, p);
		if (p->subject_n > 0 || p->allowed_subject_n > 0)
			columns = subject_rows;
		if ((rc = json_add_row(all, row, e)) != E_OK)
			return rc;
	}
	return output_list(a, all, columns,
	    "No profile exists: workloads get no DNS names, and all enrollment "
	    "protocols are disabled.",
	    e);
}

/* ---- Options: one that is given replaces what is registered ---- */

static enum code take_list(const struct cli_args *a, const char *option,
    struct span out[CA_LIST_MAX], size_t *n, struct err *e)
{
	enum code rc;

	if (cli_value(a, option) == NULL)
		return E_OK;
	if ((rc = cli_list(a, option, out, CA_LIST_MAX, n, e)) != E_OK)
		return rc;
	if (*n == 0) /* an unset variable would lift a limit */
		return cli_usage(
		    e, "%s is empty: give values, or none", option);
	if (*n == 1 && span_eq_str(out[0], "none"))
		*n = 0;
	return E_OK;
}

static enum code take_words(const struct cli_args *a, const char *option,
    const char *const *words, uint32_t *bits, struct err *e)
{
	struct span given[CA_LIST_MAX];
	char all[WORDS_MAX];
	size_t n = 0;
	enum code rc = take_list(a, option, given, &n, e);

	if (cli_value(a, option) != NULL)
		*bits = 0;
	for (size_t i = 0; rc == E_OK && i < n; i++) {
		*bits |= words_bit(words, given[i]);
		if (words_bit(words, given[i]) == 0)
			rc = cli_usage(e, "%s %.*s: expected %s", option,
			    SPAN_ARG(given[i]),
			    words_text(words, UINT32_MAX, all));
	}
	return rc;
}

static enum code take_duration(const struct cli_args *a, const char *option,
    uint64_t *out_s, struct err *e)
{
	const char *v = cli_value(a, option);

	return v == NULL ? E_OK : cli_duration(v, out_s, e);
}

static enum code take_yes(
    const struct cli_args *a, const char *option, bool *out, struct err *e)
{
	const char *v = cli_value(a, option);

	if (v == NULL)
		return E_OK;
	*out = strcmp(v, "yes") == 0;
	return *out || strcmp(v, "no") == 0
		   ? E_OK
		   : cli_usage(e, "%s must be yes or no", option);
}

static enum code take_url(const struct cli_args *a, const char *option,
    struct span *out, struct err *e)
{
	const char *v = cli_value(a, option);

	if (v == NULL)
		return E_OK;
	*out = strcmp(v, "none") == 0 ? SPAN_EMPTY : span_str(v);
	return v[0] != '\0' && out->len <= CA_STATUS_URL_MAX
		   ? E_OK
		   : cli_usage(e,
			 "%s must be a URL of up to %d characters, or none",
			 option, CA_STATUS_URL_MAX);
}

/* A setting that needs a strict profile makes it one. */
static enum code take_strict(
    const struct cli_args *a, struct ca_profile *p, struct err *e)
{
	if (profile_take_subject(
		a, "--subject", p->subject, &p->subject_n, e) != E_OK ||
	    profile_take_subject(a, "--allow-subject", p->allowed_subject,
		&p->allowed_subject_n, e) != E_OK ||
	    take_list(a, "--email", p->emails, &p->emails_n, e) != E_OK ||
	    take_words(a, "--key-usage", key_usage_words, &p->key_usages, e) !=
		E_OK)
		return E_INVAL;
	p->strict |= ca_profile_needs_strict(p) || ca_profile_is_long(p);
	if (take_yes(a, "--strict", &p->strict, e) != E_OK)
		return E_INVAL;
	return p->strict || !ca_profile_is_long(p)
		   ? E_OK
		   : cli_usage(e, "a profile with --ttl-max above six days is "
				  "always strict; use --allow-subject");
}

enum code profile_options(
    const struct cli_args *a, struct ca_profile *p, struct err *e)
{
	if (take_words(a, "--protocol", door_words, &p->doors, e) != E_OK ||
	    take_list(a, "--account", p->accounts, &p->accounts_n, e) != E_OK ||
	    take_list(a, "--cluster", p->clusters, &p->clusters_n, e) != E_OK ||
	    take_list(a, "--dns", p->dns, &p->dns_n, e) != E_OK ||
	    take_yes(a, "--wildcards", &p->wildcards, e) != E_OK ||
	    take_list(a, "--ip", p->networks, &p->networks_n, e) != E_OK ||
	    take_list(a, "--workload", p->identities, &p->identities_n, e) !=
		E_OK ||
	    take_words(a, "--key", key_words, &p->keys, e) != E_OK ||
	    take_words(a, "--usage", usage_words, &p->usages, e) != E_OK ||
	    take_url(a, "--ocsp", &p->status.ocsp, e) != E_OK ||
	    take_url(a, "--crl", &p->status.crl, e) != E_OK ||
	    take_duration(a, "--ttl-default", &p->ttl_default_s, e) != E_OK ||
	    take_duration(a, "--ttl-max", &p->ttl_max_s, e) != E_OK ||
	    take_strict(a, p, e) != E_OK)
		return E_INVAL;
	if (cli_value(a, "--key") != NULL &&
	    (p->keys & CA_KEYS_NOT_FOR_ISTIO) != 0 &&
	    !cli_flag(a, "--not-for-istio"))
		return cli_usage(e,
		    "--key: Envoy rejects certificates with an Ed25519 or "
		    "ML-DSA key; add --not-for-istio if Envoy will never "
		    "see these certificates");
	return E_OK;
}

/* ---- set, remove ---- */

/* *p: the session's first command, with all that is registered of that name. */
static enum code begin(
    struct cli_args *a, bool may_be_new, struct ca_profile **p, struct err *e)
{
	struct span name = span_str(a->operands[0]);
	const struct ca_profile *had;
	const struct ca_view *v;
	struct session *s;
	enum code rc = session_open(&s, a, SESSION_OPERATOR, e);

	if (rc != E_OK || (rc = session_trust(s, &v, e)) != E_OK ||
	    (!may_be_new &&
		(rc = view_need_profile(v, a->operands[0], e)) != E_OK))
		return rc;
	had = ca_view_profile(v, name);
	s->change->commands[0].kind = CA_ADMIN_SET_PROFILE;
	*p = &s->change->commands[0].u.set_profile;
	**p = had != NULL ? *had : (struct ca_profile){.name = name};
	return E_OK;
}

/* The end of the sentence that begins with its name, and the lines below. */
static void tell(
    struct buf *what, struct buf *lines, const struct ca_profile *p)
{
	CLEANUP(buf_free) struct buf all = {0};

	if (p->removed) {
		buf_add_str(what, "is removed");
		return;
	}
	if (p->doors == 0) {
		buf_printf(what, "allows %zu DNS name%s to %zu account%s",
		    p->dns_n, p->dns_n == 1 ? "" : "s", p->accounts_n,
		    p->accounts_n == 1 ? "" : "s");
		return;
	}
	buf_add_str(what, "issues certificates");
	buf_add_str(&all, " ");
	acts_door_profile(&all, p);
	for (struct span rest = buf_span(&all); rest.len > 0;) {
		struct span part = name_next_part(&rest, ';');

		buf_printf(lines, " %.*s\n", SPAN_ARG(part));
	}
	if (p->accounts_n + p->clients_n == 0)
		buf_printf(lines,
		    "No client is admitted yet. Add one: quorate profile admit "
		    "%.*s CLIENT\n",
		    SPAN_ARG(p->name));
	if (p->usages == CA_USAGE_CA)
		buf_add_str(lines,
		    "A client with such a CA certificate can "
		    "impersonate any workload, and the certificates "
		    "that it signs are not logged.\n");
	if (p->usages == CA_USAGE_OCSP)
		buf_add_str(lines,
		    "A client with such a certificate can sign OCSP responses "
		    "for every certificate of the same issuer.\n");
}

static enum code submit(struct cli_args *a, struct err *e)
{
	struct session *s = a->session;
	const struct ca_profile *p = &s->change->commands[0].u.set_profile;
	CLEANUP(buf_free) struct buf what = {0}, lines = {0};
	uint64_t index = 0;
	enum code rc;

	if (cli_flag(a, "--dry-run"))
		return dry_run(a, s->change->commands, 1, e);
	tell(&what, &lines, p); /* it borrows from the view that ends now */
	rc = session_submit(s, s->change->commands, 1, LOOK, &index, e);
	if (rc == E_OK && a->form == FORM_JSON)
		rc = output_pack(a, e, "{s:s, s:b, s:I}", "profile",
		    a->operands[0], "removed", p->removed, "index",
		    (json_int_t)index);
	else if (rc == E_OK)
		fprintf(a->out, "Profile %s %.*s%s%s\n%.*s", a->operands[0],
		    SPAN_ARG(what), LOGGED_AT(a, index),
		    lines.len > 0 ? ":" : ".", SPAN_ARG(lines));
	return rc;
}

void profile_warn(FILE *err, const struct ca_profile *p)
{
	struct istiod_names names;

	if (!span_eq_str(p->name, ISTIOD_PROFILE) || p->doors != 0)
		return;
	istiod_names_of(&names, p);
	if (names.dns_n == 0 && names.id.ns.len > 0)
		fprintf(err,
		    "Warning: this profile allows none of istiod's names, so "
		    "nodes cannot renew the Secret istiod-tls. Add "
		    "istiod.%.*s.svc to --dns.\n",
		    SPAN_ARG(names.id.ns));
	else if (names.missing[0] != '\0')
		fprintf(err,
		    "Warning: the Secret istiod-tls will lack %s, so proxies "
		    "will reject that revision of istiod. Add the name to "
		    "--dns.\n",
		    names.missing);
}

static enum code run_set(struct cli_args *a, struct err *e)
{
	const struct ca_view *v;
	struct ca_profile *p;
	enum code rc = begin(a, true, &p, e);

	if (rc == E_OK)
		rc = profile_options(a, p, e);
	if (rc == E_OK && p->doors == 0 &&
	    (p->accounts_n == 0 || p->dns_n == 0))
		return cli_usage(e,
		    "a profile needs --protocol, or, "
		    "for Istio workloads, --account and --dns");
	/* The shared checks pass a profile that stays as it is. */
	if (rc != E_OK || (rc = session_seen(a->session, &v, e)) != E_OK ||
	    (rc = profile_check_chain(a->err, v, p, e)) != E_OK)
		return rc;
	return submit(a, e);
}

static enum code run_remove(struct cli_args *a, struct err *e)
{
	struct ca_profile *p;
	enum code rc = begin(a, false, &p, e);

	if (rc != E_OK)
		return rc;
	*p = (struct ca_profile){.name = p->name, .removed = true};
	return submit(a, e);
}

/* ---- admit, dismiss ---- */

/* False: it has none of that name. */
static bool drop_client(struct ca_profile *p, const char *name)
{
	const struct ca_client *c = ca_profile_client(p, span_str(name));

	if (c == NULL)
		return false;
	p->clients_n--;
	for (size_t i = (size_t)(c - p->clients); i < p->clients_n; i++)
		p->clients[i] = p->clients[i + 1];
	return true;
}

enum code profile_cert_check(
    const char *path, uint8_t check[SHA256_LEN], struct err *e)
{
	CLEANUP(buf_free) struct buf der = {0}, key = {0};
	enum code rc = input_leaf(path, &der, e);

	if (rc == E_OK && (rc = pki_cert_spki(&key, buf_span(&der), e)) != E_OK)
		err_wrap(e, rc, "%s", path);
	sha256_of(check, buf_span(&key));
	return rc;
}

/* It is drawn here: what a person thinks of could be guessed from its hash. */
static enum code check_of_new_secret(
    const char *path, uint8_t check[SHA256_LEN], struct err *e)
{
	uint8_t random[SECRET_LEN];
	CLEANUP(pki_wipe) struct buf text = {0};
	enum code rc;

	randombytes_buf(random, sizeof(random));
	buf_add_str(&text, SECRET_PREFIX);
	base64_encode(&text, span_of(random, sizeof(random)), BASE64_URL);
	sha256_of(check, buf_span(&text));
	if ((rc = buf_check(&text, e)) == E_OK)
		rc = fs_create(path, buf_span(&text), 0600, e);
	return rc;
}

/* In hexadecimal, and with a letter first: no option is seen in either. */
static enum code check_of_new_binding(
    const char *path, uint8_t check[CA_CHECK_MAX], struct err *e)
{
	uint8_t random[SECRET_LEN], key[SHA256_LEN];
	char kid[2 * SECRET_LEN + 1];
	CLEANUP(pki_wipe) struct buf text = {0};
	enum code rc;

	randombytes_buf(random, sizeof(random));
	hex_encode(kid, random, sizeof(random));
	sha256_of(check, span_str(kid));
	do {
		randombytes_buf(check + SHA256_LEN, SHA256_LEN);
		acme_binding_key(
		    span_of(check, CA_CHECK_MAX), span_str(kid), key);
	} while (key[0] >= 0x80);
	buf_printf(&text, "EAB_KID=%s\nEAB_HMAC_KEY=", kid);
	base64_encode(&text, span_of(key, sizeof(key)), BASE64_URL);
	buf_add_str(&text, "\n");
	if ((rc = buf_check(&text, e)) == E_OK)
		rc = fs_create(path, buf_span(&text), 0600, e);
	return rc;
}

static const struct way {
	const char *option;
	enum ca_via via;
	size_t len;
	enum code (*check_of)(const char *path, uint8_t *check, struct err *e);
} ways[] = {
    {"--cert", CA_VIA_KEY, SHA256_LEN, profile_cert_check},
    {"--new-secret", CA_VIA_SECRET, SHA256_LEN, check_of_new_secret},
    {"--new-binding", CA_VIA_BINDING, CA_CHECK_MAX, check_of_new_binding},
};

/* Names the note that this file waits for this client's approval. */
static bool note_id(
    const struct cli_args *a, const struct way *way, uint8_t id[SHA256_LEN])
{
	CLEANUP(pki_wipe) struct buf all = {0};
	bool ok = fs_read(cli_value(a, way->option), SESSION_FILE_MAX, &all,
		      NULL) == E_OK;

	buf_printf(&all, "\n%s %s", a->operands[0], a->operands[1]);
	ok = ok && !all.failed;
	sha256_of(id, buf_span(&all));
	return ok;
}

static bool admits(const struct ca_envelope *env, const void *check)
{
	return memmem(env->signed_bytes.p, env->signed_bytes.len, check,
		   SHA256_LEN) != NULL;
}

/* The secret of a request that was never applied serves the next one, since its
 * client may have it by now.  One that was ever in use is not a new one. */
static enum code check_of_waiting(const struct cli_args *a,
    const struct way *way, uint8_t *check, struct err *e)
{
	uint8_t id[SHA256_LEN];
	CLEANUP(buf_free) struct buf note = {0};
	uint64_t index;
	bool waits =
	    note_id(a, way, id) && order_note_get(a->session, id, &note) &&
	    note.len == way->len &&
	    find_trust_entry(a->session, admits, note.p, &index, NULL) ==
		E_NOTFOUND;

	if (waits)
		memcpy(check, note.p, note.len);
	return waits ? E_OK
		     : err_wrap(e, E_EXISTS, "give %s a new file", way->option);
}

static enum code run_admit(struct cli_args *a, struct err *e)
{
	const struct way *way = ways;
	uint8_t check[CA_CHECK_MAX], id[SHA256_LEN];
	struct ca_profile *p;
	bool created;
	int given = 0;
	enum code rc;

	for (size_t i = 0; i < sizeof(ways) / sizeof(ways[0]); i++)
		if (cli_value(a, ways[i].option) != NULL && given++ == 0)
			way = &ways[i];
	if (given != 1)
		return cli_usage(e, "give exactly one of --cert, --new-secret "
				    "and --new-binding");
	if ((rc = begin(a, false, &p, e)) != E_OK)
		return rc;
	if (!drop_client(p, a->operands[1]) && p->clients_n == CA_LIST_MAX)
		return err_set(e, E_CONFLICT,
		    "a profile has at most %d clients: create another profile",
		    CA_LIST_MAX);
	rc = way->check_of(cli_value(a, way->option), check, e);
	created = rc == E_OK && way->via != CA_VIA_KEY;
	if (rc == E_EXISTS)
		rc = check_of_waiting(a, way, check, e);
	if (rc != E_OK)
		return rc;
	p->clients[p->clients_n++] = (struct ca_client){
	    span_str(a->operands[1]), way->via, span_of(check, way->len)};
	rc = submit(a, e);
	if (created && a->session->change->ordered && note_id(a, way, id))
		order_note_put(a->session, id, span_of(check, way->len));
	if (created && rc != E_OK && rc != E_TIMEOUT &&
	    !a->session->change->ordered)
		unlink(cli_value(a, way->option)); /* it opens nothing */
	return rc;
}

static enum code no_client(
    const struct ca_profile *p, const char *name, struct err *e)
{
	char hint[NEAR_SIZE];
	struct near near = {.word = name};

	for (size_t i = 0; i < p->clients_n; i++)
		near_try_span(&near, p->clients[i].name);
	return err_set(e, E_NOTFOUND,
	    "profile %.*s has no client %s%s `" LOOK "` shows them",
	    SPAN_ARG(p->name), name,
	    near.best != NULL ? near_hint(&near, hint) : ":");
}

static enum code run_dismiss(struct cli_args *a, struct err *e)
{
	struct ca_profile *p;
	enum code rc = begin(a, false, &p, e);

	if (rc == E_OK && !drop_client(p, a->operands[1]))
		rc = no_client(p, a->operands[1], e);
	return rc == E_OK ? submit(a, e) : rc;
}

const struct cli_command cli_profile[] = {
    {"profile", "list", NULL, 0, 0,
	"list the profiles: who may request which names, over which enrollment "
	"protocol",
	run_list, {{0}}, .page = "docs/protocols/profiles.md",
	.examples = {{"Show who may request which names", ""}}},
    {"profile", "set", "NAME", 1, 1,
	"create a profile, or change the given settings and keep the others; "
	"the value none empties a list",
	run_set,
	{CLI_GROUP("Who may request"),
	    {"--protocol", "NAME[,...]",
		"enrollment protocols: " PROTOCOL_ENROLLMENT_NAMES
		"or none; with none, the profile gives DNS names to Istio "
		"workloads, and only --account, --cluster and --dns apply",
		CLI_LIST},
	    {"--door", "NAME[,...]", "the earlier name of --protocol",
		CLI_FORMER},
	    {"--account", "NS/SA[,...]",
		"service accounts that may request certificates", CLI_LIST},
	    {"--cluster", "NAME[,...]",
		"accept service accounts of these clusters only (default: "
		"any)",
		CLI_LIST},
	    CLI_GROUP("Allowed names"),
	    {"--dns", "NAME[,...]",
		"allowed DNS names; *.SUFFIX matches one more label, **.SUFFIX "
		"one or more",
		CLI_LIST},
	    {"--wildcards", "yes|no",
		"allow wildcard names in certificates (no)", CLI_PLAIN},
	    {"--ip", "NETWORK[,...]",
		"allowed IP addresses, such as 10.0.0.0/8", CLI_LIST},
	    {"--workload", "NS/SA[,...]",
		"allowed SPIFFE IDs; * matches any account, or any namespace "
		"except kube-system and istio-system",
		CLI_LIST},
	    CLI_GROUP("Keys and usages"),
	    {"--key", "KIND[,...]",
		"allowed key types: p256, p384, rsa2048, rsa3072, rsa4096 "
		"(default: these); ed25519, mldsa44, mldsa65, mldsa87",
		CLI_LIST},
	    {"--not-for-istio", NULL, "allow Ed25519 and ML-DSA in --key",
		CLI_PLAIN},
	    {"--usage", "USAGE[,...]",
		"extended key usages: server, client (default: both), email; "
		"or ocsp-signing; or ca, for SPIRE",
		CLI_LIST},
	    {"--key-usage", "USAGE[,...]",
		"digital-signature, key-encipherment (default: both), "
		"non-repudiation, data-encipherment, key-agreement",
		CLI_LIST},
	    CLI_GROUP("Subject and extensions"),
	    {"--subject", "TYPE=VALUE[,...]",
		"subject fields of every certificate: C, ST, L, O, OU, CN",
		CLI_LIST},
	    {"--allow-subject", "TYPE=PATTERN[,...]",
		"subject fields that a request may add; * matches any text",
		CLI_LIST},
	    {"--email", "ADDRESS[,...]",
		"allowed email addresses; *@DOMAIN matches any mailbox",
		CLI_LIST},
	    {"--strict", "yes|no",
		"refuse subject fields, key usages and extensions that the "
		"profile does not allow, instead of leaving them out (no; yes "
		"with any of the four options above)",
		CLI_PLAIN},
	    {"--ocsp", "URL",
		"put URL/ocsp into certificates as the OCSP responder; URL is "
		"where verifiers reach the nodes, such as http://HOST:8080 "
		"(none)",
		CLI_PLAIN},
	    {"--crl", "URL",
		"put a CRL distribution point below URL/crl/ into certificates "
		"(none)",
		CLI_PLAIN},
	    CLI_GROUP("Lifetimes"),
	    {"--ttl-default", "DURATION",
		"default certificate lifetime; 0: use the policy's, or 90d if "
		"--ttl-max is above 6d",
		CLI_PLAIN},
	    {"--ttl-max", "DURATION",
		"maximum certificate lifetime; longer requests are shortened "
		"to it. At most the policy's, or from above 6d to 398d after "
		"quorate issuer share; 0: use the policy's",
		CLI_PLAIN},
	    CLI_GROUP("Preview"), DRY_RUN_OPTION, {0}},
	.page = "docs/protocols/profiles.md",
	.examples = {{"Allow istiod its DNS name, in the primary cluster only",
			 "istiod --account istio-system/istiod --dns "
			 "istiod.istio-system.svc --cluster primary"},
	    {"Allow cert-manager's Vault issuer the names of an ingress",
		"ingress --protocol vault --account shop/quorate-issuer --dns "
		"'*.shop.example'"}}},
    {"profile", "admit", "NAME CLIENT", 2, 2,
	"admit a client that has no service account, or replace its credential",
	run_admit,
	{{"--cert", "FILE",
	     "the client's TLS certificate, PEM; only its key is checked, not "
	     "its issuer",
	     CLI_TARGET},
	    {"--new-secret", "FILE",
		"generate a client secret and write it to FILE (mode 600)",
		CLI_PLAIN},
	    {"--new-binding", "FILE",
		"generate an ACME external account binding (EAB) and write it "
		"to FILE (mode 600)",
		CLI_PLAIN},
	    {0}},
	.names = "profiles", .page = "docs/protocols/profiles.md",
	.examples = {{"Admit the client deploy to the profile ingress, with a "
		      "new secret",
	    "ingress deploy --new-secret deploy.secret"}}},
    {"profile", "dismiss", "NAME CLIENT", 2, 2,
	"remove a client from a profile; it gets no more certificates",
	run_dismiss, {DRY_RUN_OPTION, {0}}, .names = "profiles",
	.page = "docs/protocols/profiles.md",
	.examples =
	    {{"Stop issuing to the client deploy of the profile ingress",
		"ingress deploy"}}},
    {"profile", "remove", "NAME", 1, 1,
	"remove a profile; certificates that were already issued stay valid",
	run_remove, {DRY_RUN_OPTION, {0}}, .names = "profiles",
	.page = "docs/protocols/profiles.md",
	.examples = {{"See which of last week's requests needed the profile",
			 "ingress --dry-run"},
	    {"Remove it", "ingress"}}},
    {0},
};
