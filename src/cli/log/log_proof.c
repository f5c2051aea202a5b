/* quorate log prove, log verify: that a certificate is in the log, for whoever
 * has neither the log nor an operator's key. */
#include "cli/log/log_proof.h"

#include <stdlib.h>
#include <string.h>

#include <openssl/err.h>
#include <openssl/x509.h>

#include "base/clock.h"
#include "base/text.h"
#include "base/values.h"
#include "cli/answers/log_answers.h"
#include "cli/term/input.h"
#include "cli/term/output.h"
#include "cli/certs/select.h"
#include "cli/cleanup.h"
#include "json/json.h"
#include "pki/x509/decode.h"
#include "cli/answers/cert_row.h"

#define FIRST "c2sp.org/tlog-proof@v1"
#define PROOF_MAX (1024 * 1024) /* bytes */

/* ---- The file ---- */

static void add_line(struct buf *out, const char *name, struct span bytes)
{
	buf_add_str(out, name);
	base64_encode(out, bytes, BASE64_STD);
	buf_add_str(out, "\n");
}

/* The entry goes with it: its leaf is no more than hashes. */
enum code proof_write(struct buf *out, const struct ca_view *v,
    const struct ca_record *of, const struct ca_proof *p, struct err *e)
{
	CLEANUP(buf_free) struct buf extra = {0};

	buf_add_u64be(&extra, of->index);
	buf_add_span(&extra, p->row);
	out->failed |= extra.failed;
	add_line(out, FIRST "\nextra ", buf_span(&extra));
	buf_printf(out, "index %llu\n", (unsigned long long)of->leaf);
	for (size_t i = 0; i < p->path.n; i++)
		add_line(out, "", span_of(p->path.hash[i], SHA256_LEN));
	buf_add_str(out, "\n");
	return pki_head_note(out, v, &p->head, e);
}

/* What is in base64 behind that name. */
static bool read_bytes_of(struct span line, const char *name, struct buf *out)
{
	size_t n = strlen(name);

	buf_clear(out);
	return line.len > n && memcmp(line.p, name, n) == 0 &&
	       base64_decode(out, span_of(line.p + n, line.len - n), BASE64_STD,
		   NULL) == E_OK;
}

/* Up to the empty line. */
static bool read_path(struct span *text, struct tlog_proof *out)
{
	CLEANUP(buf_free) struct buf hash = {0};
	struct span line;
	bool good = true;

	out->n = 0;
	while (good && (good = span_line(text, &line)) && line.len > 0) {
		good = out->n < TLOG_PROOF_MAX &&
		       read_bytes_of(line, "", &hash) && hash.len == SHA256_LEN;
		if (good)
			memcpy(out->hash[out->n++], hash.p, SHA256_LEN);
	}
	return good;
}

enum code proof_check(struct span text, struct span keys, struct buf *row,
    struct ca_record *out, struct pki_note *is, struct err *e)
{
	struct span first, extra, number;
	struct ca_proof p = {0};
	char leaf[40];
	enum code rc;

	if (!span_line(&text, &first) || !span_eq_str(first, FIRST) ||
	    !span_line(&text, &extra) || !span_line(&text, &number) ||
	    !read_path(&text, &p.path) ||
	    !read_bytes_of(extra, "extra ", row) || row->len < 8)
		return err_set(e, E_INVAL,
		    "not an inclusion proof (quorate log prove writes one)");
	if ((rc = pki_note_check(text, keys, is, e)) != E_OK)
		return rc;
	p.head.head = is->head;
	p.row = span_of(row->p + 8, row->len - 8);
	if ((rc = ca_proof_check(&p, get_u64be(row->p), out, e)) != E_OK)
		return rc;
	snprintf(
	    leaf, sizeof(leaf), "index %llu", (unsigned long long)out->leaf);
	return span_eq_str(number, leaf)
		   ? E_OK
		   : err_set(e, E_DENIED,
			 "the proof's index does not match the entry's "
			 "position in the log");
}

/* ---- prove ---- */

/* What nobody ordered is under a signed head ten minutes later at most, or at
 * once if an administrator wants it. */
static enum code have_signed(struct session *s, uint64_t index, struct err *e)
{
	json_t *head;
	enum code rc = session_get(s, "/v1/head", &head, e);

	if (rc != E_OK || head_answer_read(head).signed_index >= index)
		return rc;
	rc = session_confirm(s, &head, e);
	return rc == E_DENIED
		   ? err_wrap(e, rc,
			 "a majority has not yet signed the log up to this "
			 "entry; run this command as an administrator, or "
			 "wait ten minutes")
		   : rc;
}

