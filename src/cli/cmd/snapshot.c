/* quorate snapshot: the whole log in a file, and a trust domain from it. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/fs.h"
#include "ca/tlog/tlog.h"
#include "cli/cmd/issuer_share.h"
#include "cli/cmd/lost.h"
#include "cli/term/output.h"
#include "cli/session/root_key.h"
#include "cli/session/snapshot_file.h"
#include "datadir/datadir.h"
#include "datadir/recovery/restore.h"
#include "json/json.h"
#include "pki/issuer_keys.h"

#define PAGE_FULL (1U << 20) /* bytes: there is more */
#define PROGRESS_MS 1000
#define WAITS 50 /* of 100 ms, for a server that lacks the end yet */

/* ---- What takes long ---- */

struct progress {
	FILE *f; /* NULL: nobody looks */
	uint64_t told_ms;
	bool told;
};

static void progress_begin(struct progress *p, const struct cli_args *a)
{
	*p = (struct progress){.told_ms = clock_mono_ms()};
	if (isatty(fileno(a->err)))
		p->f = a->err;
}

static void progress(struct progress *p, uint64_t done)
{
	uint64_t now = clock_mono_ms();

	if (p->f == NULL || now - p->told_ms < PROGRESS_MS)
		return;
	p->told_ms = now;
	p->told = true;
	fprintf(p->f, "\r%llu entries ", (unsigned long long)done);
	fflush(p->f);
}

static void progress_end(struct progress *p)
{
	if (p->told)
		fputs("\n", p->f);
}

/* ---- save ---- */

struct saving {
	struct session *s;
	const char *path;
	char fresh[PATH_MAX];
	FILE *f;
	/* A majority signed it for this command: a server that shows an older
	 * one would keep from the file what was revoked since.  Index 0: it is
	 * not asked for yet. */
	struct ca_signed_head head;
	struct client_answer state; /* the head as JSON, LF, and rows */
	struct tlog_reader log;
	struct progress progress;
};

static enum code write_all(struct saving *w, struct span b, struct err *e)
{
	return fwrite(b.p, 1, b.len, w->f) == b.len
		   ? E_OK
		   : err_set(e, E_IO, "%s: %s", w->fresh, strerror(errno));
}

static enum code write_part(
    struct saving *w, uint64_t number, struct span b, struct err *e)
{
	uint8_t frame[SNAPSHOT_FRAME_LEN];
	enum code rc;

	put_u64be(frame, number);
	put_u32be(frame + 8, (uint32_t)b.len);
	rc = write_all(w, span_of(frame, sizeof(frame)), e);
	return rc == E_OK ? write_all(w, b, e) : rc;
}

/* What a server sent, as far as the head covers it, if there is one. */
static enum code take_page(struct saving *w, struct span page, struct err *e)
{
	struct reader r;
	enum code rc = E_OK;

	reader_init(&r, page);
	while (rc == E_OK && r.left > 0 &&
	       (w->head.head.index == 0 || w->log.index < w->head.head.index)) {
		uint64_t index = read_u64be(&r);
		struct span row = read_span(&r, read_u32be(&r));

		if (r.bad)
			return err_set(e, E_CORRUPT,
			    "a server sent a malformed log record");
		rc = tlog_read(&w->log, index, row, e);
		if (rc == E_OK)
			rc = write_part(w, index, row, e);
	}
	return rc;
}

static enum code get(struct saving *w, const char *path,
    struct client_answer *answer, struct err *e)
{
	const struct client_request r = {.method = "GET", .path = path};

	return client_call(w->s->client, &r, answer, e);
}

/* The next records; *bytes: so many came. */
static enum code fetch_page(
    struct saving *w, size_t *bytes, char server[300], struct err *e)
{
	struct client_answer answer = {0};
	char path[60];
	enum code rc;

	snprintf(path, sizeof(path), "/v1/log?after=%llu",
	    (unsigned long long)w->log.index);
	rc = get(w, path, &answer, e);
	if (rc == E_OK)
		rc = take_page(w, buf_span(&answer.body), e);
	*bytes = answer.body.len;
	memcpy(server, answer.server, sizeof(answer.server));
	client_answer_free(&answer);
	progress(&w->progress, w->log.leaves);
	return rc;
}

static struct span head_text(const struct saving *w)
{
	struct span all = buf_span(&w->state.body);
	const uint8_t *end = memchr(all.p, '\n', all.len);

	return span_of(all.p, end == NULL ? all.len : (size_t)(end - all.p));
}

