/* entry.c -- log entries, and what operators sign. */
#include <string.h>

#include "wire/field.h"
#include "wire/schema.h"

#define SIGNATURES_MAX 16

static void issue_names(struct fields *f, Quorate__Issue *w, struct ca_issue *p)
{
	size_t n;

	field_name(f, &w->uri, &p->uri, CA_URI_MAX, "uri");
	field_names(
	    f, &w->n_dns, &w->dns, p->dns, &p->dns_n, CA_DNS_MAX, "dns");
	n = field_list(f, &w->ip, sizeof(*w->ip), &w->n_ip, &p->ip_n,
	    CA_LIST_MAX, "address");
	for (size_t i = 0; i < n; i++) {
		if (f->reading && w->ip[i].len != 4 && w->ip[i].len != 16)
			field_fault(
			    f, "issue: an address of %zu bytes", w->ip[i].len);
		field_bytes(f, &w->ip[i], &p->ip[i], 16, "address");
	}
	field_name(f, &w->common_name, &p->common_name, 64, "common name");
	field_name(f, &w->subject, &p->subject, CA_SUBJECT_MAX, "subject");
	field_name(f, &w->emails, &p->emails, CA_EMAILS_MAX, "email addresses");
	field_u32(f, &w->key_usages, &p->key_usages);
}

/* Version 2 has a field of its own, which is what makes it need level 7. */
static void encoder_fields(
    struct fields *f, Quorate__Issue *w, struct ca_issue *p)
{
	if (!f->reading) {
		w->encoder_2 = p->encoder == 2 && p->usages == CA_USAGE_CA;
		w->encoder = w->encoder_2 ? 1 : p->encoder;
		return;
	}
	if (w->encoder != 1)
		field_fault(f, "unknown encoder version %u", w->encoder);
	else if (w->encoder_2 && w->usages != CA_USAGE_CA)
		field_fault(
		    f, "encoder version 2 is only for a subordinate CA");
	p->encoder = w->encoder_2 ? 2 : 1;
}

static void issue_fields(
    struct fields *f, Quorate__Issue **at, struct ca_issue *p)
{
	Quorate__Issue *w = field_part(f, at, &quorate__issue__descriptor);

	if (w == NULL)
		return;
	field_enum(f, &w->profile, &p->profile, CA_PROFILE_WORKLOAD,
	    CA_PROFILE_DOOR, "a profile");
	encoder_fields(f, w, p);
	field_enum(f, &w->via, &p->via, CA_VIA_TOKEN, CA_VIA_BINDING,
	    "a proof of identity");
	field_exact(f, &w->serial, p->serial, CA_SERIAL_LEN, "serial");
	field_exact(f, &w->issuer, p->issuer, CA_KEY_ID_LEN, "issuer");
	issue_names(f, w, p);
	field_bytes(f, &w->spki, &p->spki, CA_ANY_SPKI_MAX, "spki");
	field_u64(f, &w->not_before_s, &p->not_before_s);
	field_u64(f, &w->not_after_s, &p->not_after_s);
	field_name(f, &w->cluster, &p->cluster, CA_NAME_MAX, "cluster");
	field_name(f, &w->requester, &p->requester, CA_URI_MAX, "requester");
	field_name(f, &w->pod_name, &p->pod_name, 253, "pod name");
	field_name(f, &w->pod_uid, &p->pod_uid, 63, "pod uid");
	field_name(f, &w->machine, &p->machine, 253, "machine");
	field_name(f, &w->agent_name, &p->agent_name, 253, "agent name");
	field_name(f, &w->agent_uid, &p->agent_uid, 63, "agent uid");
	field_u64(f, &w->offline_ms, &p->offline_ms);
	if (f->reading)
		p->has_parent = w->parent.len != 0;
	if (p->has_parent)
		field_exact(f, &w->parent, p->parent, CA_SERIAL_LEN, "parent");
	field_u64(f, &w->policy_version, &p->policy_version);
	field_u64(f, &w->signer_boot, &p->signer_boot);
	field_u64(f, &w->signer_seq, &p->signer_seq);
	field_bytes(
	    f, &w->signature, &p->signature, CA_ANY_SIG_MAX, "signature");
	field_u64(f, &w->salt, &p->salt);
	field_name(
	    f, &w->profile_name, &p->profile_name, CA_NAME_MAX, "profile");
	field_u32(f, &w->door, &p->door);
	field_u32(f, &w->usages, &p->usages);
	field_name(f, &w->ocsp_url, &p->status.ocsp, CA_STATUS_URL_MAX, "URL");
	field_name(f, &w->crl_url, &p->status.crl, CA_STATUS_URL_MAX, "URL");
	field_bytes(f, &w->order, &p->order, 2 * CA_ACME_ID_LEN, "order");
}