static enum code find(
    struct session *s, const char *serial, uint64_t *index, struct err *e)
{
	char path[80], digits[2 * CA_SERIAL_LEN + 1] = "";
	json_t *cert;
	enum code rc;

	hex_spelled(digits, sizeof(digits), span_str(serial));
	snprintf(path, sizeof(path), "/v1/certs/%s?origin=issued", digits);
	rc = session_get(s, path, &cert, e);
	if (rc == E_OK)
		*index = cert_row_of(cert).index;
	return rc;
}

/* Only those that hold. */
static enum code add_cosignatures(struct buf *out, const struct ca_view *v,
    const struct ca_proof *p, FILE *told, struct err *e)
{
	for (size_t i = 0; i < v->policy.witnesses_n; i++) {
		struct log_witness w;
		struct span line;
		enum code rc = log_witness_read(v->policy.witnesses[i], &w, e);

		if (rc != E_OK)
			return rc;
		line = pki_note_line(
		    p->cosignatures, &w.key, v->trust_domain, &p->head.head);
		if (line.len == 0)
			fprintf(told,
			    "The proof lacks the cosignature of log witness "
			    "%s; quorate status shows why.\n",
			    w.key.name);
		buf_add_span(out, line);
	}
	return buf_check(out, e);
}

enum code run_log_prove(struct cli_args *a, struct err *e)
{
	CLEANUP(buf_free) struct buf row = {0}, text = {0};
	const struct ca_view *v;
	struct ca_record record;
	struct ca_proof p;
	struct session *s;
	uint64_t index;
	enum code rc;

	if ((rc = select_check_serial(a->operands[0], e)) != E_OK ||
	    (rc = session_open(&s, a, SESSION_OPERATOR, e)) != E_OK ||
	    (rc = find(s, a->operands[0], &index, e)) != E_OK ||
	    (rc = have_signed(s, index, e)) != E_OK)
		return rc;
	rc = session_seen(s, &v, e);
	if (rc == E_OK)
		rc = session_proof(
		    s, index, v->policy.witnesses_n > 0, &p, &row, &record, e);
	if (rc == E_OK)
		rc = session_seen(s, &v, e);
	if (rc == E_OK)
		rc = proof_write(&text, v, &record, &p, e);
	if (rc == E_OK)
		rc = add_cosignatures(&text, v, &p, a->err, e);
	if (rc == E_OK && a->form == FORM_JSON && cli_value(a, "--out") == NULL)
		rc = output_pack(a, e, "{s:s%}", "proof", text.p, text.len);
	else if (rc == E_OK)
		rc = output_document(a, buf_span(&text), e);
	return rc;
}

/* ---- verify ---- */

static const struct column fields[] = {
    {"serial", "serial", AS_IS},
    {"identity", "uri", AS_IS},
    {"requested by", "requester", AS_IS},
    {"cluster", "cluster", AS_IS},
    {"not before", "not_before", AS_IS},
    {"not after", "not_after", AS_IS},
    {"log index", "index", AS_IS},
    {"logged at", "time", AS_IS},
    {"signed", "signed", AS_IS},
    {NULL, NULL, 0},
};

/* The record has all of it but the issuer's name, and that is the
 * certificate's. */
static enum code same_cert(
    struct span der, const struct ca_issue *i, struct err *e)
{
	CLEANUP(X509_freep) X509 *x = pki_cert_decode(der);
	struct pki_issuer from = {.not_after_s = i->not_after_s,
	    .kind = pki_signed_by(der),
	    .delegates = true};
	CLEANUP(buf_free) struct buf logged = {0};
	const uint8_t *name = NULL;
	enum code rc = E_OK;

	memcpy(from.key_id, i->issuer, CA_KEY_ID_LEN);
	if (x == NULL || X509_NAME_get0_der(X509_get_issuer_name(x), &name,
			     &from.name.len) != 1)
		rc = err_set(e, E_INVAL, "not a certificate");
	from.name.p = name;
	if (rc == E_OK)
		rc = pki_leaf_der(&logged, i, &from, e);
	if (rc == E_OK && !span_eq(buf_span(&logged), der))
		rc = err_set(
		    e, E_DENIED, "the proof is for a different certificate");
	ERR_clear_error();
	return rc;
}

static enum code check_cert(
    const char *file, const struct ca_issue *i, struct err *e)
{
	CLEANUP(buf_free) struct buf der = {0};
	enum code rc = input_leaf(file, &der, e);

	if (rc == E_OK && (rc = same_cert(buf_span(&der), i, e)) != E_OK)
		err_wrap(e, rc, "%s", file);
	return rc;
}

