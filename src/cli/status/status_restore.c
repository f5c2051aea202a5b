#include "cli/status/status_restore.h"

#include "ca/model/restorable.h"
#include "cli/certs/stranded.h"
#include "cli/term/output.h"
#include "json/json.h"

static void print_node(
    FILE *f, const char *before, const struct member_status *m)
{
	(void)fprintf(f, "%s %llu (", before, (unsigned long long)m->id);
	output_text(f, m->cluster);
	(void)fputc(')', f);
}

/* ---- Beforehand ---- */

static void print_member(FILE *f, const struct member_status *m)
{
	bool runs = m->reachable.yes;

	if (m->restorable == RESTORABLE_SUSPENDED)
		return; /* the verdict has said what to do with it */
	if (m->restorable != RESTORABLE_YES) {
		print_node(f, "Node", m);
		(void)fprintf(f, " cannot be restored, because %s.%s%s\n",
		    restorable_cause(m->restorable), runs ? " " : "",
		    runs ? restorable_fix(m->restorable) : "");
	} else if (!runs && m->state == MEMBER_VOTER) {
		print_node(f, "If node", m);
		(void)fputs(" has lost its volume, restore it: see "
			    "docs/runbooks/lost-volume.md.\n",
		    f);
	}
}

static void print_members(FILE *f, const struct node_status *st)
{
	size_t n = 0, yes = 0, off = 0;

	for (size_t i = 0; i < st->members_n; i++) {
		const struct member_status *m = &st->members[i];

		n += m->has_restorable;
		yes += m->has_restorable && m->restorable == RESTORABLE_YES;
		off += m->has_restorable && m->restorable == RESTORABLE_OFF;
	}
	if (n < 2 || st->level < CA_LEVEL_1_3 || (off == n && !st->quorum.yes))
		return;
	(void)fputc('\n', f);
	if (off == n) {
		(void)fputs("No node can be restored after a lost volume: see "
			    "docs/runbooks/lost-volume.md.\n",
		    f);
		return;
	}
	if (yes == n)
		(void)fputs(
		    "Every node can be restored if it loses its volume.\n", f);
	for (size_t i = 0; i < st->members_n; i++)
		if (st->members[i].has_restorable)
			print_member(f, &st->members[i]);
}

/* ---- Afterwards ---- */

static void print_removed(FILE *f, const struct member_status *m)
{
	char until[MINUTE_SIZE];

	if (minute_text(until, m->last_expiry)[0] == '\0')
		return;
	print_node(f, "\nNode", m);
	(void)fprintf(f,
	    m->restored.yes
		? " was restored. If it issued offline before it lost its "
		  "volume, "
		  "no CRL can list those certificates. They expire by %s.\n"
		: " was removed, so no CRL can list the certificates that it "
		  "signed. They expire by %s.\n",
	    until);
}

static void print_pods(FILE *f, const json_t *pods, bool all)
{
	size_t n = json_array_size(pods);

	if (n == 0)
		return;
	(void)fprintf(f,
	    "%zu pod%s such a certificate. A restart gives %s one that can be "
	    "revoked%s\n",
	    n, n == 1 ? " has" : "s have", n == 1 ? "it" : "each",
	    all ? ":" : "; --all lists the pods.");
	if (all)
		stranded_print(f, pods);
}

void status_restore_print(FILE *f, const struct node_status *st, bool all)
{
	print_members(f, st);
	for (size_t i = 0; i < st->members_n; i++)
		print_removed(f, &st->members[i]);
	print_pods(f, json_object_get(st->json, "unrevocable"), all);
}