static void acme_fields(struct fields *f, Quorate__Acme **at, struct ca_acme *p)
{
	Quorate__Acme *w = field_part(f, at, &quorate__acme__descriptor);

	if (w == NULL)
		return;
	field_enum(f, &w->step, &p->step, CA_ACME_ACCOUNT, CA_ACME_PROOF,
	    "a step of ACME");
	field_exact(f, &w->account, p->account, CA_ACME_ID_LEN, "account");
	field_bytes(f, &w->signer, &p->signer, CA_SPKI_MAX, "account's key");
	field_bytes(
	    f, &w->spki, &p->becomes.spki, CA_SPKI_MAX, "account's key");
	field_exact(
	    f, &w->thumbprint, p->becomes.thumbprint, SHA256_LEN, "thumbprint");
	field_bool(f, &w->deactivated, &p->becomes.deactivated);
	field_u64(f, &w->changed_s, &p->becomes.changed_s);
	field_exact(f, &w->order, p->order, CA_ACME_ID_LEN, "order");
	field_exact(f, &w->seed, p->seed, CA_ACME_ID_LEN, "seed");
	field_names(f, &w->n_names, &w->names, p->names, &p->names_n,
	    CA_DNS_MAX, "name");
	field_u32(f, &w->name, &p->name);
	field_u32(f, &w->proof, &p->proof);
	field_name(f, &w->why, &p->why, CA_ACME_WHY_MAX, "reason");
}

static void withdraw_fields(
    struct fields *f, Quorate__Withdraw **at, struct ca_withdraw *p)
{
	Quorate__Withdraw *w =
	    field_part(f, at, &quorate__withdraw__descriptor);

	if (w == NULL)
		return;
	field_exact(f, &w->serial, p->serial, CA_SERIAL_LEN, "serial");
	field_enum(f, &w->reason, &p->reason, CA_REASON_UNSPECIFIED,
	    CA_REASON_PRIVILEGE_WITHDRAWN, "a reason");
	field_u32(f, &w->door, &p->door);
	field_name(
	    f, &w->profile_name, &p->profile_name, CA_NAME_MAX, "profile");
	field_name(f, &w->requester, &p->requester, CA_URI_MAX, "requester");
}

static void logout_fields(
    struct fields *f, Quorate__Logout **at, struct ca_logout *p)
{
	Quorate__Logout *w = field_part(f, at, &quorate__logout__descriptor);

	if (w == NULL)
		return;
	field_exact(f, &w->token, p->token, SHA256_LEN, "token");
	field_u64(f, &w->expires_s, &p->expires_s);
	field_name(
	    f, &w->profile_name, &p->profile_name, CA_NAME_MAX, "profile");
	field_name(f, &w->requester, &p->requester, CA_URI_MAX, "requester");
}

static void responder_fields(
    struct fields *f, Quorate__Responder **at, struct ca_responder *p)
{
	Quorate__Responder *w =
	    field_part(f, at, &quorate__responder__descriptor);

	if (w == NULL)
		return;
	field_u64(f, &w->node, &p->node);
	field_exact(f, &w->spki, p->spki, CA_P256_SPKI_LEN, "spki");
	field_exact(f, &w->vouched, p->vouched, CA_HEAD_SIG_LEN, "signature");
	field_exact(f, &w->issuer, p->issuer, CA_KEY_ID_LEN, "issuer");
	field_u64(f, &w->not_before_s, &p->not_before_s);
	field_u64(f, &w->not_after_s, &p->not_after_s);
	field_bytes(
	    f, &w->signature, &p->signature, CA_ANY_SIG_MAX, "signature");
	field_u64(f, &w->key_id, &p->key_id);
}

static void share_fields(
    struct fields *f, Quorate__Share **at, struct ca_share *p)
{
	Quorate__Share *w = field_part(f, at, &quorate__share__descriptor);

