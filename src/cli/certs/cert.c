/* quorate cert: certificates as the log holds them. */
#include "cli/certs/certs.h"

#include <string.h>

#include "base/clock.h"
#include "base/text.h"
#include "base/values.h"
#include "ca/apply/upgrade.h"
#include "cli/certs/cutoff.h"
#include "cli/certs/stranded.h"
#include "cli/certs/target.h"
#include "cli/change/change.h"
#include "cli/certs/cert_pages.h"
#include "cli/certs/enforcement.h"
#include "cli/certs/imported.h"
#include "cli/session/local.h"
#include "cli/term/look.h"
#include "cli/term/output.h"
#include "cli/term/output_csv.h"
#include "cli/term/terminal.h"
#include "json/json.h"

static const struct column rows[] = {
    {"ISSUED (UTC)", "time", AS_TIME},
    {"SERIAL", "serial", AS_NAME},
    {"WORKLOAD", "who", AS_NAME},
    {"CLUSTER", "cluster", AS_IS},
    {"VALID", "valid", AS_STATE},
    {"VIA", "via", SPARE},
    {"ISSUER", "issuer", AS_NAME | SPARE},
    {"INDEX", "index", SPARE},
    {NULL, NULL, 0},
};

/* For a list in which some were issued without a quorum. */
static const struct column offline_rows[] = {
    {"ISSUED (UTC)", "issued_at", AS_TIME},
    {"SERIAL", "serial", AS_NAME},
    {"WORKLOAD", "who", AS_NAME},
    {"CLUSTER", "cluster", AS_IS},
    {"VALID", "valid", AS_STATE},
    {"OFFLINE", "offline_state", AS_IS},
    {"VIA", "via", SPARE},
    {"ISSUER", "issuer", AS_NAME | SPARE},
    {"INDEX", "index", SPARE},
    {NULL, NULL, 0},
};

static const struct column revoked_rows[] = {
    {"ISSUED (UTC)", "issued_at", AS_TIME},
    {"SERIAL", "serial", AS_NAME},
    {"WORKLOAD", "who", AS_NAME},
    {"REVOKED", "revoked_at", AS_TIME},
    {"BY", "revoked_by", AS_IS},
    {"REASON", "reason", AS_IS},
    {"CLUSTER", "cluster", SPARE},
    {"INDEX", "index", SPARE},
    {NULL, NULL, 0},
};

static const struct column fields[] = {
    {"serial", "serial", AS_IS},
    {"valid", "valid", AS_STATE},
    {"revoked", "ended", AS_IS},
    {"revoked by", "revoked_by", AS_IS},
    {"revocation", "revocation", AS_IS},
    {"identity", "uri", AS_IS},
    {"names", "dns", AS_IS},
    {"addresses", "ip", AS_IS},
    {"subject", "subject", AS_IS},
    {"email addresses", "emails", AS_IS},
    {"kind", "profile", AS_IS},
    {"door", "door", AS_IS},
    {"profile", "profile_name", AS_IS},
    {"usages", "usages", AS_IS},
    {"key usages", "key_usages", AS_IS},
    {"key", "key", AS_IS},
    {"not before", "not_before", AS_IS},
    {"not after", "not_after", AS_IS},
    {"issuer", "issuer", AS_IS},
    {"requested by", "requester", AS_IS},
    {"cluster", "cluster", AS_IS},
    {"how", "via", AS_IS},
    {"pod", "pod_name", AS_IS},
    {"pod uid", "pod_uid", AS_IS},
    {"machine", "machine", AS_IS},
    {"agent pod", "agent_name", AS_IS},
    {"agent pod uid", "agent_uid", AS_IS},
    {"renews", "parent", AS_IS},
    {"log index", "index", AS_IS},
    {"logged at", "time", AS_IS},
    {"signer boot", "signer_boot", AS_IS},
    {"signer number", "signer_seq", AS_IS},
    {"sha256", "sha256", AS_IS},
    {NULL, NULL, 0},
};

/* ---- How one is ---- */

static uint64_t seconds_of(const json_t *cert, const char *field)
{
	uint64_t ms = 0;

	return time_read(span_str(output_string(cert, field)), &ms) ? ms / 1000
								    : 0;
}

bool certs_is_valid(const json_t *cert)
{
	return !json_is_object(json_object_get(cert, "revoked")) &&
	       seconds_of(cert, "not_after") >= clock_unix_ms() / 1000;
}

static bool is_offline(const json_t *cert)
{
	return json_is_string(json_object_get(cert, "offline"));
}

