/* imported.c -- Lists and shows imported certificates, and tells `revoke` what
 * it cannot do to them. */
#include "cli/certs/imported.h"

#include <string.h>

#include "base/url.h"
#include "base/values.h"
#include "ca/model/serial_sign.h"
#include "cli/certs/cert_filter.h"
#include "cli/session/local.h"
#include "cli/term/output.h"
#include "cli/term/output_csv.h"
#include "cli/term/terminal.h"
#include "cli/answers/cert_row.h"
#include "json/json.h"

#define PAGE 1000

static const struct column rows[] = {
    {"SERIAL", "serial", AS_IS},
    {"NAME", "who", AS_NAME},
    {"EXPIRES (UTC)", "not_after", AS_TIME},
    {"STATE", "state", AS_STATE},
    {"IMPORTED FROM", "source", SPARE},
    {"SHA-256", "sha256", AS_NAME | SPARE},
    {"ISSUER", "issuer_name", SPARE},
    {NULL, NULL, 0},
};

static const struct column choices[] = {
    {"SHA-256", "sha256", AS_NAME},
    {"NAME", "who", AS_NAME},
    {"ISSUER", "issuer_name", AS_IS},
    {NULL, NULL, 0},
};

static const struct column fields[] = {
    {"serial", "serial", AS_IS},
    {"state", "state", AS_STATE},
    {"revoked", "ended", AS_IS},
    {"newest CRL", "crl_text", AS_IS},
    {"subject", "subject", AS_IS},
    {"names", "names", AS_IS},
    {"not before", "not_before", AS_IS},
    {"not after", "not_after", AS_IS},
    {"issuer", "issuer_name", AS_IS},
    {"issuer key", "issuer", AS_IS},
    {"requested by", "requester", AS_IS},
    {"cluster", "cluster", AS_IS},
    {"how", "via", AS_IS},
    {"pod", "pod_name", AS_IS},
    {"pod uid", "pod_uid", AS_IS},
    {"renews", "parent", AS_IS},
    {"imported from", "source", AS_IS},
    {"imported at", "time", AS_IS},
    {"log index", "index", AS_IS},
    {"sha256", "sha256", AS_IS},
    {NULL, NULL, 0},
};

/* Adds the members that only tables have. */
static void add_words(json_t *row)
{
	struct cert_row cert = cert_row_of(row);

	json_object_set(row, "who", cert.first_name);
	json_set(row, "crl_text",
	    json_string(cert.crl[0] != '\0'
			    ? cert.crl
			    : "none imported, so it may have been revoked"));
	if (cert.is_revoked)
		json_set(row, "ended",
		    json_sprintf(
			"%s (%s)", cert.revoked.time, cert.revoked.reason));
	if (cert.serial_negative)
		json_set(
		    row, "serial", json_sprintf("%s(negative)", cert.serial));
	json_object_update_missing(row, cert.record);
}

static void add_words_to_all(json_t *certs)
{
	for (size_t i = 0; i < json_array_size(certs); i++)
		add_words(json_array_get(certs, i));
}

/* ---- Pages ---- */

struct pages {
	struct buf filter; /* "&NAME=VALUE"... */
	const char *consistency;
	uint64_t at;
	bool ended;
};

/* Appends at most `most` certificates. */
static enum code next_page(struct session *s, struct pages *p, uint64_t most,
    json_t *all, struct err *e)
{
	CLEANUP(buf_free) struct buf path = {0};
	json_auto_t *o = NULL;
	enum code rc;

	buf_printf(&path,
	    "/v1/imported?consistency=%s&limit=%llu&after=%llu%.*s",
	    p->consistency, (unsigned long long)(most < PAGE ? most : PAGE),
	    (unsigned long long)p->at, SPAN_ARG(buf_span(&p->filter)));
	buf_add_u8(&path, 0);
	if ((rc = buf_check(&p->filter, e)) == E_OK &&
	    (rc = buf_check(&path, e)) == E_OK)
		rc = client_get_json(s->client, (const char *)path.p, &o, e);
	if (rc == E_OK) {
		struct cert_page page = cert_page_of(o);

		json_array_extend(all, page.certs);
		p->ended = page.next <= p->at;
		p->at = page.next;
	}
	return rc;
}