	if (w == NULL)
		return;
	field_exact(f, &w->issuer, p->issuer, CA_KEY_ID_LEN, "issuer");
	field_u64(f, &w->from, &p->from);
	field_u64(f, &w->to, &p->to);
	field_exact(f, &w->sealed, p->sealed, CA_SEALED_LEN, "sealed key");
	field_exact(f, &w->sig, p->sig, CA_HEAD_SIG_LEN, "signature");
}

static void member_fields(
    struct fields *f, Quorate__SetMember **at, struct ca_set_member *p)
{
	Quorate__SetMember *w =
	    field_part(f, at, &quorate__set_member__descriptor);

	if (w == NULL)
		return;
	field_u64(f, &w->node, &p->node);
	field_enum(f, &w->to, &p->to, CA_MEMBER_NONE, CA_MEMBER_VOTER,
	    "a member of a kind");
	if (f->rc != E_OK || p->to != CA_MEMBER_VOTER)
		return;
	head_fields(f, &w->head, &p->head);
	field_exact(f, &w->sig, p->sig, CA_HEAD_SIG_LEN, "tree head signature");
}

static void freeze_fields(
    struct fields *f, Quorate__FreezeCrl **at, struct ca_freeze_crl *p)
{
	Quorate__FreezeCrl *w =
	    field_part(f, at, &quorate__freeze_crl__descriptor);

	if (w == NULL)
		return;
	field_exact(f, &w->issuer, p->issuer, CA_KEY_ID_LEN, "issuer");
	field_u64(f, &w->number, &p->number);
	field_u64(f, &w->this_s, &p->this_s);
	field_u64(f, &w->next_s, &p->next_s);
}

static void sign_crl_fields(
    struct fields *f, Quorate__SignCrl **at, struct ca_sign_crl *p)
{
	Quorate__SignCrl *w = field_part(f, at, &quorate__sign_crl__descriptor);

	if (w == NULL)
		return;
	field_exact(f, &w->issuer, p->issuer, CA_KEY_ID_LEN, "issuer");
	field_u64(f, &w->number, &p->number);
	field_exact(f, &w->tbs_sha256, p->tbs_sha256, SHA256_LEN, "CRL hash");
	field_bytes(
	    f, &w->signature, &p->signature, CA_ANY_SIG_MAX, "signature");
}

/* ---- What is signed ---- */

/* The field `commands` keeps its limit, and `more` continues it. */
static void commands_fields(
    struct fields *f, Quorate__AdminBatch *w, struct ca_envelope *p)
{
	size_t first =
	    p->commands_n < CA_BATCH_MAX ? p->commands_n : CA_BATCH_MAX;
	size_t more = p->commands_n - first;
	struct ca_admin *commands;

	field_parts(
	    f, &w->commands, &w->n_commands, &first, CA_BATCH_MAX, "command");
	field_parts(f, &w->more, &w->n_more, &more,
	    first == CA_BATCH_MAX ? CA_LONG_BATCH_MAX - CA_BATCH_MAX : 0,
	    "further command");
	if (f->rc != E_OK)
		return;
	p->commands_n = first + more;
	commands =
	    field_room(f, &p->commands, p->commands_n, sizeof(*commands));
	for (size_t i = 0; i < p->commands_n && f->rc == E_OK; i++)
		command_fields(f,
		    i < first ? &w->commands[i] : &w->more[i - first],
		    &commands[i]);
}

static void batch_fields(
    struct fields *f, Quorate__AdminBatch **at, struct ca_envelope *p)
{
	Quorate__AdminBatch *w =
	    field_part(f, at, &quorate__admin_batch__descriptor);

	if (w == NULL)
		return;
	field_name(f, &w->trust_domain, &p->trust_domain, CA_TRUST_DOMAIN_MAX,
	    "trust domain");
	field_exact(f, &w->nonce, p->nonce, CA_NONCE_LEN, "nonce");
	field_u64(f, &w->expires_ms, &p->expires_ms);
	if (f->reading && w->chain.len != 0 && w->chain.len != SHA256_LEN)
		field_fault(f, "a chain value of %zu bytes, expected %d",
		    w->chain.len, SHA256_LEN);
	field_bytes(f, &w->chain, &p->chain, SHA256_LEN, "chain value");
	commands_fields(f, w, p);
}

static void signature_fields(
    struct fields *f, Quorate__Signature **at, struct ca_signature *p)
{
	Quorate__Signature *w =
	    field_part(f, at, &quorate__signature__descriptor);

	if (w == NULL)
		return;
	field_bytes(f, &w->spki, &p->spki, CA_SPKI_MAX, "signer's key");
	field_root_sig(f, &w->sig, &w->long_sig, &p->sig, "signature");
}