static struct span state_rows(const struct saving *w)
{
	size_t at = head_text(w).len + 1;

	return at > w->state.body.len
		   ? SPAN_EMPTY
		   : span_of(w->state.body.p + at, w->state.body.len - at);
}

/* A state says which records were pruned, and servers go on pruning: so all but
 * the newest come before it. */
static enum code fetch_state(struct saving *w, struct err *e)
{
	uint64_t number = random_u64() | 1; /* 0 is none */
	char path[60], server[300];
	json_t *o = NULL;
	size_t bytes;
	enum code rc;

	do
		rc = fetch_page(w, &bytes, server, e);
	while (rc == E_OK && bytes > PAGE_FULL);
	snprintf(path, sizeof(path), "/v1/state?number=%llu",
	    (unsigned long long)number);
	if (rc == E_OK)
		rc = get(w, path, &w->state, e);
	if (rc == E_OK) {
		struct span text = head_text(w);

		o = json_loadb((const char *)text.p, text.len, 0, NULL);
		rc = session_check_mark(w->s, o, number, w->state.server, e);
	}
	if (rc == E_OK)
		rc = json_signed_head_take(o, &w->head, e);
	json_decref(o);
	return rc;
}

static enum code fetch_rest(struct saving *w, struct err *e)
{
	const struct timespec pause = {0, 100000000};
	char server[300];
	int waits = 0;
	size_t bytes;
	enum code rc = E_OK;

	while (rc == E_OK && w->log.index < w->head.head.index) {
		uint64_t had = w->log.index;

		rc = fetch_page(w, &bytes, server, e);
		if (rc == E_OK && w->log.index == had && waits++ < WAITS)
			nanosleep(&pause, NULL); /* another one is behind */
		else if (rc == E_OK && w->log.index == had)
			rc = err_set(e, E_UNAVAILABLE,
			    "%s has the log only up to entry %llu: try another "
			    "node (--server)",
			    server, (unsigned long long)had);
	}
	return rc;
}

/* All that is written is what the majority signed. */
static enum code check(struct saving *w, struct err *e)
{
	const struct ca_view *v;
	struct err why = {0};
	enum code rc = session_seen(w->s, &v, e);

	if (rc != E_OK)
		return rc;
	rc = ca_state_check(state_rows(w), &w->log, &w->head.head,
	    v->genesis_ms, pki_ca_crypto(), &why);
	return rc == E_OK || rc == E_NOMEM
		   ? rc
		   : err_set(e, E_DENIED,
			 "the downloaded log does not match the tree head that "
			 "a majority signed (%.100s): a node is compromised or "
			 "its disk is corrupt; run `quorate head --all`",
			 why.text);
}

static enum code write_end(struct saving *w, struct err *e)
{
	enum code rc = write_part(w, SNAPSHOT_STATE, state_rows(w), e);

	if (rc == E_OK)
		rc = write_part(w, 0, head_text(w), e);
	if (rc == E_OK && (fflush(w->f) != 0 || fsync(fileno(w->f)) != 0))
		rc = err_set(e, E_IO, "%s: %s", w->fresh, strerror(errno));
	return rc;
}

static enum code open_fresh(struct saving *w, struct err *e)
{
	int fd;

	if (access(w->path, F_OK) == 0)
		return err_set(e, E_EXISTS,
		    "%s already exists: give another file name", w->path);
	snprintf(w->fresh, sizeof(w->fresh), "%.4000s.new-XXXXXX", w->path);
	fd = mkstemp(w->fresh);
	w->f = fd < 0 ? NULL : fdopen(fd, "wb");
	if (w->f != NULL)
		return write_all(w, span_str(SNAPSHOT_MAGIC), e);
	if (fd >= 0)
		close(fd);
	return err_set(e, E_IO, "%s: %s", w->fresh, strerror(errno));
}

static enum code save(struct cli_args *a, struct saving *w, struct err *e)
{
	enum code rc = open_fresh(w, e);

	progress_begin(&w->progress, a);
	if (rc == E_OK)
		rc = fetch_state(w, e);
	if (rc == E_OK)
		rc = fetch_rest(w, e);
	progress_end(&w->progress);
	if (rc == E_OK)
		rc = check(w, e);
	if (rc == E_OK)
		rc = write_end(w, e);
	client_answer_free(&w->state);
	if (w->f != NULL && fclose(w->f) != 0 && rc == E_OK)
		rc = err_set(e, E_IO, "%s: %s", w->fresh, strerror(errno));
	if (rc == E_OK && rename(w->fresh, w->path) != 0)
		rc = err_set(e, E_IO, "%s: %s", w->path, strerror(errno));
	if (rc == E_OK)
		rc = fs_sync_parent(w->path, e);
	else if (w->f != NULL)
		unlink(w->fresh);
	return rc;
}