/* Whether any matches, by the node's own state.  A failure counts as none. */
static bool has_any(struct session *s, struct pages *p)
{
	json_auto_t *all = json_array();
	bool has;

	p->consistency = "local";
	while (!p->ended && json_array_size(all) == 0 &&
	       next_page(s, p, 1, all, NULL) == E_OK)
		;
	has = json_array_size(all) > 0;
	buf_free(&p->filter);
	return has;
}

/* ---- cert list --imported ---- */

bool imported_are_asked(const struct cli_args *a)
{
	return cli_flag(a, "--imported") || cli_value(a, "--source") != NULL;
}

static enum code add_shared(
    struct buf *filter, const struct cli_args *a, struct err *e)
{
	struct cert_filter f;
	enum code rc = cert_filter_read(&f, a, e);

	cert_filter_query(filter, &f);
	buf_printf(
	    filter, "&since_ms=%llu", (unsigned long long)f.period.since_ms);
	return rc;
}

static enum code read_filter(struct buf *filter, const struct cli_args *a,
    const struct session *s, struct err *e)
{
	static const char *const texts[] = {
	    "--source", "--issuer", "--namespace", "--cluster", "--pod"};
	static const char *const ours[] = {"--profile", "--machine", "--after"};
	CLEANUP(buf_free) struct buf id = {0};
	enum code rc = add_shared(filter, a, e);

	for (size_t i = 0; i < sizeof(ours) / sizeof(*ours); i++)
		if (cli_value(a, ours[i]) != NULL)
			return cli_usage(e,
			    "%s does not apply to imported certificates",
			    ours[i]);
	for (size_t i = 0; i < sizeof(texts) / sizeof(*texts); i++) {
		const char *value = cli_value(a, texts[i]);

		if (value != NULL && value[0] == '\0')
			return cli_usage(e, "%s is empty", texts[i]);
		if (value != NULL)
			url_query_add(filter, texts[i] + 2, span_str(value));
	}
	if (rc == E_OK && a->operands_n > 0 &&
	    (rc = select_workload(&id, s, a->operands[0], e)) == E_OK)
		url_query_add(filter, "identity", span_str((const char *)id.p));
	return rc;
}

static void print_pems(FILE *f, const json_t *certs)
{
	for (size_t i = 0; i < json_array_size(certs); i++)
		output_lines(f, cert_row_at(certs, i).pem);
}

/* PEM and CSV are printed page by page, and not kept in `all`. */
static enum code get_all(struct cli_args *a, struct session *s, struct pages *p,
    uint64_t limit, json_t *all, bool *more, struct err *e)
{
	struct output_csv csv = {.f = a->out, .columns = csv_certs};
	uint64_t left = limit;
	enum code rc = E_OK;

	while (rc == E_OK && !p->ended && !*more) {
		size_t had = json_array_size(all);

		/* One more than is wanted shows whether there are more. */
		rc = next_page(s, p, left + (left < UINT64_MAX), all, e);
		*more = json_array_size(all) - had > left;
		if (*more)
			json_array_remove(all, json_array_size(all) - 1);
		left -= json_array_size(all) - had;
		if (a->form == FORM_PEM) {
			print_pems(a->out, all);
			json_array_clear(all);
		} else if (a->form == FORM_CSV && rc == E_OK) {
			rc = output_csv_rows(&csv, all, e);
			json_array_clear(all);
		} else {
			terminal_waits("reading the imported certificates");
		}
	}
	terminal_waited();
	return session_why(s, rc, e);
}