static void rebase_fields(
    struct fields *f, Quorate__Rebase **at, struct ca_rebase *p)
{
	Quorate__Rebase *w = field_part(f, at, &quorate__rebase__descriptor);

	if (w == NULL)
		return;
	if (f->reading && w->chain.len != SHA256_LEN)
		field_fault(f, "a rebase on %zu bytes, expected %d",
		    w->chain.len, SHA256_LEN);
	field_bytes(f, &w->chain, &p->chain, SHA256_LEN, "chain value");
	signature_fields(f, &w->by, &p->by);
}

static void signatures_fields(
    struct fields *f, Quorate__Signed *w, struct ca_envelope *p)
{
	struct ca_signature *signatures;
	size_t n = field_parts(f, &w->signatures, &w->n_signatures,
	    &p->signatures_n, SIGNATURES_MAX, "signature");

	signatures = field_room(f, &p->signatures, n, sizeof(*signatures));
	for (size_t i = 0; i < n && f->rc == E_OK; i++)
		signature_fields(f, &w->signatures[i], &signatures[i]);
	if (f->reading ? w->rebase != NULL : p->rebase.chain.len != 0)
		rebase_fields(f, &w->rebase, &p->rebase);
}

static void genesis_fields(
    struct fields *f, Quorate__Genesis **at, struct ca_genesis *p)
{
	Quorate__Genesis *w = field_part(f, at, &quorate__genesis__descriptor);
	size_t n;

	if (w == NULL)
		return;
	field_name(f, &w->trust_domain, &p->trust_domain, CA_TRUST_DOMAIN_MAX,
	    "trust domain");
	field_bytes(f, &w->root_cert, &p->root_cert, CERT_MAX, "root");
	field_bytes(f, &w->root_crl, &p->root_crl, ROOT_CRL_MAX, "root CRL");
	operator_fields(f, &w->operator_, &p->op);
	cluster_fields(f, &w->cluster, &p->cluster);
	node_fields(f, &w->node, &p->node);
	n = field_list(f, &w->issuers, sizeof(*w->issuers), &w->n_issuers,
	    &p->issuers_n, CA_ISSUERS_AHEAD, "issuer");
	for (size_t i = 0; i < n; i++)
		field_bytes(
		    f, &w->issuers[i], &p->issuers[i], CERT_MAX, "issuer");
	policy_fields(f, &w->policy, &p->policy);
	if (f->reading ? w->level != NULL : p->level.level != 0)
		level_fields(f, &w->level, &p->level);
	upstream_fields(f, &w->upstream, &p->upstream);
	n = field_parts(f, &w->administrators, &w->n_administrators,
	    &p->founders_n, CA_FOUNDERS_MAX, "administrator");
	for (size_t i = 0; i < n && f->rc == E_OK; i++)
		operator_fields(f, &w->administrators[i], &p->founders[i]);
	field_enum(
	    f, &w->root_key_place, &p->root_place, 0, PLACE_KMS, "key place");
}

/* The message that the signed bytes are, and what its signature is over:
 * context, NUL, payload. */
static void *read_payload(struct fields *f, const Quorate__Signed *w,
    const ProtobufCMessageDescriptor *d, const char *context, const char *what,
    struct span *signed_bytes)
{
	struct span payload = span_of(w->payload.data, w->payload.len);
	size_t n = strlen(context) + 1;
	void *msg = NULL;
	uint8_t *p;

	f->rc = memory_unpack(f->m, d, payload, WIRE_STRICT, what, &msg, f->e);
	p = field_get(f, n + payload.len, 1);
	if (p == NULL)
		return NULL;
	memcpy(p, context, n);
	if (payload.len > 0)
		memcpy(p + n, payload.p, payload.len);
	*signed_bytes = span_of(p, n + payload.len);
	return msg;
}

static void read_envelope(
    struct fields *f, Quorate__Signed *w, struct ca_envelope *p)
{
	Quorate__AdminBatch *batch =
	    read_payload(f, w, &quorate__admin_batch__descriptor,
		WIRE_CONTEXT_ADMIN, "command", &p->signed_bytes);

	batch_fields(f, &batch, p);
	signatures_fields(f, w, p);
}