static void add_offline_state(json_t *cert)
{
	bool logged = json_is_integer(json_object_get(cert, "index"));

	json_object_set(cert, "issued_at",
	    json_object_get(cert, is_offline(cert) ? "offline" : "time"));
	if (is_offline(cert))
		json_object_set_new(cert, "offline_state",
		    json_string(logged ? "logged" : "not yet logged"));
	if (!logged)
		json_object_del(cert, "time");
}

json_t *certs_first_name(const json_t *cert)
{
	static const char *const kinds[] = {
	    "uri", "dns", "ip", "emails", "names"};

	for (size_t i = 0; i < sizeof(kinds) / sizeof(*kinds); i++) {
		json_t *name = json_object_get(cert, kinds[i]);

		if (json_string_length(name) + json_array_size(name) > 0)
			return name;
	}
	return json_object_get(cert, "subject");
}

/* A node of 1.0 does not say it. */
static const char *state_of(const json_t *cert)
{
	if (json_is_string(json_object_get(cert, "state")))
		return output_string(cert, "state");
	return json_is_object(json_object_get(cert, "revoked")) ? "revoked"
	       : certs_is_valid(cert)                           ? "valid"
								: "expired";
}

static void add_revocation(json_t *cert)
{
	json_t *revoked = json_object_get(cert, "revoked");

	if (!json_is_object(revoked)) {
		json_object_set_new(
		    cert, "ended", json_string("its issuer is revoked"));
		json_object_set(cert, "reason", json_object_get(cert, "ended"));
		return;
	}
	json_object_set_new(cert, "ended",
	    json_sprintf("%s (%s)", output_string(revoked, "time"),
		output_string(revoked, "reason")));
	json_object_set(cert, "revoked_at", json_object_get(revoked, "time"));
	json_object_set(cert, "reason", json_object_get(revoked, "reason"));
	json_object_set(cert, "revoked_by", json_object_get(revoked, "by"));
	if (json_is_false(json_object_get(revoked, "logged")))
		json_object_set_new(cert, "revocation",
		    json_sprintf(
			"not yet logged: %s", output_string(revoked, "what")));
	else if (json_is_string(json_object_get(revoked, "what")))
		json_object_set_new(cert, "revocation",
		    json_sprintf("log index %llu, %s",
			(unsigned long long)output_number(revoked, "index"),
			output_string(revoked, "what")));
}

/* Its record's time is that of the import. */
static void add_imported(json_t *cert)
{
	json_object_set(cert, "time", json_object_get(cert, "not_before"));
	json_object_set_new(cert, "via", json_string("imported"));
	json_object_update_missing(cert, json_object_get(cert, "record"));
}

/* For people, beside what the node said: whose it is, and for how long. */
static void add_state(json_t *cert)
{
	const char *state = state_of(cert);
	uint64_t now_s = clock_unix_ms() / 1000;
	uint64_t end_s = seconds_of(cert, "not_after");
	char left[LOOK_SIZE];

	json_object_set(cert, "who", certs_first_name(cert));
	if (json_is_true(json_object_get(cert, "imported")))
		add_imported(cert);
	add_offline_state(cert);
	json_object_set_new(cert, "valid",
	    json_string(strcmp(state, "valid") != 0 ? state
			: end_s < now_s             ? "expired"
					: look_age(left, end_s - now_s)));
	if (strcmp(state, "revoked") == 0)
		add_revocation(cert);
}

/* ---- list and find ---- */

static enum code print_csv(void *csv, json_t *certs, struct err *e)
{
	json_t *cert;
	size_t i;

	json_array_foreach(certs, i, cert)
	{
		json_object_set_new(cert, "state", json_string(state_of(cert)));
		if (!json_is_integer(json_object_get(cert, "index")))
			json_object_del(cert, "time");
	}
	return output_csv_rows(csv, certs, e);
}

/* JSON is in the log's order, whichever of them there are. */
static json_t *turned(json_t *certs)
{
	json_t *out = json_array();

	for (size_t i = json_array_size(certs); i > 0; i--)
		json_array_append(out, json_array_get(certs, i - 1));
	return out;
}

enum code certs_print(
    struct cli_args *a, json_t *certs, const char *none, struct err *e)
{
	bool offline = false;
	json_t *cert;
	size_t i;

	json_array_foreach(certs, i, cert)
	{
		if (a->form == FORM_TABLE)
			add_state(cert);
		offline = offline || is_offline(cert);
	}
	return output_list(a, certs, offline ? offline_rows : rows, none, e);
}

