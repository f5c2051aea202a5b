#include "cli/session/order.h"

#include "base/clock.h"
#include "base/fs.h"
#include "ca/apply/address.h"
#include "cli/session/address.h"
#include "cli/session/audit.h"
#include "cli/session/deliver.h"
#include "cli/session/local.h"
#include "cli/session/order_file.h"
#include "cli/session/recovery.h"
#include "cli/session/unlisted.h"
#include "cli/term/output.h"
#include "cli/session/session.h"
#include "cli/session/shun.h"
#include "wire/describe.h"

enum code order_save(const char *path, struct span signed_msg, struct err *e)
{
	struct buf pem = {0};
	enum code rc = order_file_text(&pem, signed_msg, SPAN_EMPTY, e);

	if (rc == E_OK)
		rc = fs_create(path, buf_span(&pem), 0644, e);
	buf_free(&pem);
	return rc;
}

enum code order_put(
    struct span signed_msg, uint32_t wanted, bool *put, struct err *e)
{
	char name[ORDER_NAME_MAX];
	enum code rc = order_file_create(signed_msg, SPAN_EMPTY, name, e);

	if (rc != E_OK)
		return rc;
	*put = true;
	return err_set(e, E_DENIED,
	    "approval required: the policy needs the signatures of %u "
	    "administrators, and the approval request %s has only yours. The "
	    "others must sign it within 23h (quorate sign %s); then any "
	    "administrator can submit it (quorate submit %s)",
	    wanted, name, name, name);
}

/* ---- An order that was begun ---- */

struct order {
	struct order_file file;
	struct recovery recovery; /* if the file is for one */
	const struct ca_view *v;
	json_t *acts;   /* what it says, in words */
	json_t *fields; /* all that it says */
};

static void order_free(struct order *o)
{
	json_decref(o->acts);
	json_decref(o->fields);
	recovery_free(&o->recovery);
	order_file_free(&o->file);
}

static bool is_recovery(const struct order *o)
{
	return o->file.recovery.len > 0;
}

static enum code check(const struct order *o, struct err *e)
{
	if (!span_eq(o->file.env.trust_domain, o->v->trust_domain))
		return err_set(e, E_INVAL,
		    "the approval request is for another trust domain");
	if (o->file.env.chain.len != 0 &&
	    !span_eq(o->file.env.chain, ca_address_in(&o->file.env) != NULL
					    ? ca_address_base(o->v)
					    : span_of(o->v->chain, SHA256_LEN)))
		return err_set(e, E_CONFLICT,
		    "the trust configuration changed after this approval "
		    "request was created: run the original command again");
	return E_OK;
}

static bool add_field(
    void *arg, size_t command, const char *path, const char *value)
{
	return json_array_append_new(
		   arg, json_pack("{s:I, s:s, s:s}", "command",
			    (json_int_t)command + 1, "field", path, "value",
			    value)) == 0;
}

/* As `quorate audit` will tell it, and field by field. */
static enum code describe(struct order *o, struct err *e)
{
	struct buf raw = {0};
	struct ca_trust_entry t = {.time_ms = clock_unix_ms()};
	enum code rc = wire_signed_entry(
	    &raw, CA_ADMIN, t.time_ms, 1, buf_span(&o->file.msg), e);

	t.raw = buf_span(&raw);
	o->acts = json_array();
	if (rc == E_OK)
		rc = acts_add(o->acts, o->v, &t, ACTS_UNCOUNTED, e);
	buf_free(&raw);
	o->fields = json_array();
	return rc == E_OK ? wire_describe(&o->file.env, add_field, o->fields, e)
			  : rc;
}

static enum code ask_nodes(struct order *o, struct session *s, struct err *e)
{
	const struct ca_address *to = ca_address_in(&o->file.env);
	enum code rc = E_OK;

	/* Only these two can be signed and submitted without a quorum. */
	if (to != NULL)
		rc = address_connect(s,
		    to->api_addresses_n > 0 ? to->api_addresses[0] : SPAN_EMPTY,
		    to->api_port, e);
	if (rc == E_OK &&
	    deliver_takes(o->file.env.commands, o->file.env.commands_n))
		rc = deliver_begin(s, e);
	if (rc == E_OK && s->local != NULL)
		local_warn(s);
	if (rc == E_OK)
		rc = session_trust(s, &o->v, e);
	return rc == E_OK ? check(o, e) : rc;
}