static void read_genesis(
    struct fields *f, Quorate__Signed *w, struct ca_genesis *p)
{
	Quorate__Genesis *g = read_payload(f, w, &quorate__genesis__descriptor,
	    WIRE_CONTEXT_GENESIS, "Genesis", &p->signed_bytes);

	if (w->n_signatures != 1)
		field_fault(f, "Genesis: %zu signatures, expected one",
		    w->n_signatures);
	else if (w->rebase != NULL)
		field_fault(f, "Genesis cannot be rebased");
	else
		field_root_sig(f, &w->signatures[0]->sig,
		    &w->signatures[0]->long_sig, &p->signature, "signature");
	genesis_fields(f, &g, p);
}

enum code wire_envelope_decode(struct span signed_msg, struct ca_envelope *out,
    struct wire_memory **mem, struct err *e)
{
	struct fields f;
	Quorate__Signed *s = fields_read(&f, signed_msg,
	    &quorate__signed__descriptor, WIRE_STRICT, "signed command", e);

	memset(out, 0, sizeof(*out));
	if (s != NULL)
		read_envelope(&f, s, out);
	return fields_read_end(&f, mem);
}

enum code wire_genesis_payload(
    struct buf *out, const struct ca_genesis *g, struct err *e)
{
	Quorate__Genesis *w = NULL;
	struct fields f;

	fields_write(&f, e);
	genesis_fields(&f, &w, (struct ca_genesis *)g);
	return fields_write_end(&f, w, out);
}

enum code wire_admin_payload(struct buf *out, struct span trust_domain,
    struct span chain, const uint8_t nonce[CA_NONCE_LEN], uint64_t expires_ms,
    const struct ca_admin *commands, size_t n, struct err *e)
{
	struct ca_envelope env = {.trust_domain = trust_domain,
	    .chain = chain,
	    .expires_ms = expires_ms,
	    .commands = (struct ca_admin *)commands,
	    .commands_n = n};
	Quorate__AdminBatch *w = NULL;
	struct fields f;

	memcpy(env.nonce, nonce, CA_NONCE_LEN);
	fields_write(&f, e);
	batch_fields(&f, &w, &env);
	return fields_write_end(&f, w, out);
}

enum code wire_signature_input(
    struct buf *out, const char *context, struct span payload, struct err *e)
{
	buf_add(out, context, strlen(context) + 1);
	buf_add_span(out, payload);
	return buf_check(out, e);
}

enum code wire_envelope_encode(struct buf *out, struct span payload,
    const struct ca_envelope *env, struct err *e)
{
	Quorate__Signed w = QUORATE__SIGNED__INIT;
	struct ca_envelope copy = *env;
	struct fields f;

	fields_write(&f, e);
	w.payload = bytes_of(payload);
	signatures_fields(&f, &w, &copy);
	return fields_write_end(&f, &w, out);
}

enum code wire_signed_encode(struct buf *out, struct span payload,
    const struct ca_signature *sigs, size_t n, struct err *e)
{
	const struct ca_envelope env = {
	    .signatures = (struct ca_signature *)sigs, .signatures_n = n};

	return wire_envelope_encode(out, payload, &env, e);
}

/* ---- Entries ---- */

static void body_fields(struct fields *f, Quorate__Entry *w, struct ca_entry *p)
{
	switch (p->kind) {
	/* wire_signed_entry writes these two. */
	case CA_GENESIS: read_genesis(f, w->genesis, &p->u.genesis); break;
	case CA_ADMIN: read_envelope(f, w->admin, &p->u.admin); break;
	case CA_ISSUE: issue_fields(f, &w->issue, &p->u.issue); break;
	case CA_FREEZE_CRL:
		freeze_fields(f, &w->freeze_crl, &p->u.freeze_crl);
		break;
	case CA_SIGN_CRL:
		sign_crl_fields(f, &w->sign_crl, &p->u.sign_crl);
		break;
	case CA_MARK: field_u64(f, &w->mark, &p->u.mark); break;
	case CA_ACME: acme_fields(f, &w->acme, &p->u.acme); break;
	case CA_RESPONDER:
		responder_fields(f, &w->responder, &p->u.responder);
		break;
	case CA_LOGOUT: logout_fields(f, &w->logout, &p->u.logout); break;
	case CA_SHARE: share_fields(f, &w->share, &p->u.share); break;
	case CA_SIGHTING:
		sighting_fields(f, &w->sighting, &p->u.sighting);
		break;
	case CA_UPSTREAM_CRL:
		field_bytes(f, &w->upstream_crl, &p->u.upstream_crl,
		    CA_UPSTREAM_CRL_MAX, "corporate CRL");
		break;
	case CA_OFFLINE_CRL:
		field_bytes(f, &w->offline_crl, &p->u.offline_crl,
		    CA_OFFLINE_CRL_MAX, "offline CRL");
		break;
	case CA_WITHDRAW:
		withdraw_fields(f, &w->withdraw, &p->u.withdraw);
		break;
	case CA_SET_MEMBER:
		member_fields(f, &w->set_member, &p->u.set_member);
		break;
	case CA_IMPORT:
		field_bytes(f, &w->import, &p->u.import, INVENTORY_BATCH_MAX,
		    "imported batch");
		break;
	default: field_fault(f, "unknown entry kind %d", (int)p->kind);
	}
}

