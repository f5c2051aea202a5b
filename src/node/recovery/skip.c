/* skip.c -- the way back from an entry that ends the process (ADR 0027).
 *
 * Which entry is being applied stands in a page of a mapped file: it outlives
 * the process, whatever ends it, and costs nothing.  After three ends at one
 * entry a start applies nothing and says so; every ten minutes one tries again,
 * for a full disk looks the same.  What helps otherwise is a file that the root
 * key signed: the entry is skipped. */
#include "node/core/node.h"
#include "node/recovery/skip.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/fs.h"
#include "base/log_event.h"
#include "ca/model/root_keys.h"
#include "pki/foreign/chain_check.h"

#define ENDS_MAX 3
#define AGAIN_MS (10 * 60 * 1000ULL)
#define FILE_MAX (512 + CA_ROOT_SIG_MAX)

struct applying {          /* this machine's own bytes */
	uint64_t at;       /* entry; 0: none */
	uint64_t ended;    /* the last entry at which a process ended */
	uint64_t ends;     /* how often, one after the other */
	uint64_t tried_ms; /* Unix time of the last start that applied */
};

struct skip {
	uint64_t index;
	uint8_t sha256[SHA256_LEN]; /* of the entry */
	uint8_t sig[CA_ROOT_SIG_MAX];
	size_t sig_len;
};

struct skips {
	struct applying *page;
	uint64_t until_ms; /* monotonic; nothing is applied before; 0: all is */
	struct skip *rows;
	size_t n;
};

/* ---- Files that the root key signed ---- */

/* As skip_put writes it.  Of the input, index and hash are the end. */
static bool decode(struct span in, struct skip *s, struct span *input)
{
	struct reader r;

	reader_init(&r, in);
	*input = read_span(&r, read_u16be(&r));
	if (r.bad || input->len < 8 + SHA256_LEN || r.left == 0 ||
	    r.left > sizeof(s->sig))
		return false;
	s->index = get_u64be(input->p + input->len - SHA256_LEN - 8);
	memcpy(
	    s->sha256, input->p + input->len - SHA256_LEN, sizeof(s->sha256));
	s->sig_len = r.left;
	memcpy(s->sig, r.p, r.left);
	return true;
}

/* The root may change before this node reaches the entry. */
static bool root_signed(
    const struct ca_view *v, struct span input, struct span sig)
{
	const struct ca_bundle *b = ca_view_bundle(v, v->trust_domain);
	struct chain_identity next;

	return pki_issuer_verify(v->root.spki, input, sig) ||
	       (b != NULL && b->of == CA_BUNDLE_NEXT && b->certs_n > 0 &&
		   chain_identity_of(b->certs[0], &next) &&
		   pki_issuer_verify(next.spki, input, sig));
}

/* With the state at hand, a file that does not hold is told at once.  Only
 * ca_skip authorizes, with the root at that entry.  So the file of an applied
 * entry decides nothing more, and its root may have been retired since. */
static enum code check(const struct node *n, const struct skip *s,
    struct span input, const char *path, struct err *e)
{
	struct buf want = {0};
	bool holds;

	if (n->view == NULL)
		return E_OK;
	holds =
	    ca_skip_input(&want, n->view->trust_domain, s->index, s->sha256) &&
	    span_eq(buf_span(&want), input) &&
	    (s->index <= store_applied(n->store) ||
		root_signed(n->view, input, span_of(s->sig, s->sig_len)));
	buf_free(&want);
	return holds ? E_OK
		     : err_set(e, E_DENIED,
			   "%s is not signed with the root key of this trust "
			   "domain: remove it, or recreate it with quorate "
			   "log skip",
			   path);
}

static enum code read_one(struct node *n, const char *path, struct err *e)
{
	struct skips *k = n->skips;
	struct skip *rows = realloc(k->rows, (k->n + 1) * sizeof(*rows));
	struct span input;
	struct buf file = {0};
	enum code rc;

	if (rows == NULL)
		return err_nomem(e);
	k->rows = rows;
	rows[k->n] = (struct skip){0};
	rc = fs_read(path, FILE_MAX, &file, e);
	if (rc == E_OK && !decode(buf_span(&file), &rows[k->n], &input))
		rc = err_set(e, E_INVAL,
		    "%s was not made by quorate log skip: remove it", path);
	if (rc == E_OK)
		rc = check(n, &rows[k->n], input, path, e);
	if (rc == E_OK)
		k->n++;
	buf_free(&file);
	return rc;
}

static enum code read_entry(void *n, struct fs_entry f, struct err *e)
{
	return f.name[0] == '.' ? E_OK : read_one(n, f.path, e);
}

static enum code read_all(struct node *n, struct err *e)
{
	char folder[PATH_MAX];
	enum code rc =
	    fs_join(folder, sizeof(folder), n->dir, DATADIR_SKIPS, e);

	return rc == E_OK ? fs_list(folder, read_entry, n, e) : rc;
}