static enum code run_save(struct cli_args *a, struct err *e)
{
	struct saving w = {.path = a->operands[0]};
	char time[32];
	enum code rc = session_open(&w.s, a, SESSION_OPERATOR, e);

	if (rc == E_OK)
		rc = save(a, &w, e);
	if (rc != E_OK)
		return rc;
	time_text_s(time, w.head.head.time_ms / 1000);
	if (a->form == FORM_JSON)
		return output_pack(a, e, "{s:s, s:I, s:I, s:s}", "file", w.path,
		    "entries", (json_int_t)w.log.leaves, "index",
		    (json_int_t)w.log.index, "time", time);
	fprintf(a->out,
	    "Saved %s: the log up to index %llu (%s), %llu entries, verified "
	    "against a tree head that a majority of the nodes signed.\n",
	    w.path, (unsigned long long)w.log.index, time,
	    (unsigned long long)w.log.leaves);
	return E_OK;
}

/* ---- restore ---- */

struct restoring {
	struct cli_args *a;
	struct session *s;
	struct snapshot_file file;
	const char *data;
	struct config config;
	struct restore *r;
	struct ca_signed_head head;
	struct progress progress;
};

static enum code read_log(struct restoring *w, struct err *e)
{
	uint64_t number = 1, n = 0;
	struct buf part = {0};
	enum code rc = E_OK;

	while (rc == E_OK && number != 0) {
		rc = snapshot_file_part(&w->file, &number, &part, e);
		if (rc != E_OK)
			break;
		if (number == 0)
			rc = snapshot_file_head(&w->file, &part, &w->head, e);
		else if (number == SNAPSHOT_STATE)
			rc = restore_state(w->r, buf_span(&part), e);
		else
			rc = restore_record(w->r, number, buf_span(&part), e);
		progress(&w->progress, ++n);
	}
	progress_end(&w->progress);
	buf_free(&part);
	return rc;
}

static void tell(const struct restoring *w, const struct ca_view *v,
    const struct ca_node *self)
{
	FILE *f = w->a->out;

	fprintf(f,
	    "Node %llu of cluster %s becomes the only member. All other nodes "
	    "are removed, and must never be started again from their old data "
	    "directories.\n\n",
	    (unsigned long long)self->id, w->config.cluster);
	lost_tell(f, w->s, v, w->head.head.index, w->head.head.time_ms);
	issuer_share_tell_lost(f, v, 0);
}

/* The node and its issuers come in, the root's CRL goes on far ahead of any
 * that may have been signed since, and everybody else leaves. */
static enum code order(struct restoring *w, const struct ca_view *v,
    const struct ca_node *self, const struct issuer_certs *certs,
    struct span root_crl, struct err *e)
{
	struct ca_admin *c = calloc(CA_BATCH_MAX, sizeof(*c));
	size_t n = 0;
	enum code rc;

	if (c == NULL)
		return err_nomem(e);
	c[n].kind = CA_ADMIN_SET_NODE;
	c[n++].u.set_node = *self;
	for (size_t i = 0; i < certs->n; i++) {
		c[n].kind = CA_ADMIN_ADD_ISSUER;
		c[n].u.add_issuer.cert = buf_span(&certs->der[i]);
		c[n++].u.add_issuer.node = self->id;
	}
	c[n].kind = CA_ADMIN_SET_ROOT_CRL;
	c[n++].u.set_root_crl = root_crl;
	rc = lost_order(w->s, v, self->id, c, n, restore_log(w->r), e);
	free(c);
	return rc;
}

static enum code sign(struct restoring *w, const struct ca_view *v,
    const struct ca_node *self, const struct ca_issuer_keys *keys,
    struct err *e)
{
	struct issuer_plan plan =
	    issuer_plan_of(v, self->cluster, clock_unix_ms() / 1000);
	struct issuer_certs certs = {0};
	struct buf crl = {0};
	char what[200];
	enum code rc;