static enum code read_usage(struct cli_args *a, uint64_t *limit, struct err *e)
{
	const char *text = cli_value(a, "--limit");
	struct cert_filter f;
	enum code rc = output_csv_form(a, true, e);
	bool exports = a->form == FORM_PEM || a->form == FORM_CSV;

	*limit = cli_flag(a, "--all") || exports ? UINT64_MAX : 100;
	if (rc == E_OK)
		rc = cert_filter_read(&f, a, e);
	return rc == E_OK && text != NULL ? cli_number(text, limit, e) : rc;
}

enum code imported_list_run(struct cli_args *a, struct err *e)
{
	struct pages p = {0};
	struct session *s;
	bool more = false;
	uint64_t limit;
	json_t *all;
	enum code rc = read_usage(a, &limit, e);

	if (rc != E_OK || (rc = local_open(&s, a, e)) != E_OK ||
	    (rc = session_keep(s, all = json_array(), e)) != E_OK)
		return rc;
	p.consistency = session_consistency(s);
	buf_add_str(&p.filter, a->form == FORM_PEM ? "&pem=yes" : "");
	if ((rc = read_filter(&p.filter, a, s, e)) == E_OK &&
	    (rc = get_all(a, s, &p, limit, all, &more, e)) == E_NOTFOUND)
		err_set(e, rc,
		    "%s runs quorate 1.0, which has no imported certificates",
		    client_answered(s->client));
	buf_free(&p.filter);
	if (a->form == FORM_TABLE)
		add_words_to_all(all);
	if (rc == E_OK && a->form != FORM_PEM && a->form != FORM_CSV)
		rc = output_list(
		    a, all, rows, "No imported certificate matches.", e);
	if (rc == E_OK && more)
		fputs("There are more imported certificates; use --all or "
		      "--limit N to list them.\n",
		    a->err);
	return rc;
}

void imported_mention(const struct cli_args *a, struct session *s)
{
	struct pages p = {0};

	p.ended = read_filter(&p.filter, a, s, &(struct err){0}) != E_OK;
	fflush(a->out);
	if (has_any(s, &p))
		fputs("Imported certificates match too; add --imported to list "
		      "them.\n",
		    a->err);
}

/* ---- cert show ---- */

static size_t digits_of(char out[VALUE_TEXT_MAX + 1], const char *text)
{
	size_t n = hex_spelled(out, VALUE_TEXT_MAX + 1, span_str(text));

	return n > 0 ? n
		     : serial_sign_spelled(
			   out, VALUE_TEXT_MAX + 1, span_str(text));
}

static bool is_negative(const char *text)
{
	char digits[VALUE_TEXT_MAX + 1];

	return hex_spelled(digits, sizeof(digits), span_str(text)) == 0 &&
	       digits_of(digits, text) > 0;
}

bool imported_is_serial(const char *text)
{
	char digits[VALUE_TEXT_MAX + 1];

	return digits_of(digits, text) > 0;
}

static json_t *get_by_digits(struct session *s, const char *route,
    const char *text, const char *how, struct err *why)
{
	CLEANUP(buf_free) struct buf path = {0};
	json_t *o = NULL;
	char digits[VALUE_TEXT_MAX + 1];
	int n = (int)digits_of(digits, text);

	buf_printf(&path, "%s%.*s?origin=issued&consistency=%s", route, n,
	    digits, how);
	if (!buf_add_u8(&path, 0) || path.failed ||
	    client_get_json(s->client, (const char *)path.p, &o, why) != E_OK ||
	    session_keep(s, o, why) != E_OK)
		o = NULL;
	return o;
}

static json_t *find(
    struct session *s, const char *text, const char *how, struct err *why)
{
	json_t *certs = imported_is_serial(text)
			    ? cert_page_of(get_by_digits(s, "/v1/imported/",
					       text, how, why))
				  .certs
			    : NULL;

