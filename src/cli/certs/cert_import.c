/* cert_import.c -- quorate cert import: reads all files first, leaves out what
 * the log has, has the rest signed, and uploads it in batches. */
#include <errno.h>
#include <fts.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "ca/apply/upgrade.h"
#include "ca/tlog/tlog.h"
#include "cli/change/change.h"
#include "cli/certs/import_strays.h"
#include "cli/certs/imported.h"
#include "cli/term/output.h"
#include "cli/term/terminal.h"
#include "cli/term/wait.h"
#include "pki/certfile.h"
#include "pki/foreign/inventory.h"
#include "cli/answers/receipts.h"

#define USED (CERTFILE_CERT | CERTFILE_CRL)
#define ASKED_AT_ONCE 10000 /* hashes */
#define PROGRESS_MS 2000
#define TRIES 5 /* of a batch, while the nodes are busy or elect a leader */
#define LOOK "quorate cert list --imported"

/* An item that was read. */
struct found {
	uint8_t id[SHA256_LEN];
	size_t at, len; /* in import.items */
	enum inventory_kind kind;
	bool known; /* to the log, or from an earlier place in the files */
};

struct import {
	struct cli_args *a;
	struct session *s;
	struct buf items;
	struct certfile crls; /* they wait until every certificate is read */
	struct found *found;
	size_t found_n;
	uint64_t read[INVENTORY_CRL + 1],
	    fresh[INVENTORY_CRL + 1]; /* by kind */
	struct inventory_chain chain;
	uint64_t told_ms, index;
};

static void progress(
    struct import *m, const char *what, uint64_t n, uint64_t of)
{
	uint64_t now_ms = clock_mono_ms();

	if (now_ms - m->told_ms < PROGRESS_MS)
		return;
	m->told_ms = now_ms;
	terminal_waited();
	if (of == 0)
		fprintf(m->a->err, "%s: %llu\n", what, (unsigned long long)n);
	else
		fprintf(m->a->err, "%s: %llu%%\n", what,
		    (unsigned long long)n * 100 / of);
}

/* ---- The files ---- */

static enum code take_items(
    struct import *m, const struct certfile *f, struct err *e)
{
	char place[CERTFILE_TEXT_MAX];
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < f->n; i++) {
		const struct certfile_item *it = &f->items[i];

		if (it->kind == CERTFILE_CRL) {
			rc = certfile_parse(
			    &m->crls, certfile_place(it, place), it->der, e);
		} else if (it->kind == CERTFILE_CERT) {
			rc = pki_inventory_cert(
			    &m->items, it->der, SPAN_EMPTY, e);
			if (rc != E_OK)
				err_wrap(
				    e, rc, "%s", certfile_place(it, place));
			progress(m, "Reading certificates",
			    ++m->read[INVENTORY_CERT], 0);
		}
	}
	return rc;
}

static enum code read_file(struct import *m, const char *path, struct err *e)
{
	char others[CERTFILE_TEXT_MAX];
	CLEANUP(certfile_free) struct certfile f = {0};
	struct err warning;
	enum code rc = certfile_read(&f, path, CERTFILE_LARGE, e);

	if (rc == E_OK && certfile_unused(&f, USED, others)) {
		err_set(&warning, E_INVAL, "warning: not imported: %s", others);
		output_error(m->a->err, warning.text);
	}
	return rc == E_OK ? take_items(m, &f, e) : rc;
}

static int by_name(const FTSENT **a, const FTSENT **b)
{
	return strcmp((*a)->fts_name, (*b)->fts_name);
}

static enum code read_entry(struct import *m, const FTSENT *f, struct err *e)
{
	size_t had = m->items.len + m->crls.n;
	enum code rc;

	if (f->fts_info == FTS_D || f->fts_info == FTS_DP ||
	    f->fts_info == FTS_DC)
		return E_OK;
	if (f->fts_errno != 0)
		return err_set(e, E_IO, "cannot read %s: %s", f->fts_path,
		    strerror(f->fts_errno));
	if (f->fts_level == FTS_ROOTLEVEL)
		return read_file(m, f->fts_path, e);
	rc = f->fts_info == FTS_F
		 ? read_file(m, f->fts_path, e)
		 : err_set(e, E_INVAL, "%s is not a regular file", f->fts_path);
	if (rc != E_INVAL || import_must_read(f) ||
	    had != m->items.len + m->crls.n)
		return rc;
	err_wrap(e, rc, "warning: skipped");
	output_error(m->a->err, e->text);
	return E_OK;
}