static enum code read_holders(
    struct cert_pages *p, struct cli_args *a, struct session *s, struct err *e)
{
	const char *machine = cli_value(a, "--machine");
	const char *pod = cli_value(a, "--pod");
	const struct ca_view *v;
	enum code rc;

	if (pod != NULL && (p->pod = span_str(pod)).len == 0)
		return cli_usage(e, "--pod is empty");
	if (machine == NULL)
		return E_OK;
	if ((p->machine = span_str(machine)).len == 0)
		return cli_usage(e, "--machine is empty");
	rc = session_seen(s, &v, e);
	return rc == E_OK
		   ? ca_level_check(v->level, CA_LEVEL_1_1, "--machine", e)
		   : rc;
}

static enum code read_page(
    struct cert_pages *p, struct cli_args *a, struct session *s, struct err *e)
{
	const char *limit = cli_value(a, "--limit");
	const char *after = cli_value(a, "--after");
	enum code rc = E_OK;

	p->back = after == NULL;
	p->at = UINT64_MAX;
	p->limit =
	    cli_flag(a, "--all") || a->form == FORM_CSV ? UINT64_MAX : 100;
	p->with_imported = cli_flag(a, "--include-imported");
	if (p->with_imported && !p->back)
		return cli_usage(
		    e, "--after cannot be combined with --include-imported");
	p->prints = a->form == FORM_CSV;
	p->take = p->prints ? print_csv : NULL;
	if (limit != NULL)
		rc = cli_number(limit, &p->limit, e);
	if (rc == E_OK && after != NULL)
		rc = cli_number(after, &p->at, e);
	if (rc == E_OK && a->operands_n > 0)
		rc = select_workload(&p->identity, s, a->operands[0], e);
	if (rc == E_OK)
		rc = read_holders(p, a, s, e);
	if (rc == E_OK)
		rc = select_read(&p->select, a, s, e);
	p->select.since_ms = p->filter.period.since_ms;
	return rc;
}

static enum code print_list(
    struct cli_args *a, struct cert_pages *p, json_t *all, struct err *e)
{
	static const char none[] = "No certificate in the log matches.";
	json_auto_t *shown = NULL;

	if (a->form == FORM_CSV)
		return print_csv(p->arg, all, e);
	if (a->form == FORM_TABLE && p->filter.state == CERT_REVOKED) {
		for (size_t i = 0; i < json_array_size(all); i++)
			add_state(json_array_get(all, i));
		return output_list(a, all, revoked_rows, none, e);
	}
	shown =
	    a->form == FORM_JSON && p->back ? turned(all) : json_incref(all);
	return certs_print(a, shown, none, e);
}

/* What the list cannot have, for whoever would take it to be complete. */
static void tell_limits(
    const struct cli_args *a, const struct cert_pages *p, bool more)
{
	fflush(a->out);
	if (more)
		fprintf(a->err,
		    "There are %s certificates too; use --all or --limit N "
		    "to list them.\n",
		    p->back ? "older" : "newer");
	if (more || a->form == FORM_JSON || p->filter.state == CERT_VALID)
		return;
	if (p->filter.state == CERT_REVOKED)
		fputs("Revoked certificates leave this list after they expire; "
		      "`quorate audit` has every operator's revocation.\n",
		    a->err);
	else if (p->pruned > 0)
		fprintf(a->err,
		    "The retention policy has pruned the records up to log "
		    "index %llu, except those of long-lived certificates.\n",
		    (unsigned long long)p->pruned);
}

static enum code list_issued(struct cli_args *a, struct err *e)
{
	struct output_csv csv = {.f = a->out, .columns = csv_certs};
	struct cert_pages p = {.arg = &csv};
	struct session *s;
	bool more = false;
	json_t *all = NULL;
	enum code rc = output_csv_form(a, false, e);

	if (rc != E_OK || (rc = cert_filter_read(&p.filter, a, e)) != E_OK ||
	    (rc = local_open(&s, a, e)) != E_OK)
		return rc;
	if ((rc = read_page(&p, a, s, e)) == E_OK &&
	    (rc = session_keep(s, all = json_array(), e)) == E_OK &&
	    (rc = cert_pages_get(s, &p, &more, all, e)) == E_OK)
		rc = print_list(a, &p, all, e);
	if (rc == E_OK && a->form == FORM_TABLE && p.identity.len > 0 &&
	    json_array_size(all) == 0 && fflush(a->out) == 0)
		target_tell_nearest(
		    a->err, s, span_str((const char *)p.identity.p));
	buf_free(&p.identity);
	if (rc == E_OK)
		tell_limits(a, &p, more);
	if (rc == E_OK && a->form != FORM_JSON && !p.with_imported)
		imported_mention(a, s);
	return rc;
}