	/* -2 and 254 have the same digits. */
	for (size_t i = is_negative(text) ? json_array_size(certs) : 0;
	     i-- > 0;)
		if (!cert_row_at(certs, i).serial_negative)
			json_array_remove(certs, i);
	return json_array_size(certs) > 0 ? certs : NULL;
}

json_t *imported_find(struct session *s, const char *text, struct err *why)
{
	return find(s, text, session_consistency(s), why);
}

enum code imported_print(struct cli_args *a, json_t *certs, struct err *e)
{
	enum code rc;

	if (a->form == FORM_TABLE || json_array_size(certs) > 1)
		add_words_to_all(certs);
	if (json_array_size(certs) > 1) {
		output_table(a->err, certs, choices);
		return err_set(e, E_CONFLICT,
		    "%zu imported certificates match; name one by its SHA-256",
		    json_array_size(certs));
	}
	if (a->form == FORM_PEM) {
		print_pems(a->out, certs);
		return E_OK;
	}
	rc = output_object(a, json_array_get(certs, 0), fields, e);
	if (rc == E_OK && a->form == FORM_TABLE)
		fputs("\nThis certificate is imported: quorate does not accept "
		      "it and cannot revoke it.\n",
		    a->out);
	return rc;
}

/* ---- revoke ---- */

#define FORMER_ADVICE                                                          \
	"To cut off all certificates of a converted trust domain's issuer, "   \
	"run quorate issuer revoke"

/* Local reads: a revocation does not wait for a quorum here. */
enum code imported_refuse_revocation(
    struct session *s, const char *serial, struct err *e)
{
	const json_t *certs = find(s, serial, "local", NULL);
	struct cert_row cert = cert_row_at(certs, 0);

	/* A mere prefix of one of ours does not override an exact match. */
	if (certs == NULL ||
	    strcmp(cert.serial, cert_row_of(get_by_digits(s, "/v1/certs/",
						serial, "local", NULL))
				    .serial) == 0)
		return E_OK;
	if (cert.record != NULL)
		return err_set(e, E_CONFLICT,
		    "nothing is revoked: %s is an imported certificate, and "
		    "no node has its issuer's key. " FORMER_ADVICE " %s",
		    serial, cert.issuer);
	return err_set(e, E_CONFLICT,
	    "nothing is revoked: %s is an imported certificate, which only "
	    "its own CA (%s) can revoke. Revoke it there, and then import "
	    "that CA's new CRL",
	    serial, cert.issuer_name);
}

static void warn_of_former(struct session *s, const struct ca_select *many)
{
	const struct ca_view *v;

	if (session_seen(s, &v, NULL) != E_OK)
		return;
	for (size_t i = 0; i < many->issuers_n; i++) {
		const struct ca_issuer *is =
		    ca_view_issuer(v, many->issuers[i]);

		if (is != NULL && ca_is_former(is)) {
			fputs(
			    "quorate: warning: that issuer's certificates are "
			    "imported, and stay valid. " FORMER_ADVICE ".\n",
			    s->err);
			return;
		}
	}
}

void imported_warn_unrevoked(struct session *s, const struct ca_revoke *r)
{
	struct pages p = {0};

	if (r->many.issuers_n > 0)
		warn_of_former(s, &r->many);
	if (r->by == CA_REVOKE_SERIAL || r->by == CA_REVOKE_MACHINE ||
	    r->many.issuers_n > 0 || r->many.profile.len > 0)
		return;
	buf_add_str(&p.filter, "&state=valid");
	if (r->by == CA_REVOKE_MANY)
		select_query(&p.filter, &r->many);
	else
		url_query_add(&p.filter,
		    r->by == CA_REVOKE_POD ? "pod" : "identity", r->what);
	if (has_any(s, &p))
		fputs("quorate: warning: imported certificates match too, and "
		      "stay valid until their own CA revokes them (quorate "
		      "cert list --imported --state valid). " FORMER_ADVICE
		      ".\n",
		    s->err);
}