	snprintf(what, sizeof(what),
	    "five years of issuers for cluster %.63s, and a new root CRL",
	    w->config.cluster);
	rc = root_key_open_alone(w->a, w->s, what, &plan.root_key, e);
	if (rc == E_OK)
		rc = root_crl_after_loss(plan.root_key, v, &crl, e);
	if (rc == E_OK)
		rc = issuer_certs_make(&certs, &plan, keys, e);
	if (rc == E_OK)
		rc = order(w, v, self, &certs, buf_span(&crl), e);
	EVP_PKEY_free(plan.root_key);
	issuer_certs_free(&certs);
	buf_free(&crl);
	return rc;
}

static enum code finish(struct restoring *w, struct err *e)
{
	const struct ca_issuer_keys *keys;
	const struct ca_node *self;
	const struct ca_view *v;
	bool yes = cli_flag(w->a, "--yes");
	enum code rc = restore_check(w->r, &w->head, &v, &self, &keys, e);

	if (rc == E_OK)
		rc = trust_check_root(v, buf_span(&w->s->root_pem), e);
	if (rc == E_OK && w->a->form != FORM_JSON)
		tell(w, v, self);
	if (rc == E_OK && yes)
		rc = sign(w, v, self, keys, e);
	if (rc == E_OK && yes)
		rc = restore_take(w->r, e);
	if (rc == E_OK && yes)
		lost_servers(w->s, v, self);
	if (rc == E_OK && yes)
		rc = lost_forget(w->s, v, e);
	if (rc != E_OK)
		return rc;
	if (w->a->form == FORM_JSON)
		return output_pack(w->a, e, "{s:I, s:I, s:b}", "node",
		    (json_int_t)self->id, "index",
		    (json_int_t)w->head.head.index, "done", yes);
	fprintf(w->a->out,
	    yes ? "\nThe backup is restored. Start the node:\n"
		  "  quorated --data %s\n"
		  "Then add the other nodes (quorate token create).\n"
		: "\nDry run. Add --yes to create the directory %s.\n",
	    w->data);
	return E_OK;
}

static enum code restore(struct restoring *w, struct err *e)
{
	const char *cluster, *set[CLI_SETS_MAX];
	uint8_t root[SHA256_LEN];
	struct buf der = {0};
	char listen[64], domain[CA_TRUST_DOMAIN_MAX + 1];
	size_t n = cli_sets(w->a, set, listen);
	enum code rc = cli_need(w->a, "--cluster", &cluster, e);

	snprintf(domain, sizeof(domain), "%.*s", (int)w->s->trust_domain.len,
	    (const char *)w->s->trust_domain.p);
	if (rc == E_OK)
		rc = snapshot_file_open(&w->file, w->a->operands[0], e);
	if (rc == E_OK)
		rc = config_make(&w->config, domain, cluster, set, n, e);
	if (rc == E_OK)
		rc = pki_pem_first(
		    buf_span(&w->s->root_pem), "CERTIFICATE", &der, e);
	sha256_of(root, buf_span(&der));
	buf_free(&der);
	if (rc == E_OK)
		rc = restore_begin(&w->r, w->data, &w->config, root, e);
	progress_begin(&w->progress, w->a);
	if (rc == E_OK)
		rc = read_log(w, e);
	return rc == E_OK ? finish(w, e) : rc;
}

static enum code run_restore(struct cli_args *a, struct err *e)
{
	struct restoring w = {.a = a};
	enum code rc = cli_need(a, "--data", &w.data, e);

	if (rc == E_OK)
		rc = session_open(&w.s, a, SESSION_OPERATOR, e);
	if (rc == E_OK)
		rc = restore(&w, e);
	restore_end(w.r);
	config_free(&w.config);
	snapshot_file_close(&w.file);
	return rc;
}

const struct cli_command cli_snapshot[] = {
    {"snapshot", "save", "FILE", 1, 1,
	"back up the whole log to a file, verified against a tree head that a "
	"majority signed",
	run_save, {{NULL, NULL, NULL}}},
    {"snapshot", "restore", "FILE", 1, 1,
	"restore a backup after the loss of all nodes: create a new node as "
	"the only member",
	run_restore,
	{{"--data", "DIR", "data directory to create for the new node"},
	    {"--cluster", "NAME", "cluster in which the new node runs"},
	    {"--listen", "IP", "listen address for all ports (127.0.0.1)"},
	    {"--set", "KEY=VALUE", "set a key in node.yaml; may be repeated"},
	    PASSPHRASE_OPTION,
	    {"--yes", NULL, "make the change (default: dry run)"},
	    {NULL, NULL, NULL}}},
    {0},
};