/* The file has all that a recovery is decided on, and no node is asked. */
static enum code read_order(
    struct order *o, struct session *s, const char *path, struct err *e)
{
	enum code rc = order_file_read(&o->file, path, e);

	if (rc == E_OK && is_recovery(o)) {
		rc = recovery_read_request(&o->recovery, s,
		    buf_span(&o->file.recovery), &o->file.env, e);
		o->v = o->recovery.view;
	} else if (rc == E_OK) {
		rc = ask_nodes(o, s, e);
	}
	if (rc == E_OK)
		rc = describe(o, e);
	return rc == E_OK ? rc : err_wrap(e, rc, "%s", path);
}

static uint32_t wanted(const struct order *o)
{
	return ca_signatures_for(
	    &o->v->policy, o->file.env.commands, o->file.env.commands_n);
}

static void print_order(FILE *f, const struct order *o)
{
	static const struct column fields[] = {{"COMMAND", "command", AS_IS},
	    {"FIELD", "field", AS_IS}, {"VALUE", "value", AS_IS},
	    {NULL, NULL, 0}};

	output_table(f, o->acts, audit_columns);
	fputs("\nYour signature covers these fields:\n", f);
	output_table(f, o->fields, fields);
	fprintf(f, "\n%zu of %u signatures.\n", o->file.env.signatures_n,
	    wanted(o));
}

/* ---- quorate sign ---- */

static enum code add_signature(
    struct order *o, struct session *s, const char *path, struct err *e)
{
	struct buf spki = {0}, msg = {0}, pem = {0};
	enum code rc = pki_key_spki(&spki, s->key, e);

	for (size_t i = 0; rc == E_OK && i < o->file.env.signatures_n; i++)
		if (span_eq(o->file.env.signatures[i].spki, buf_span(&spki)))
			rc = err_set(e, E_EXISTS,
			    "%s already has your signature: another "
			    "administrator must sign it",
			    path);
	if (rc == E_OK)
		rc = pki_envelope_add(&msg, s->key, &o->file.env, e);
	if (rc == E_OK)
		rc = order_file_text(
		    &pem, buf_span(&msg), buf_span(&o->file.recovery), e);
	if (rc == E_OK)
		rc = fs_write(path, buf_span(&pem), 0644, e);
	buf_free(&spki);
	buf_free(&msg);
	buf_free(&pem);
	return rc;
}

static enum code tell_signed(
    struct cli_args *a, const struct order *o, bool yes, struct err *e)
{
	const char *path = a->operands[0];
	size_t n = o->file.env.signatures_n + yes;

	if (a->form == FORM_JSON)
		return output_pack(a, e, "{s:O, s:O, s:I, s:I, s:b, s:o*}",
		    "orders", o->acts, "fields", o->fields, "signatures",
		    (json_int_t)n, "wanted", (json_int_t)wanted(o), "signed",
		    yes, "recovery",
		    is_recovery(o) ? recovery_json(&o->recovery, &o->file.env)
				   : NULL);
	if (!yes) {
		fprintf(a->out,
		    "Dry run. To sign, run: quorate sign %s --yes\n", path);
		return E_OK;
	}
	fprintf(a->out, "Your signature was added: %zu of %u signatures. %s", n,
	    wanted(o), n < wanted(o) ? "Once there are enough," : "Now");
	if (!is_recovery(o))
		fprintf(a->out, " run: quorate submit %s\n", path);
	else
		fprintf(a->out,
		    " the recovery is run again with --approval %s\n%s", path,
		    o->recovery.trust_lost == 0
			? ""
			: "After the recovery, delete " SESSION_TRUST
			  " in your operator "
			  "directory: it has the changes that are undone.\n");
	return E_OK;
}

static enum code run_sign(struct cli_args *a, struct err *e)
{
	const char *path = a->operands[0];
	bool yes = cli_flag(a, "--yes");
	struct order o = {0};
	struct session *s;
	enum code rc = session_open(&s, a, SESSION_OPERATOR, e);