/* In a fixed order, so that a repeated import makes the same batches. */
static enum code read_path(struct import *m, const char *path, struct err *e)
{
	char *paths[] = {(char *)path, NULL};
	FTS *tree = fts_open(paths, FTS_LOGICAL | FTS_NOCHDIR, by_name);
	FTSENT *f;
	enum code rc = E_OK;

	if (tree == NULL)
		return err_set(
		    e, E_IO, "cannot read \"%s\": %s", path, strerror(errno));
	while (rc == E_OK && (f = fts_read(tree)) != NULL)
		if (import_is_stray(f))
			(void)fts_set(tree, f, FTS_SKIP);
		else
			rc = read_entry(m, f, e);
	/* fts_read clears errno at the end of the tree. */
	if (rc == E_OK && errno != 0)
		rc = err_set(
		    e, E_IO, "cannot read \"%s\": %s", path, strerror(errno));
	fts_close(tree);
	return rc;
}

/* Revocations go first, so that no revoked certificate is ever shown as valid.
 */
static enum code add_crls(struct import *m, struct err *e)
{
	struct crl_signers signers = {.items = buf_span(&m->items)};
	struct buf all = {0};
	enum code rc = E_OK;

	if (m->crls.n == 0)
		return E_OK;
	for (size_t i = 0; rc == E_OK && i < m->crls.n; i++) {
		const struct certfile_item *crl = &m->crls.items[i];

		rc = pki_inventory_crl(&all, crl->der, &signers, e);
		if (rc != E_OK)
			err_wrap(e, rc, "the CRL at %s", crl->name);
	}
	crl_signers_free(&signers);
	if (rc == E_OK && !buf_add_span(&all, buf_span(&m->items)))
		rc = err_nomem(e);
	buf_free(&m->items);
	m->items = all;
	return rc;
}

static enum code read_all(struct import *m, struct err *e)
{
	enum code rc = E_OK;

	for (int i = 0; rc == E_OK && i < m->a->operands_n; i++)
		rc = read_path(m, m->a->operands[i], e);
	if (rc == E_OK)
		rc = add_crls(m, e);
	if (rc == E_OK && m->items.len == 0)
		rc = err_set(
		    e, E_INVAL, "the files hold no certificate and no CRL");
	return rc == E_OK ? rc : err_wrap(e, rc, "nothing was imported");
}

/* ---- What is new ---- */

static int by_place(const void *a, const void *b)
{
	const struct found *x = a, *y = b;

	return (x->at > y->at) - (x->at < y->at);
}

static int by_id(const void *a, const void *b)
{
	int order = memcmp(((const struct found *)a)->id,
	    ((const struct found *)b)->id, SHA256_LEN);

	return order != 0 ? order : by_place(a, b);
}

/* Lists each distinct item once, in the order of the files. */
static enum code list_items(struct import *m, struct err *e)
{
	struct span rest = buf_span(&m->items);
	struct inventory_item it;
	size_t n = 0;

	while (inventory_take(&rest, &it))
		n++;
	if ((m->found = calloc(n + 1, sizeof(*m->found))) == NULL)
		return err_nomem(e);
	rest = buf_span(&m->items);
	for (struct found *f = m->found; inventory_take(&rest, &it); f++) {
		*f = (struct found){.at = (size_t)(it.whole.p - m->items.p),
		    .len = it.whole.len,
		    .kind = it.kind};
		inventory_id(&it, f->id);
	}
	qsort(m->found, n, sizeof(*m->found), by_id);
	for (size_t i = 0; i < n; i++)
		if (i == 0 || memcmp(m->found[i].id,
				  m->found[m->found_n - 1].id, SHA256_LEN) != 0)
			m->found[m->found_n++] = m->found[i];
	qsort(m->found, m->found_n, sizeof(*m->found), by_place);
	return E_OK;
}

