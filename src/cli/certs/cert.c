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
#include "verdict/health.h"
#include "verdict/refusals.h"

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

static bool is_offline(const struct cert_row *cert)
{
	return cert->offline[0] != '\0';
}

/* A node of 1.0 does not say it. */
static const char *state_of(const struct cert_row *cert)
{
	if (cert->state[0] != '\0')
		return cert->state;
	return cert->is_revoked          ? "revoked"
	       : cert_row_is_valid(cert) ? "valid"
					 : "expired";
}

static void add_revocation(json_t *row, const struct cert_row *cert)
{
	const char *what = cert->revoked.what;

	if (!cert->is_revoked) {
		json_set(row, "ended", json_string("its issuer is revoked"));
		json_set(row, "reason", json_string("its issuer is revoked"));
		return;
	}
	json_set(row, "ended",
	    json_sprintf("%s (%s)", cert->revoked.time, cert->revoked.reason));
	json_set(row, "revoked_at", json_string(cert->revoked.time));
	json_set(row, "reason", json_string(cert->revoked.reason));
	json_object_set(row, "revoked_by", cert->revoked.by);
	if (cert->revoked.logged.no)
		json_set(row, "revocation",
		    json_sprintf("not yet logged: %s", what));
	else if (what[0] != '\0')
		json_set(row, "revocation",
		    json_sprintf("log index %llu, %s",
			(unsigned long long)cert->revoked.index, what));
}

static void add_issuance(json_t *row, const struct cert_row *cert)
{
	const char *at = is_offline(cert) ? cert->offline : cert->time;

	if (at[0] != '\0')
		json_set(row, "issued_at", json_string(at));
	if (is_offline(cert))
		json_set(row, "offline_state",
		    json_string(cert->logged ? "logged" : "not yet logged"));
	if (!cert->logged)
		json_object_del(row, "time");
}

/* For people, beside what the node said: whose it is, and for how long.  It
 * replaces members, so what was parsed of the row before is no longer valid. */
static void add_state(json_t *row)
{
	struct cert_row cert = cert_row_of(row);
	const char *state = state_of(&cert);
	uint64_t now_s = clock_unix_ms() / 1000, end_s = cert_row_end_s(&cert);
	char left[LOOK_SIZE];

	json_object_set(row, "who", cert.names);
	if (cert.imported) {
		/* Its record's time is that of the import. */
		json_set(row, "time", json_string(cert.not_before));
		json_set(row, "via", json_string("imported"));
		json_object_update_missing(row, cert.record);
		cert = cert_row_of(row);
	}
	json_set(row, "valid",
	    json_string(strcmp(state, "valid") != 0 ? state
			: end_s < now_s             ? "expired"
					: look_age(left, end_s - now_s)));
	if (strcmp(state, "revoked") == 0)
		add_revocation(row, &cert);
	add_issuance(row, &cert);
}

/* ---- list and find ---- */

static enum code print_csv(void *csv, json_t *certs, struct err *e)
{
	json_t *row;
	size_t i;

	json_array_foreach(certs, i, row)
	{
		struct cert_row cert = cert_row_of(row);

		json_object_set_new(row, "state", json_string(state_of(&cert)));
		if (!cert.logged)
			json_object_del(row, "time");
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
		offline = offline || cert_row_of(cert).offline[0] != '\0';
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
static const char *standing_of(struct session *s, const struct cert_row *cert)
{
	const struct node_status *status;

	if (session_status(s, &status, NULL) != E_OK)
		return "is not revoked, but it is not known whether its issuer "
		       "is suspended. It expires at";
	if (stranded_root_is_gone(status, cert))
		return "is no longer trusted, because its root was removed. It "
		       "expires at";
	if (node_status_suspension_of(status, cert->issuer) != NULL)
		return "must be refused by proxies, because its issuer is "
		       "suspended. It expires at";
	return "is valid until";
}

/* For people: the answer, and then only the fields that have a value. */
static void print_brief(
    FILE *f, struct session *s, const json_t *row, const struct cert_row *cert)
{
	const char *state = state_of(cert);
	char until[MINUTE_SIZE];
	CLEANUP(buf_free) struct buf who = {0};

	cutoff_holder(&who, cert);
	fprintf(f, "Certificate %.12s of %s %s %s.\n\n", cert->serial,
	    who.failed ? "?" : (const char *)who.p,
	    strcmp(state, "revoked") == 0 ? "is revoked, and expires at"
	    : strcmp(state, "valid") != 0 ? "expired at"
					  : standing_of(s, cert),
	    minute_text(until, cert->not_after));
	output_fields_set(f, row, fields);
}

static enum code print_one(struct cli_args *a, json_t *row, struct err *e)
{
	struct cert_row cert;
	enum code rc = E_OK;

	if (a->form != FORM_TABLE)
		return output_object(a, row, fields, e);
	add_state(row);
	cert = cert_row_of(row);
	if (terminal_is(a->out) && !cli_flag(a, "--verbose"))
		print_brief(a->out, a->session, row, &cert);
	else
		rc = output_object(a, row, fields, e);
	if (rc != E_OK || !is_offline(&cert))
		return rc;
	fputs("\nIssued offline, without a quorum, at ", a->out);
	fputs(minute_text((char[MINUTE_SIZE]){0}, cert.offline), a->out);
	fputs(cert.logged
		  ? ", and logged later.\n"
		  : ".\nIt is in this node's journal, and not yet logged.\n",
	    a->out);
	return E_OK;
}

static void tell_suspension(
    FILE *f, struct session *s, const struct cert_row *cert)
{
	const struct node_status *st;
	json_auto_t *refusals = session_status(s, &st, &(struct err){0}) == E_OK
				    ? refusals_of(st->json)
				    : NULL;

	if (refusals_suspend(refusals, cert->issuer))
		(void)fputs("Its issuer is suspended. quorate status says "
			    "whether proxies have been told to refuse it.\n",
		    f);
}

static enum code show_issued(
    struct cli_args *a, struct session *s, struct err *e)
{
	const char *serial = a->operands[0];
	uint8_t whole[CA_SERIAL_LEN];
	char hex[2 * CA_SERIAL_LEN + 1], path[120];
	struct cert_row cert;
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
	cert = cert_row_of(o);
	if (a->form != FORM_PEM) {
		if (cert_row_end_s(&cert) >= clock_unix_ms() / 1000)
			enforcement_find_cert(s, whole, &cert);
		json_object_del(o, "enforcement");
		enforcement_add_json(o, s);
		rc = print_one(a, o, e);
		if (a->form == FORM_TABLE) {
			enforcement_print(a->out, s);
			if (enforcement_rests_on_crl(s))
				(void)fputs(HEALTH_CRL_DELAY "\n", a->out);
			tell_suspension(a->out, s, &cert);
		}
		return rc;
	}
	output_lines(a->out, cert.pem);
	output_lines(a->out, cert.issuer_pem);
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