static const struct skip *find(const struct skips *k, uint64_t index)
{
	for (size_t i = 0; i < k->n; i++)
		if (k->rows[i].index == index)
			return &k->rows[i];
	return NULL;
}

bool skip_of(
    const struct node *n, uint64_t index, struct span raw, struct span *sig)
{
	const struct skip *s = find(n->skips, index);
	uint8_t sum[SHA256_LEN];

	if (s == NULL)
		return false;
	sha256_of(sum, raw);
	*sig = span_of(s->sig, s->sig_len);
	return memcmp(sum, s->sha256, sizeof(sum)) == 0;
}

uint64_t skip_last(const struct node *n, uint64_t upto)
{
	uint64_t last = 0;

	for (size_t i = 0; i < n->skips->n; i++) {
		uint64_t index = n->skips->rows[i].index;

		if (index <= upto && index > last)
			last = index;
	}
	return last;
}

/* ---- What ended the last process ---- */

static enum code map_page(struct node *n, struct err *e)
{
	char path[PATH_MAX];
	void *p = MAP_FAILED;
	int fd;
	enum code rc = fs_join(path, sizeof(path), n->dir, DATADIR_APPLYING, e);

	if (rc != E_OK)
		return rc;
	fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	/* Allocated, or a full disk would show as SIGBUS. */
	if (fd >= 0 && posix_fallocate(fd, 0, sizeof(struct applying)) == 0)
		p = mmap(NULL, sizeof(struct applying), PROT_READ | PROT_WRITE,
		    MAP_SHARED, fd, 0);
	if (p == MAP_FAILED)
		rc = err_set(e, E_IO, "%s: %s", path, strerror(errno));
	else
		n->skips->page = p;
	if (fd >= 0)
		close(fd);
	return rc;
}

static void count_end(struct applying *p, uint64_t applied)
{
	if (p->ended <= applied) /* a snapshot may have brought it */
		p->ends = 0;
	if (p->at == 0)
		return;
	p->ends = p->at == p->ended ? p->ends + 1 : 1;
	p->ended = p->at;
	p->at = 0;
}

static void hold(struct node *n, uint64_t since_ms)
{
	const struct applying *p = n->skips->page;
	uint64_t index = p->ended == SKIP_JOURNAL ? 0 : p->ended;
	char where[60] = "a record of its offline journal";

	if (index != 0)
		(void)snprintf(where, sizeof(where), "log entry %llu",
		    (unsigned long long)index);
	n->skips->until_ms = clock_mono_ms() + AGAIN_MS - since_ms;
	snprintf(n->diverged.why, sizeof(n->diverged.why),
	    "this node crashed %llu times at %s and has stopped "
	    "applying the log; it retries every 10 minutes; see "
	    "docs/runbooks/poison-entry.md",
	    (unsigned long long)p->ends, where);
	log_event(EV_apply_held, "index=%llu ends=%llu again_in_s=%llu",
	    (unsigned long long)index, (unsigned long long)p->ends,
	    (unsigned long long)(AGAIN_MS - since_ms) / 1000);
}

enum code skip_open(struct node *n, struct err *e)
{
	uint64_t now = clock_unix_ms();
	struct applying *p;
	enum code rc;

	n->skips = calloc(1, sizeof(*n->skips));
	if (n->skips == NULL)
		return err_nomem(e);
	if ((rc = map_page(n, e)) != E_OK || (rc = read_all(n, e)) != E_OK)
		return rc;
	p = n->skips->page;
	count_end(p, store_applied(n->store));
	if (p->ends >= ENDS_MAX && now >= p->tried_ms &&
	    now - p->tried_ms < AGAIN_MS && find(n->skips, p->ended) == NULL)
		hold(n, now - p->tried_ms);
	else
		p->tried_ms = now;
	return E_OK;
}

void skip_close(struct node *n)
{
	if (n->skips == NULL)
		return;
	if (n->skips->page != NULL)
		munmap(n->skips->page, sizeof(*n->skips->page));
	free(n->skips->rows);
	free(n->skips);
	n->skips = NULL;
}

bool skip_held(const struct node *n)
{
	return n->skips->until_ms != 0;
}

enum code skip_again(const struct node *n, struct err *e)
{
	if (!skip_held(n) || clock_mono_ms() < n->skips->until_ms)
		return E_OK;
	if (n->skips->page->ended == SKIP_JOURNAL)
		return err_set(e, E_UNAVAILABLE,
		    "exiting so that the next start retries the journal");
	return err_set(e, E_UNAVAILABLE,
	    "exiting so that the next start retries log entry %llu",
	    (unsigned long long)n->skips->page->ended);
}

void skip_begin(struct node *n, uint64_t index)
{
	n->skips->page->at = index;
}

void skip_end(struct node *n)
{
	struct applying *p = n->skips->page;

	if (p->at == p->ended)
		p->ends = 0;
	p->at = 0;
}

void skip_forget_journal(struct node *n)
{
	struct applying *p = n->skips->page;

	if (p->ended == SKIP_JOURNAL && p->ends != 0)
		p->ends = 0;
}