/* *marks has a letter for each hash (docs/reference/http-api.md). */
static enum code ask_known(
    struct session *s, struct span ids, const char **marks, struct err *e)
{
	const struct client_request r = {.method = "POST",
	    .path = "/v1/imported/known?consistency=linearizable",
	    .type = "application/octet-stream",
	    .body = ids};
	json_t *o = NULL;
	enum code rc =
	    session_why(s, client_json(s->client, CLIENT_ANY, &r, &o, e), e);

	*marks = "";
	if (rc != E_OK || (rc = session_keep(s, o, e)) != E_OK)
		return rc;
	*marks = known_answer_of(o);
	return strlen(*marks) == ids.len / SHA256_LEN
		   ? E_OK
		   : err_set(e, E_CORRUPT, "%s gave a malformed answer",
			 client_answered(s->client));
}

static enum code mark_known(struct import *m, struct err *e)
{
	CLEANUP(buf_free) struct buf ids = {0};
	enum code rc = E_OK;

	for (size_t at = 0; rc == E_OK && at < m->found_n;
	     at += ASKED_AT_ONCE) {
		const char *marks = "";

		buf_clear(&ids);
		for (size_t i = at; i < m->found_n && i < at + ASKED_AT_ONCE;
		     i++)
			buf_add(&ids, m->found[i].id, SHA256_LEN);
		if ((rc = buf_check(&ids, e)) == E_OK)
			rc = ask_known(m->s, buf_span(&ids), &marks, e);
		for (size_t i = 0; rc == E_OK && marks[i] != '\0'; i++)
			m->found[at + i].known = marks[i] == 'y';
		progress(m, "Comparing with the log", at, m->found_n);
	}
	return rc;
}

static void keep_new(struct import *m)
{
	memset(m->read, 0, sizeof(m->read));
	m->items.len = 0;
	for (size_t i = 0; i < m->found_n; i++) {
		const struct found *f = &m->found[i];

		m->read[f->kind]++;
		if (f->known)
			continue;
		m->fresh[f->kind]++;
		memmove(m->items.p + m->items.len, m->items.p + f->at, f->len);
		m->items.len += f->len;
	}
}

/* ---- The upload ---- */

/* Operators may have signed already: for an import that was interrupted, or in
 * an approval request. */
static enum code authorize(struct import *m, struct err *e)
{
	struct session *s = m->s;
	const char *marks;
	enum code rc =
	    ask_known(s, span_of(m->chain.order.first, SHA256_LEN), &marks, e);

	if (rc != E_OK || marks[0] == 'a')
		return rc;
	s->change->commands[0].kind = CA_ADMIN_IMPORT;
	s->change->commands[0].u.import = m->chain.order;
	s->change->repeats = true;
	return session_submit(
	    s, s->change->commands, 1, "quorate audit", NULL, e);
}

static enum code send_batch(struct import *m, struct span batch, struct err *e)
{
	const struct client_request r = {.method = "POST",
	    .path = "/v1/imported",
	    .type = "application/octet-stream",
	    .body = batch};
	json_auto_t *o = NULL;
	enum code rc = E_OK;

	WAIT_LOOP(w, .limit_ms = WAIT_FOREVER, .pause_ms = 1000) {
		rc = client_json(m->s->client, CLIENT_ANY, &r, &o, e);
		if (w.rounds == TRIES ||
		    (rc != E_UNAVAILABLE && rc != E_TIMEOUT))
			break;
	}
	m->index = applied_answer_of(o).index;
	return rc;
}

/* The last batch is accepted only after all others.  Its index is unknown if an
 * earlier attempt logged it. */
static enum code prove_last(struct import *m, struct span batch, struct err *e)
{
	struct ca_record record;
	struct ca_proof p;
	CLEANUP(buf_free) struct buf row = {0};
	enum code rc;

	if (m->index == 0 || batch.p == NULL)
		return E_OK;
	rc = session_proof(m->s, m->index, false, &p, &row, &record, e);
	if (rc == E_OK &&
	    (record.outcome != CA_OK || memmem(record.raw.p, record.raw.len,
					    batch.p, batch.len) == NULL))
		rc = err_set(e, E_DENIED,
		    "the log does not have the last batch at index %llu",
		    (unsigned long long)m->index);
	return rc;
}

