#include "cli/status/status_restore.h"

#include <string.h>

#include "ca/model/restorable.h"
#include "cli/certs/stranded.h"
#include "cli/term/output.h"
#include "json/json.h"

static void print_node(FILE *f, const char *before, const json_t *m)
{
	(void)fprintf(
	    f, "%s %llu (", before, (unsigned long long)output_number(m, "id"));
	output_text(f, output_string(m, "cluster"));
	(void)fputc(')', f);
}

static bool is_member(const json_t *m)
{
	return json_is_string(json_object_get(m, "restorable"));
}

static enum restorable judged(const json_t *m)
{
	return restorable_of(json_text(m, "restorable"));
}

/* ---- Beforehand ---- */

static void print_member(FILE *f, const json_t *m)
{
	bool runs = json_is_true(json_object_get(m, "reachable"));

	if (judged(m) == RESTORABLE_SUSPENDED)
		return; /* the verdict has said what to do with it */
	if (judged(m) != RESTORABLE_YES) {
		print_node(f, "Node", m);
		(void)fprintf(f, " cannot be restored, because %s.%s%s\n",
		    restorable_cause(judged(m)), runs ? " " : "",
		    runs ? restorable_fix(judged(m)) : "");
	} else if (!runs && strcmp(output_string(m, "state"), "voter") == 0) {
		print_node(f, "If node", m);
		(void)fputs(" has lost its volume, restore it: see "
			    "docs/runbooks/lost-volume.md.\n",
		    f);
	}
}

static void print_members(FILE *f, const json_t *status)
{
	const json_t *members = json_object_get(status, "members"), *m;
	size_t i, n = 0, yes = 0, off = 0;

	json_array_foreach(members, i, m)
	{
		n += is_member(m);
		yes += is_member(m) && judged(m) == RESTORABLE_YES;
		off += is_member(m) && judged(m) == RESTORABLE_OFF;
	}
	if (n < 2 || output_number(status, "level") < CA_LEVEL_1_3 ||
	    (off == n && !json_is_true(json_object_get(status, "quorum"))))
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
	json_array_foreach(members, i, m)
	{
		if (is_member(m))
			print_member(f, m);
	}
}

/* ---- Afterwards ---- */

static void print_removed(FILE *f, const json_t *m)
{
	char until[MINUTE_SIZE];

	if (minute_text(until, output_string(m, "last_expiry"))[0] == '\0')
		return;
	print_node(f, "\nNode", m);
	(void)fprintf(f,
	    json_is_true(json_object_get(m, "restored"))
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

void status_restore_print(FILE *f, const json_t *status, bool all)
{
	const json_t *m;
	size_t i;

	print_members(f, status);
	json_array_foreach(json_object_get(status, "members"), i, m)
	{
		print_removed(f, m);
	}
	print_pods(f, json_object_get(status, "unrevocable"), all);
}