static void entry_fields(
    struct fields *f, Quorate__Entry **at, struct ca_entry *p)
{
	Quorate__Entry *w = field_part(f, at, &quorate__entry__descriptor);

	if (w == NULL)
		return;
	field_u32(f, &w->format, &p->format);
	field_u64(f, &w->time_ms, &p->time_ms);
	field_u64(f, &w->proposer, &p->proposer);
	if (f->reading)
		p->kind = (enum ca_kind)w->body_case;
	else
		w->body_case = (Quorate__Entry__BodyCase)p->kind;
	body_fields(f, w, p);
	if (!f->reading)
		return;
	confirmations_fields(f, w, p);
	field_u64(f, &w->offline_ms, &p->offline_ms);
	if (p->offline_ms != 0 && p->kind != CA_ADMIN)
		field_fault(
		    f, "a time of receipt in an entry without a command");
}

/* Of an entry that does not decode, its format says more than its first field
 * that is not known. */
static void blame_format(struct span in, struct err *e)
{
	struct reader r;
	struct span val;
	uint64_t format;
	uint32_t tag;

	reader_init(&r, in);
	if (!scan_field(&r, &tag, &format, &val) || tag != 1 << 3)
		return;
	if (format > ca_level_max())
		err_set(e, E_INVAL,
		    "the entry has format %llu, of another version: this build "
		    "supports up to feature level %u; install a later release",
		    (unsigned long long)format, ca_level_max());
	else if (format < CA_FORMAT_VERSION)
		err_set(e, E_INVAL,
		    "the entry has format %llu, of another version: "
		    "quorate " QUORATE_VERSION " reads format %d",
		    (unsigned long long)format, CA_FORMAT_VERSION);
}

enum code wire_entry_decode(struct span in, struct ca_entry *out,
    struct wire_memory **mem, struct err *e)
{
	struct fields f;
	Quorate__Entry *w = fields_read(
	    &f, in, &quorate__entry__descriptor, WIRE_STRICT, "log entry", e);
	uint32_t needed;

	memset(out, 0, sizeof(*out));
	entry_fields(&f, &w, out);
	batch_trailer_read(&f, w, in, out);
	in.len -= out->trailer_len;
	/* A format below the first level is for apply to refuse. */
	if (f.rc == E_OK && (needed = wire_entry_level(in)) > CA_LEVEL_1_0 &&
	    out->format < needed)
		field_fault(
		    &f, "log entry: a field that format %u lacks", out->format);
	if (out->trailer_len > 0 && out->format >= CA_LEVEL_1_0 &&
	    out->format < CA_LEVEL_1_2)
		out->format = CA_LEVEL_1_2;
	if (f.rc == E_INVAL)
		blame_format(in, e);
	return fields_read_end(&f, mem);
}

/* The entry in out begins at `start` with its format, a tag and one byte. */
static void set_format(struct buf *out, size_t start)
{
	out->p[start + 1] = (uint8_t)wire_entry_level(
	    span_of(out->p + start, out->len - start));
}

static enum code encode(struct buf *out, uint64_t time_ms, uint64_t proposer,
    struct ca_entry en, struct err *e)
{
	Quorate__Entry *w = NULL;
	size_t start = out->len;
	struct fields f;
	enum code rc;

	en.format = CA_FORMAT_VERSION;
	en.time_ms = time_ms;
	en.proposer = proposer;
	fields_write(&f, e);
	entry_fields(&f, &w, &en);
	rc = fields_write_end(&f, w, out);
	if (rc == E_OK)
		set_format(out, start);
	if (rc == E_OK && en.kind == CA_ISSUE)
		rc = batch_trailer_write(out, en.u.issue.batch_proof, e);
	return rc;
}