static enum code tell(struct cli_args *a, const struct ca_record *r,
    const struct ca_issue *i, const struct pki_note *is, struct err *e)
{
	json_auto_t *o = json_object();
	char at[32];

	time_text_s(at, is->head.time_ms / 1000);
	json_set(o, "serial", json_hex(i->serial, sizeof(i->serial)));
	json_set(o, "uri", json_span(i->uri));
	json_set(o, "requester", json_span(i->requester));
	json_set(o, "cluster", json_span(i->cluster));
	json_set(o, "not_before", json_time_s(i->not_before_s));
	json_set(o, "not_after", json_time_s(i->not_after_s));
	json_set(o, "index", json_u64(r->index));
	json_set(o, "time", json_time_ms(r->time_ms));
	json_set(o, "signers", json_u64(is->signers));
	json_set(o, "voters", json_u64(is->keys));
	json_set(o, "signed",
	    json_sprintf("by %zu of %zu nodes, %s", is->signers, is->keys, at));
	return json_failed(o) ? err_nomem(e) : output_object(a, o, fields, e);
}

static enum code show(struct cli_args *a, const struct ca_record *r,
    const struct pki_note *is, struct err *e)
{
	struct ca_entry *en = calloc(1, sizeof(*en));
	const char *cert = cli_value(a, "--cert");
	CLEANUP(wire_freep) struct wire_memory *mem = NULL;
	enum code rc;

	if (en == NULL)
		return err_nomem(e);
	rc = wire_entry_decode(r->raw, en, &mem, e);
	if (rc == E_OK && (en->kind != CA_ISSUE || r->outcome != CA_OK))
		rc =
		    err_set(e, E_DENIED, "log entry %llu issued no certificate",
			(unsigned long long)r->index);
	if (rc == E_OK && cert != NULL)
		rc = check_cert(cert, &en->u.issue, e);
	if (rc == E_OK)
		rc = tell(a, r, &en->u.issue, is, e);
	free(en);
	return rc;
}

enum code proof_check_witnesses(
    const struct cli_args *a, const struct pki_note *is, struct err *e)
{
	const char *text;
	struct note_key k;

	for (size_t i = 0; (text = cli_nth(a, "--witness", i)) != NULL; i++) {
		if (!note_key_read(span_str(text), NOTE_COSIGNER, &k))
			return cli_usage(e,
			    "--witness takes the log witness's verifier "
			    "key, NAME+ID+BASE64");
		if (pki_note_line(
			is->signatures, &k, is->trust_domain, &is->head)
			.len == 0)
			return err_set(e, E_DENIED,
			    "log witness %s has not cosigned the checkpoint",
			    k.name);
	}
	return E_OK;
}

static enum code verify(struct cli_args *a, struct err *e)
{
	CLEANUP(buf_free) struct buf text = {0}, keys = {0};
	CLEANUP(buf_free) struct buf row = {0};
	const char *file = a->operands[0], *keys_file;
	struct ca_record record = {0};
	struct pki_note is = {0};
	enum code rc = cli_need(a, "--keys", &keys_file, e);

	if (rc == E_OK)
		rc = input_lines(keys_file, PROOF_MAX, &keys, e);
	if (rc == E_OK)
		rc = input_lines(file, PROOF_MAX, &text, e);
	if (rc == E_OK) {
		rc = proof_check(
		    buf_span(&text), buf_span(&keys), &row, &record, &is, e);
		if (rc != E_OK)
			err_wrap(e, rc, "%s", file);
	}
	if (rc == E_OK)
		rc = proof_check_witnesses(a, &is, e);
	return rc == E_OK ? show(a, &record, &is, e) : rc;
}

enum code run_log_verify(struct cli_args *a, struct err *e)
{
	bool all = cli_flag(a, "--all");
	enum code rc = cli_form(a, false, e);

	if (rc == E_OK && (cli_value(a, all ? "--cert" : "--list") != NULL ||
			      cli_value(a, all ? "--keys" : "--root") != NULL))
		return cli_usage(
		    e, all ? "--keys and --cert cannot be combined with --all"
			   : "--root and --list need --all");
	if (all && a->operands_n == 1 && cli_value(a, "--witness") != NULL)
		return cli_usage(e,
		    "--witness with --all needs a CHECKPOINT file after the "
		    "log file, because checkpoints hold the cosignatures");
	if (rc != E_OK || all)
		return rc == E_OK ? run_log_replay(a, e) : rc;
	return a->operands_n == 1
		   ? verify(a, e)
		   : cli_usage(e, "give one proof file; CHECKPOINT files need "
				  "--all");
}