static enum code run_list(struct cli_args *a, struct err *e)
{
	return imported_are_asked(a) ? imported_list_run(a, e)
				     : list_issued(a, e);
}

/* ---- show ---- */

/* For one that is neither revoked nor expired. */
static const char *standing_of(struct session *s, const json_t *cert)
{
	const struct node_status *status;

	if (session_status(s, &status, NULL) != E_OK)
		return "is not revoked, but it is not known whether its issuer "
		       "is suspended. It expires at";
	if (stranded_root_is_gone(status, cert))
		return "is no longer trusted, because its root was removed. It "
		       "expires at";
	if (node_status_suspension_of(status, output_string(cert, "issuer")) !=
	    NULL)
		return "is refused by proxies, because its issuer is "
		       "suspended. It expires at";
	return "is valid until";
}

/* For people: the answer, and then only the fields that have a value. */
static void print_brief(FILE *f, struct session *s, const json_t *cert)
{
	struct column used[sizeof(fields) / sizeof(*fields)] = {{0}};
	const char *state = state_of(cert);
	char until[MINUTE_SIZE];
	CLEANUP(buf_free) struct buf who = {0};
	size_t n = 0;

	cutoff_holder(&who, cert);
	fprintf(f, "Certificate %.12s of %s %s %s.\n\n",
	    output_string(cert, "serial"),
	    who.failed ? "?" : (const char *)who.p,
	    strcmp(state, "revoked") == 0 ? "is revoked, and expires at"
	    : strcmp(state, "valid") != 0 ? "expired at"
					  : standing_of(s, cert),
	    minute_text(until, output_string(cert, "not_after")));
	for (const struct column *c = fields; c->title != NULL; c++) {
		const json_t *v = json_object_get(cert, c->field);

		if (json_is_integer(v) ||
		    json_string_length(v) + json_array_size(v) > 0)
			used[n++] = *c;
	}
	output_fields(f, cert, used);
}

static enum code print_one(struct cli_args *a, json_t *cert, struct err *e)
{
	enum code rc = E_OK;

	if (a->form != FORM_TABLE)
		return output_object(a, cert, fields, e);
	add_state(cert);
	if (terminal_is(a->out) && !cli_flag(a, "--verbose"))
		print_brief(a->out, a->session, cert);
	else
		rc = output_object(a, cert, fields, e);
	if (rc != E_OK || !is_offline(cert))
		return rc;
	fputs("\nIssued offline, without a quorum, at ", a->out);
	fputs(
	    minute_text((char[MINUTE_SIZE]){0}, output_string(cert, "offline")),
	    a->out);
	fputs(json_is_integer(json_object_get(cert, "index"))
		  ? ", and logged later.\n"
		  : ".\nIt is in this node's journal, and not yet logged.\n",
	    a->out);
	return E_OK;
}

static enum code show_issued(
    struct cli_args *a, struct session *s, struct err *e)
{
	const char *serial = a->operands[0];
	uint8_t whole[CA_SERIAL_LEN];
	char hex[2 * CA_SERIAL_LEN + 1], path[120];
	json_t *o;
	enum code rc = select_serial(whole, s, serial, e);

	if (rc != E_OK)
		return rc;
	hex_encode(hex, whole, sizeof(whole));
	snprintf(path, sizeof(path),
	    "/v1/certs/%s?origin=issued&consistency=%s", hex,
	    session_consistency(s));
	if ((rc = session_get(s, path, &o, e)) != E_OK)
		return rc;
	if (a->form != FORM_PEM) {
		if (seconds_of(o, "not_after") >= clock_unix_ms() / 1000)
			enforcement_find_cert(s, whole, o);
		json_object_del(o, "enforcement");
		if (s->change->reach.enforcement != NULL)
			json_object_set(
			    o, "enforcement", s->change->reach.enforcement);
		rc = print_one(a, o, e);
		if (a->form == FORM_TABLE)
			enforcement_print(a->out, s);
		return rc;
	}
	output_lines(a->out, output_string(o, "pem"));
	output_lines(a->out, output_string(o, "issuer_pem"));
	return E_OK;
}

static enum code run_show(struct cli_args *a, struct err *e)
{
	const char *serial = a->operands[0];
	struct session *s;
	json_t *certs;
	struct err why = {0};
	enum code rc = cli_form(a, true, e);

