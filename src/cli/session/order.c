#include "cli/session/order.h"

#include "base/clock.h"
#include "base/fs.h"
#include "base/text.h"
#include "base/text_file.h"
#include "ca/apply/address.h"
#include "cli/session/address.h"
#include "cli/session/audit.h"
#include "cli/session/deliver.h"
#include "cli/session/local.h"
#include "cli/term/output.h"
#include "cli/session/session.h"
#include "cli/session/shun.h"
#include "wire/describe.h"

#define LABEL "QUORATE ORDER"
#define FILE_MAX (2 * 1024 * 1024)

enum code order_save(const char *path, struct span signed_msg, struct err *e)
{
	struct buf pem = {0};
	enum code rc = pki_pem_add(&pem, LABEL, signed_msg, e);

	if (rc == E_OK)
		rc = fs_create(path, buf_span(&pem), 0644, e);
	buf_free(&pem);
	return rc;
}

enum code order_put(
    struct span signed_msg, uint32_t wanted, bool *put, struct err *e)
{
	uint8_t sum[SHA256_LEN];
	char name[40], hex[9];
	enum code rc;

	sha256_of(sum, signed_msg);
	hex_encode(hex, sum, 4);
	snprintf(name, sizeof(name), "order-%s.pem", hex);
	rc = order_save(name, signed_msg, e);
	if (rc != E_OK)
		return err_wrap(e, rc, "cannot write the approval request");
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
	struct buf msg; /* Signed bytes */
	struct ca_envelope env;
	struct wire_memory *mem;
	const struct ca_view *v;
	json_t *acts;   /* what it says, in words */
	json_t *fields; /* all that it says */
};

static void order_free(struct order *o)
{
	json_decref(o->acts);
	json_decref(o->fields);
	wire_free(o->mem);
	buf_free(&o->msg);
}

static enum code check(const struct order *o, struct err *e)
{
	if (!span_eq(o->env.trust_domain, o->v->trust_domain))
		return err_set(e, E_INVAL,
		    "the approval request is for another trust domain");
	if (o->env.expires_ms < clock_unix_ms())
		return err_set(e, E_CONFLICT,
		    "the approval request has expired: run the original "
		    "command again");
	if (o->env.chain.len != 0 &&
	    !span_eq(o->env.chain, ca_address_in(&o->env) != NULL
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
	    &raw, CA_ADMIN, t.time_ms, 1, buf_span(&o->msg), e);

	t.raw = buf_span(&raw);
	o->acts = json_array();
	if (rc == E_OK)
		rc = acts_add(o->acts, o->v, &t, ACTS_UNCOUNTED, e);
	buf_free(&raw);
	o->fields = json_array();
	return rc == E_OK ? wire_describe(&o->env, add_field, o->fields, e)
			  : rc;
}

static enum code read_order(
    struct order *o, struct session *s, const char *path, struct err *e)
{
	const struct ca_address *to;
	struct buf text = {0};
	enum code rc = text_file_read(path, FILE_MAX, &text, e);

	*o = (struct order){0};
	if (rc == E_OK)
		rc = pki_pem_first(buf_span(&text), LABEL, &o->msg, e);
	if (rc == E_OK)
		rc = wire_envelope_decode(
		    buf_span(&o->msg), &o->env, &o->mem, e);
	buf_free(&text);
	/* Only these two can be signed and submitted without a quorum. */
	if (rc == E_OK && (to = ca_address_in(&o->env)) != NULL)
		rc = address_connect(s,
		    to->api_addresses_n > 0 ? to->api_addresses[0] : SPAN_EMPTY,
		    to->api_port, e);
	if (rc == E_OK && deliver_takes(o->env.commands, o->env.commands_n))
		rc = deliver_begin(s, e);
	if (rc == E_OK && s->local != NULL)
		local_warn(s);
	if (rc == E_OK)
		rc = session_trust(s, &o->v, e);
	if (rc == E_OK)
		rc = check(o, e);
	if (rc == E_OK)
		rc = describe(o, e);
	return rc == E_OK ? rc : err_wrap(e, rc, "%s", path);
}

static uint32_t wanted(const struct order *o)
{
	return ca_signatures_for(
	    &o->v->policy, o->env.commands, o->env.commands_n);
}

static void print_order(FILE *f, const struct order *o)
{
	static const struct column fields[] = {{"COMMAND", "command", AS_IS},
	    {"FIELD", "field", AS_IS}, {"VALUE", "value", AS_IS},
	    {NULL, NULL, 0}};

	output_table(f, o->acts, audit_columns);
	fputs("\nYour signature covers these fields:\n", f);
	output_table(f, o->fields, fields);
	fprintf(f, "\n%zu of %u signatures.\n", o->env.signatures_n, wanted(o));
}

/* ---- quorate sign ---- */

static enum code add_signature(
    struct order *o, struct session *s, const char *path, struct err *e)
{
	struct buf spki = {0}, msg = {0}, pem = {0};
	enum code rc = pki_key_spki(&spki, s->key, e);

	for (size_t i = 0; rc == E_OK && i < o->env.signatures_n; i++)
		if (span_eq(o->env.signatures[i].spki, buf_span(&spki)))
			rc = err_set(e, E_EXISTS,
			    "%s already has your signature: another "
			    "administrator must sign it",
			    path);
	if (rc == E_OK)
		rc = pki_envelope_add(&msg, s->key, &o->env, e);
	if (rc == E_OK)
		rc = pki_pem_add(&pem, LABEL, buf_span(&msg), e);
	if (rc == E_OK)
		rc = fs_write(path, buf_span(&pem), 0644, e);
	buf_free(&spki);
	buf_free(&msg);
	buf_free(&pem);
	return rc;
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
	if (rc == E_OK && a->form != FORM_JSON)
		print_order(a->out, &o);
	if (rc == E_OK && yes)
		rc = add_signature(&o, s, path, e);
	if (rc == E_OK && a->form == FORM_JSON)
		rc = output_pack(a, e, "{s:O, s:O, s:I, s:I, s:b}", "orders",
		    o.acts, "fields", o.fields, "signatures",
		    (json_int_t)o.env.signatures_n + yes, "wanted",
		    (json_int_t)wanted(&o), "signed", yes);
	else if (rc == E_OK)
		fprintf(a->out,
		    yes ? "Your signature was added. Once there are enough, "
			  "run: quorate submit %s\n"
			: "Dry run. To sign, run: quorate sign %s --yes\n",
		    path);
	order_free(&o);
	return rc;
}

/* ---- quorate submit ---- */

static enum code submit(
    struct cli_args *a, struct session *s, const struct order *o, struct err *e)
{
	uint64_t index = 0;
	enum code rc = (s->delivery != NULL ? deliver_send : session_send)(
	    s, buf_span(&o->msg), "quorate audit", &index, e);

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
	/* That is in no log, and each node is told. */
	if (rc == E_OK && o.env.commands_n > 0 &&
	    o.env.commands[0].kind == CA_ADMIN_SHUN) {
		rc = shun_submit(a, s, &o.env, buf_span(&o.msg), e);
		order_free(&o);
		return rc;
	}
	if (rc == E_OK && ca_address_in(&o.env) != NULL)
		rc = address_submit(a, s, &o.env, buf_span(&o.msg), o.acts, e);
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
	{{"--yes", NULL, "add your signature (default: dry run)"},
	    {NULL, NULL, NULL}}},
    {0},
};

const struct cli_command cli_submit[] = {
    {"submit", NULL, "FILE", 1, 1,
	"submit an approval request that enough administrators have signed",
	run_submit, {{NULL, NULL, NULL}}},
    {0},
};