static enum code upload(struct import *m, struct err *e)
{
	CLEANUP(buf_free) struct buf batch = {0};
	enum code rc = E_OK;
	size_t done = 0;

	while (rc == E_OK && done < m->chain.n) {
		progress(m, "Importing", done, m->chain.n);
		rc = inventory_chain_batch(&m->chain, done, &batch, e);
		if (rc == E_OK &&
		    (rc = send_batch(m, buf_span(&batch), e)) == E_OK)
			done++;
	}
	if (rc == E_OK)
		rc = prove_last(m, buf_span(&batch), e);
	return rc == E_OK
		   ? rc
		   : err_wrap(e, rc,
			 "the import stopped after %zu of %zu batches; run the "
			 "same command again to continue",
			 done, m->chain.n);
}

/* ---- The command ---- */

static const char *plural(uint64_t n)
{
	return n == 1 ? "" : "s";
}

static enum code report(const struct import *m, struct err *e)
{
	bool dry = cli_flag(m->a, "--dry-run");
	unsigned long long certs = m->fresh[INVENTORY_CERT];
	unsigned long long crls = m->fresh[INVENTORY_CRL];
	unsigned long long revoked = m->fresh[INVENTORY_REVOKED];
	unsigned long long had = m->read[INVENTORY_CERT] - certs;

	if (m->a->form == FORM_JSON)
		return output_pack(m->a, e, "{s:I, s:I, s:I, s:I, s:b}",
		    "certificates", (json_int_t)certs, "crls", (json_int_t)crls,
		    "revocations", (json_int_t)revoked, "already_imported",
		    (json_int_t)had, "dry_run", dry);
	fprintf(m->a->out,
	    "%s %llu certificate%s, %llu CRL%s and %llu revocation%s.\n",
	    dry ? "Dry run. This would import" : "Imported", certs,
	    plural(certs), crls, plural(crls), revoked, plural(revoked));
	if (had > 0)
		fprintf(m->a->out, "%llu certificate%s already imported.\n",
		    had, had == 1 ? " was" : "s were");
	if (m->read[INVENTORY_CRL] == 0)
		fputs("The files hold no CRL. Revoked certificates are listed "
		      "as valid until their CA's CRL is imported.\n",
		    m->a->out);
	if (!dry)
		fputs("To list them: " LOOK "\n", m->a->out);
	return E_OK;
}

static enum code run(struct import *m, struct span source, struct err *e)
{
	const struct ca_view *v;
	enum code rc = session_open(&m->s, m->a, SESSION_OPERATOR, e);

	if (rc != E_OK || (rc = session_trust(m->s, &v, e)) != E_OK ||
	    (rc = ca_level_check(v->level, CA_LEVEL_1_1, "cert import", e)) !=
		E_OK ||
	    (rc = read_all(m, e)) != E_OK || (rc = list_items(m, e)) != E_OK ||
	    (rc = mark_known(m, e)) != E_OK)
		return rc;
	keep_new(m);
	rc = inventory_chain_make(&m->chain, buf_span(&m->items), source, e);
	if (rc == E_OK && m->chain.n > 0 && !cli_flag(m->a, "--dry-run") &&
	    (rc = authorize(m, e)) == E_OK)
		rc = upload(m, e);
	return rc == E_OK ? report(m, e) : rc;
}

enum code cert_import_run(struct cli_args *a, struct err *e)
{
	struct import m = {.a = a, .told_ms = clock_mono_ms()};
	const char *source = cli_value(a, "--source");
	enum code rc;

	if (source != NULL &&
	    (source[0] == '\0' || strlen(source) > INVENTORY_SOURCE_MAX))
		return cli_usage(e, "--source must have 1 to %d bytes",
		    INVENTORY_SOURCE_MAX);
	rc = run(&m, span_str(source != NULL ? source : "another CA"), e);
	inventory_chain_free(&m.chain);
	certfile_free(&m.crls);
	buf_free(&m.items);
	free(m.found);
	return rc;
}