	if (rc == E_OK && !imported_is_serial(serial))
		rc = select_check_serial(serial, e);
	if (rc != E_OK || (rc = local_open(&s, a, e)) != E_OK)
		return rc;
	rc = cli_flag(a, "--imported")
		 ? err_set(e, E_NOTFOUND,
		       "no imported certificate has that serial or SHA-256")
		 : show_issued(a, s, e);
	if ((rc == E_NOTFOUND || rc == E_INVAL || rc == E_CONFLICT) &&
	    (certs = imported_find(s, serial, &why)) != NULL)
		return imported_print(a, certs, e);
	if (why.code != E_OK && why.code != E_NOTFOUND && why.code != E_INVAL)
		return err_set(e, why.code,
		    "cannot search the imported certificates: %s", why.text);
	return rc;
}

#define IMPORTED_OPTIONS                                                       \
	CLI_GROUP("Imported certificates"),                                    \
	    {"--imported", NULL,                                               \
		"list imported certificates instead, in the order of their "   \
		"import; --issuer then matches part of the issuer's name, "    \
		"and -o pem exports them",                                     \
		CLI_PLAIN},                                                    \
	    {"--include-imported", NULL,                                       \
		"list imported certificates among the issued ones",            \
		CLI_PLAIN},                                                    \
	{                                                                      \
		"--source", "NAME",                                            \
		    "only certificates imported from this source", CLI_TARGET  \
	}

#define LIST_OPTIONS                                                           \
	CLI_GROUP("Filters"), SELECT_OPTIONS, CERT_FILTER_OPTIONS,             \
	    {"--machine", "NAME",                                              \
		"only certificates of pods on this Kubernetes node",           \
		CLI_TARGET},                                                   \
	    {"--pod", "NAME|UID",                                              \
		"only certificates that this pod has or requested",            \
		CLI_TARGET},                                                   \
	    CLI_GROUP("Listing"),                                              \
	    {"--limit", "N",                                                   \
		"list at most N certificates (default: 100, or all with -o "   \
		"csv)",                                                        \
		CLI_PLAIN},                                                    \
	    {"--all", NULL, "list all matching certificates", CLI_PLAIN},      \
	    LOCAL_OPTION,                                                      \
	{                                                                      \
		"--after", "INDEX",                                            \
		    "list certificates logged after this log index, "          \
		    "oldest first",                                            \
		    CLI_PLAIN                                                  \
	}

const struct cli_command cli_cert[] = {
    {"cert", "list", NULL, 0, 0,
	"list issued certificates, newest first (-o csv for a spreadsheet)",
	run_list, {LIST_OPTIONS, IMPORTED_OPTIONS, {0}},
	.page = "docs/how-to/search-and-export.md",
	.examples =
	    {{"List the valid certificates of a namespace in one cluster",
		 "--cluster remote --namespace shop --state valid"},
		{"Export the last 30 days for a spreadsheet",
		    "--since 30d -o csv >certificates.csv"}}},
    {"cert", "show", "SERIAL", 1, 1,
	"show a certificate, its requester and its log entry (-o pem prints "
	"the chain)",
	run_show,
	{{"--imported", NULL,
	     "look only among imported certificates, by serial or SHA-256",
	     CLI_PLAIN},
	    LOCAL_OPTION, {0}},
	.page = "docs/tutorials/first-hour.md",
	.examples =
	    {{"Show a certificate by the first digits of its serial number",
		 "66a60bde"},
		{"Save its chain", "66a60bde -o pem >chain.pem"}}},
    {"cert", "find", "ID", 1, 1,
	"list the certificates of one workload; ID is NAMESPACE/ACCOUNT or "
	"a SPIFFE ID",
	run_list, {LIST_OPTIONS, IMPORTED_OPTIONS, {0}}, .takes_workload = true,
	.page = "docs/how-to/revoke.md",
	.examples =
	    {{"List the certificates of service account cart in namespace shop",
		 "shop/cart"},
		{"List only its revoked certificates", "shop/cart --revoked"}}},
    {"cert", "import", "PATH...", 1, CLI_VALUES_MAX,
	"add another CA's certificates and CRLs, from files or directories, to "
	"the inventory",
	cert_import_run,
	{{"--source", "NAME", "where they are from (default: another CA)",
	     CLI_TARGET},
	    {"--dry-run", NULL, "check and count them without importing",
		CLI_PLAIN},
	    {0}},
	.page = "docs/how-to/search-and-export.md",
	.examples =
	    {{"Import an export of EJBCA, with its CA certificate and CRL",
		"export/ issuing-ca.pem issuing-ca.crl --source ejbca"}}},
    {0},
};