	if (rc == E_OK)
		rc = read_order(&o, s, path, e);
	if (rc == E_OK && a->form != FORM_JSON && is_recovery(&o))
		recovery_print_request(a->out, &o.recovery, s, &o.file.env);
	if (rc == E_OK && a->form != FORM_JSON)
		print_order(a->out, &o);
	if (rc == E_OK && yes)
		rc = add_signature(&o, s, path, e);
	if (rc == E_OK)
		rc = tell_signed(a, &o, yes, e);
	order_free(&o);
	return rc;
}

/* ---- quorate submit ---- */

static enum code submit(
    struct cli_args *a, struct session *s, const struct order *o, struct err *e)
{
	uint64_t index = 0;
	enum code rc = (s->delivery != NULL ? deliver_send : session_send)(
	    s, buf_span(&o->file.msg), "quorate audit", &index, e);

	if (rc == E_OK && index != 0 &&
	    deliver_takes(o->file.env.commands, o->file.env.commands_n))
		rc = revoke_check_issuers(s, index, e);
	if (rc != E_OK) {
		deliver_print(a->err, s);
		return rc;
	}
	if (a->form == FORM_JSON)
		return output_pack(a, e, "{s:O, s:o, s:o*, s:O*}", "orders",
		    o->acts, "index",
		    index != 0 ? json_integer((json_int_t)index) : json_null(),
		    "logged",
		    s->delivery != NULL ? json_boolean(index != 0) : NULL,
		    "nodes", s->delivery);
	output_table(a->out, o->acts, audit_columns);
	fputc('\n', a->out);
	if (s->delivery != NULL && index == 0)
		return deliver_print_unlogged(a, s, e);
	fprintf(a->out, "The approval request was applied (log index %llu).\n",
	    (unsigned long long)index);
	deliver_print(a->out, s);
	return E_OK;
}

static enum code run_submit(struct cli_args *a, struct err *e)
{
	struct order o = {0};
	struct session *s;
	enum code rc = session_open(&s, a, SESSION_OPERATOR, e);

	if (rc == E_OK)
		rc = read_order(&o, s, a->operands[0], e);
	if (rc == E_OK && is_recovery(&o))
		rc = err_set(e, E_INVAL,
		    "%s approves a recovery, which is not submitted to running "
		    "nodes: run quorate %s again, and add --approval %s",
		    a->operands[0],
		    o.recovery.restores ? "snapshot restore"
					: "recover --alone",
		    a->operands[0]);
	/* That is in no log, and each node is told. */
	if (rc == E_OK && o.file.env.commands_n > 0 &&
	    o.file.env.commands[0].kind == CA_ADMIN_SHUN) {
		rc = shun_submit(a, s, &o.file.env, buf_span(&o.file.msg), e);
		order_free(&o);
		return rc;
	}
	if (rc == E_OK && ca_address_in(&o.file.env) != NULL)
		rc = address_submit(
		    a, s, &o.file.env, buf_span(&o.file.msg), o.acts, e);
	else if (rc == E_OK)
		rc = submit(a, s, &o, e);
	order_free(&o);
	return rc;
}

const struct cli_command cli_sign[] = {
    {"sign", NULL, "FILE", 1, 1,
	"show an approval request that needs several signatures; with --yes, "
	"sign it",
	run_sign,
	{{"--yes", NULL, "add your signature (default: dry run)", CLI_PLAIN},
	    {0}},
	.page = "docs/how-to/multi-signature-approval.md",
	.examples =
	    {{"Review the request that another administrator's command wrote",
		 "order-1a2b3c4d.pem"},
		{"Add the second signature to the file",
		    "order-1a2b3c4d.pem --yes"}}},
    {0},
};

const struct cli_command cli_submit[] = {
    {"submit", NULL, "FILE", 1, 1,
	"submit an approval request that enough administrators have signed",
	run_submit, {{0}}, .page = "docs/how-to/multi-signature-approval.md",
	.examples = {{"Apply a request that both administrators have signed",
	    "order-1a2b3c4d.pem"}}},
    {0},
};