enum code wire_entry_encode(struct buf *out, uint64_t time_ms,
    uint64_t proposer, const struct ca_entry *en, struct err *e)
{
	return encode(out, time_ms, proposer, *en, e);
}

enum code wire_issue_encode(struct buf *out, uint64_t time_ms,
    uint64_t proposer, const struct ca_issue *i, struct err *e)
{
	return encode(out, time_ms, proposer,
	    (struct ca_entry){.kind = CA_ISSUE, .u.issue = *i}, e);
}

enum code wire_mark_encode(struct buf *out, uint64_t time_ms, uint64_t proposer,
    uint64_t number, struct err *e)
{
	return encode(out, time_ms, proposer,
	    (struct ca_entry){.kind = CA_MARK, .u.mark = number}, e);
}

enum code wire_set_member_encode(struct buf *out, uint64_t time_ms,
    uint64_t proposer, const struct ca_set_member *s, struct err *e)
{
	return encode(out, time_ms, proposer,
	    (struct ca_entry){.kind = CA_SET_MEMBER, .u.set_member = *s}, e);
}

enum code wire_freeze_encode(struct buf *out, uint64_t time_ms,
    uint64_t proposer, const struct ca_freeze_crl *f, struct err *e)
{
	return encode(out, time_ms, proposer,
	    (struct ca_entry){.kind = CA_FREEZE_CRL, .u.freeze_crl = *f}, e);
}

enum code wire_sign_crl_encode(struct buf *out, uint64_t time_ms,
    uint64_t proposer, const struct ca_sign_crl *s, struct err *e)
{
	return encode(out, time_ms, proposer,
	    (struct ca_entry){.kind = CA_SIGN_CRL, .u.sign_crl = *s}, e);
}

/* Base-128 varint. */
static void put_varint(struct buf *out, uint64_t v)
{
	while (v >= 0x80) {
		buf_add_u8(out, (uint8_t)(v | 0x80));
		v >>= 7;
	}
	buf_add_u8(out, (uint8_t)v);
}

#define FIELD_TIME 16
#define FIELD_PROPOSER 17
#define FIELD_OFFLINE 19

/* Written by hand, so that the operator's bytes stay exactly as they came:
 * field 1 varint, field `kind` length-delimited, time and proposer varints. */
enum code wire_signed_entry(struct buf *out, enum ca_kind kind,
    uint64_t time_ms, uint64_t proposer, struct span signed_msg, struct err *e)
{
	size_t start = out->len;

	if (kind != CA_GENESIS && kind != CA_ADMIN)
		return err_set(
		    e, E_INVAL, "entries of that kind are not signed");
	put_varint(out, 1 << 3);
	put_varint(out, CA_FORMAT_VERSION);
	put_varint(out, (uint64_t)kind << 3 | 2);
	put_varint(out, signed_msg.len);
	buf_add_span(out, signed_msg);
	put_varint(out, FIELD_TIME << 3);
	put_varint(out, time_ms);
	put_varint(out, FIELD_PROPOSER << 3);
	put_varint(out, proposer);
	if (!out->failed)
		set_format(out, start);
	return buf_check(out, e);
}

enum code wire_late_entry(struct buf *out, uint64_t time_ms, uint64_t proposer,
    struct span signed_msg, uint64_t received_ms, struct err *e)
{
	size_t start = out->len;
	enum code rc =
	    wire_signed_entry(out, CA_ADMIN, time_ms, proposer, signed_msg, e);

	if (rc != E_OK)
		return rc;
	put_varint(out, FIELD_OFFLINE << 3);
	put_varint(out, received_ms);
	if (!out->failed)
		set_format(out, start);
	return buf_check(out, e);
}

enum code wire_entry_stamp(
    struct span in, uint64_t *time_ms, uint64_t *proposer, struct err *e)
{
	struct reader r;
	struct span val;
	uint64_t number;
	uint32_t tag;

	*time_ms = *proposer = 0; /* what is not written is zero */
	reader_init(&r, in);
	while (r.left > 0) {
		if (!scan_field(&r, &tag, &number, &val))
			return err_set(e, E_INVAL, "log entry: no fields");
		if (tag == FIELD_TIME << 3)
			*time_ms = number;
		else if (tag == FIELD_PROPOSER << 3)
			*proposer = number;
	}
	return E_OK;
}
