#include "cli/recovery/log_skip.h"

#include "cli/cleanup.h"
#include "cli/recovery/volume.h"
#include "cli/session/root_key.h"
#include "cli/term/output.h"
#include "json/join_request.h"

struct skipping {
	struct cli_args *a;
	struct session *s;
	struct volume volume;
	uint64_t index;
	uint8_t sum[SHA256_LEN]; /* of the entry */
};

static enum code hash_entry(struct skipping *w, struct err *e)
{
	struct disk_call c = {.operation = "hash-entry"};
	enum code rc = volume_run(&w->volume, &c,
	    json_pack("{s:o, s:I}", "trust_domain",
		json_span(buf_span(&w->s->trust_domain)), "index",
		(json_int_t)w->index),
	    e);

	if (rc == E_OK)
		rc = json_need_hex(c.reply, "sha256", w->sum, SHA256_LEN, e);
	json_decref(c.reply);
	return rc;
}

static enum code sign(
    const struct skipping *w, struct buf *input, struct buf *sig, struct err *e)
{
	CLEANUP(EVP_PKEY_freep) EVP_PKEY *root = NULL;
	char what[60];
	enum code rc;

	if (!ca_skip_input(
		input, buf_span(&w->s->trust_domain), w->index, w->sum))
		return err_nomem(e);
	(void)snprintf(what, sizeof(what),
	    "the instruction to skip log entry %llu",
	    (unsigned long long)w->index);
	rc = root_key_open_alone(w->a, w->s, what, &root, e);
	return rc == E_OK ? pki_issuer_sign(sig, root, buf_span(input), e) : rc;
}

static enum code tell(const struct skipping *w, const char *path, struct err *e)
{
	char hex[2 * SHA256_LEN + 1];
	FILE *f = w->a->out;

	hex_encode(hex, w->sum, SHA256_LEN);
	if (w->a->form == FORM_JSON)
		return output_pack(w->a, e, "{s:I, s:s, s:s}", "index",
		    (json_int_t)w->index, "sha256", hex, "file", path);
	(void)fprintf(f,
	    "Log entry %llu (SHA-256 %s) will be skipped and will have no "
	    "effect.\n",
	    (unsigned long long)w->index, hex);
	if (w->volume.in_cluster)
		(void)fputs("Run this command for every other node too.\n", f);
	else
		(void)fprintf(f,
		    "Copy %s to the same place in the data directory of every "
		    "other node, then start the nodes.\n",
		    path);
	return E_OK;
}

static enum code skip(struct skipping *w, struct err *e)
{
	struct disk_call c = {.operation = "skip"};
	CLEANUP(buf_free) struct buf input = {0}, sig = {0};
	enum code rc = hash_entry(w, e);

	if (rc == E_OK)
		rc = sign(w, &input, &sig, e);
	if (rc == E_OK)
		rc = volume_run(&w->volume, &c,
		    json_pack("{s:I, s:o, s:o}", "index", (json_int_t)w->index,
			"input", json_base64(buf_span(&input)), "signature",
			json_base64(buf_span(&sig))),
		    e);
	if (rc == E_OK)
		rc = tell(w, output_string(c.reply, "file"), e);
	json_decref(c.reply);
	return rc;
}

enum code log_skip_run(struct cli_args *a, struct err *e)
{
	struct skipping w = {.a = a};
	enum code rc = volume_find(&w.volume, a, "--data", "--kube-context", e);

	if (rc == E_OK)
		rc = cli_number(a->operands[0], &w.index, e);
	if (rc == E_OK)
		rc = session_open(&w.s, a, SESSION_OPERATOR, e);
	if (rc == E_OK)
		rc = volume_check_domain(
		    &w.volume, buf_span(&w.s->trust_domain), e);
	if (rc == E_OK)
		rc = skip(&w, e);
	return volume_close(&w.volume, rc, e);
}
