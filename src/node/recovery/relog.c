/* relog.c -- a node that took over another log (recover.h) had certificates of
 * its own issuer that are not in there.  Workloads hold them: they are logged
 * again, in their order, so that each can be found and revoked. */
#include "node/core/node.h"
#include "node/raft/proposals.h"
#include "node/recovery/relog.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/fs.h"
#include "base/log_event.h"
#include "base/text.h"

#define AT_ONCE 64

struct one {
	struct node *n;
	uint8_t serial[CA_SERIAL_LEN];
};

struct relog {
	char path[PATH_MAX];
	struct buf entries; /* as recover_take wrote them */
	size_t at, next; /* in entries: what is under way, and what follows */
	size_t waits;    /* answers that have not come */
	bool once_more;  /* an answer left open whether it was logged */
	size_t done, refused;
	struct one one[AT_ONCE];
};

enum code relog_start(struct node *n, struct err *e)
{
	struct relog *a = calloc(1, sizeof(*a));
	enum code rc;

	if (a == NULL)
		return err_nomem(e);
	rc = fs_join(a->path, sizeof(a->path), n->dir, DATADIR_RELOG, e);
	if (rc == E_OK)
		rc = fs_read(a->path, SIZE_MAX, &a->entries, e);
	n->relog = a;
	if (rc != E_OK)
		relog_close(n);
	return rc == E_NOTFOUND ? E_OK : rc;
}

void relog_close(struct node *n)
{
	if (n->relog != NULL)
		buf_free(&n->relog->entries);
	free(n->relog);
	n->relog = NULL;
}

static bool is_logged(const struct node *n, const uint8_t *serial)
{
	struct ca_record rec;

	return ca_record_by_serial(n->ca, serial, &rec, NULL) == E_OK;
}

static void answered(void *arg, const struct front_applied *r)
{
	struct one *one = arg;
	struct relog *a = one->n->relog;
	char serial[2 * CA_SERIAL_LEN + 1];

	a->waits--;
	if (r->outcome == CA_OK) {
		a->once_more |= r->code != E_OK;
	} else if (!is_logged(one->n, one->serial)) {
		a->refused++;
		hex_encode(serial, one->serial, CA_SERIAL_LEN);
		log_event(EV_not_logged_again, "serial=%s why=\"%s\"", serial,
		    r->why);
	}
}

/* The record is stamped anew, and of today's policy: the certificate in it, and
 * who asked, are what they were. */
static enum code propose(
    struct node *n, struct one *one, struct ca_issue *i, struct err *e)
{
	struct buf entry = {0};
	enum code rc;

	if (is_logged(n, i->serial) || i->not_after_s * 1000 <= clock_unix_ms())
		return E_OK;
	one->n = n;
	memcpy(one->serial, i->serial, sizeof(one->serial));
	i->policy_version = n->view->policy.version;
	i->batch_proof = SPAN_EMPTY; /* this log may have a lower level */
	rc = wire_issue_encode(&entry, clock_unix_ms(), n->id, i, e);
	if (rc == E_OK)
		rc = proposals_propose_for(n, &entry, answered, one, e);
	n->relog->waits += rc == E_OK;
	buf_free(&entry);
	return rc;
}

static void propose_some(struct node *n, struct ca_entry *entry)
{
	struct relog *a = n->relog;
	struct wire_memory *mem;
	struct reader r;

	reader_init(&r, span_of(a->entries.p + a->at, a->entries.len - a->at));
	for (size_t k = 0; k < AT_ONCE && r.left > 0 && !a->once_more; k++) {
		struct span raw = read_span(&r, read_u32be(&r));

		if (r.bad || wire_entry_decode(raw, entry, &mem, NULL) != E_OK)
			break;
		a->once_more =
		    propose(n, &a->one[k], &entry->u.issue, NULL) != E_OK;
		wire_free(mem);
	}
	a->next = r.bad ? a->entries.len : a->entries.len - r.left;
}

/* What was refused may be taken once an operator has lifted a block: the next
 * start tries again. */
static void finish(struct node *n)
{
	log_event(EV_logged_again, "refused=%zu", n->relog->refused);
	if (n->relog->refused == 0)
		unlink(n->relog->path);
	relog_close(n);
}

void relog_run(struct node *n)
{
	struct relog *a = n->relog;
	struct ca_entry *entry;

	if (a == NULL || a->waits > 0 || n->leader == 0 || n->view == NULL ||
	    n->diverged.why[0] != '\0')
		return;
	if (!a->once_more)
		a->at = a->next;
	a->once_more = false;
	if (a->at == a->entries.len) {
		finish(n);
		return;
	}
	if ((entry = calloc(1, sizeof(*entry))) != NULL)
		propose_some(n, entry);
	free(entry);
}
