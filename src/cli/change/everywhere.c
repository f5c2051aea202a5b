#include "cli/change/everywhere.h"

#include <string.h>

#include "cli/term/output.h"
#include "cli/session/view.h"
#include "cli/term/wait.h"

#define NAMED_MAX 20

enum code everywhere_client(const struct session *s, const struct ca_view *v,
    struct client **out, struct err *e)
{
	static char names[SESSION_SERVERS_MAX][300];
	const char *servers[SESSION_SERVERS_MAX];
	size_t n = 0;

	for (size_t i = 0; i < v->nodes_n && n < SESSION_SERVERS_MAX; i++)
		if (!v->nodes[i].removed && view_node_server(&v->nodes[i],
						names[n], sizeof(names[0]))) {
			servers[n] = names[n];
			n++;
		}
	return session_client(s, servers, n, 0, out, e);
}

bool everywhere_is_out(
    const struct node_view *v, uint64_t index, enum everywhere_what what)
{
	if (v->applied < index)
		return false;
	if (what == EVERYWHERE_ROOTS)
		return !v->publishes.yes || v->published >= index;
	for (size_t i = 0; i < v->crls_n; i++) {
		struct crl_view crl = node_view_crl(v, i);
		uint64_t dirty = crl.dirty_index;

		if ((dirty < index && what == EVERYWHERE_CRLS) ||
		    issuer_view_is_over(&crl.issuer) || crl.issuer.node_removed)
			continue;
		if (crl.content_index < (dirty < index ? dirty : index) ||
		    crl.entries >= CA_CRL_ROWS_MAX ||
		    (v->publishes.yes && v->published < crl.signed_index))
			return false;
	}
	return true;
}

/* 1.0 has no `lacking`.  Its alarm tells that it leaves a mesh to another CA.
 * False: it does not answer, or memory is short. */
static bool add_lacking_1_0(struct client *c, size_t server, json_t *found)
{
	CLEANUP(node_status_freep) struct node_status *status = NULL;
	char name[80];

	if (node_status_get(&status, c, server, NULL) != E_OK)
		return false;
	snprintf(name, sizeof(name), "%.63s/*", status->cluster);
	return !status->leaves_mesh_to_other_ca ||
	       json_object_set_new(found, name, json_string("other_ca")) == 0;
}

static bool has_merged(struct client *c, size_t server, struct backlog *left)
{
	CLEANUP(node_status_freep) struct node_status *status = NULL;

	if (node_status_get(&status, c, server, NULL) != E_OK)
		return false;
	left->records += status->journaled;
	return status->journaled == 0;
}

/* found: from the names of places that lack it to the reasons. */
static bool node_is_out(struct client *c, size_t server, uint64_t index,
    enum everywhere_what what, json_t *found, struct backlog *left)
{
	json_auto_t *answer = NULL;
	struct node_view v;
	json_t *lacks;

	if (what == EVERYWHERE_JOURNALS)
		return has_merged(c, server, left);
	if (client_get_json_at(c, server, VIEW_PATH, &answer, NULL) != E_OK)
		return false;
	v = node_view_of(answer);
	if (!everywhere_is_out(&v, index, what)) {
		left->objects += v.objects_behind;
		return false;
	}
	if (!v.tells_lacking && what != EVERYWHERE_ROOTS && v.publishes.yes)
		return add_lacking_1_0(c, server, found);
	lacks = what == EVERYWHERE_ROOTS ? v.lacks_roots : v.lacks_crls;
	return lacks == NULL || json_object_update(found, lacks) == 0;
}

/* The last row is for a reason of a later release. */
static const struct reason {
	const char *word, *unit, *text;
} reasons[] = {
    {"protocols_only", "cluster",
	"Its node serves enrollment protocols only, and writes nothing for a "
	"mesh."},
    {"other_ca", "cluster",
	"Its mesh trusts another CA (`quorate status` shows what to do)."},
    {"migrating", "cluster",
	"Its mesh is migrating from another CA (`quorate migrate plan` shows "
	"the remaining steps)."},
    {"none_selected", "cluster",
	"Its node's selectors and exclusions leave no namespace."},
    {"outdated", "cluster", "Another program distributes older ones there."},
    {"refused", "namespace",
	"Each refuses the ConfigMap (`quorate status` shows why)."},
    {"excluded", "namespace",
	"Each is excluded and still has an old ConfigMap."},
    {"overwritten", "namespace",
	"Another program keeps overwriting the ConfigMap (`quorate status` "
	"names it)."},
    {"other_node", "namespace",
	"Each has another node's CRLs, which a node without a quorum does not "
	"replace."},
    {NULL, "place", "`quorate status` shows why."}};

static const struct reason *reason_of(const json_t *word)
{
	const struct reason *r = reasons;

	while (r->word != NULL &&
	       !(json_is_string(word) &&
		   strcmp(r->word, json_string_value(word)) == 0))
		r++;
	return r;
}

static void warn_reason(
    FILE *f, json_t *found, const struct reason *r, enum everywhere_what what)
{
	const char *name;
	size_t n = 0, shown = 0;
	json_t *word;

	json_object_foreach(found, name, word)
	{
		n += reason_of(word) == r;
	}
	if (n == 0)
		return;
	fprintf(f, "quorate: warning: the current %s did not reach %zu %s%s: ",
	    what == EVERYWHERE_ROOTS ? "roots" : "CRLs", n, r->unit,
	    n == 1 ? "" : "s");
	json_object_foreach(found, name, word)
	{
		if (reason_of(word) != r || shown == NAMED_MAX)
			continue;
		fputs(shown++ > 0 ? ", " : "", f);
		output_text(f, name);
	}
	if (n > shown)
		fprintf(f, " and %zu more", n - shown);
	fprintf(f, ". %s\n", r->text);
}

/* A rotation that went on would cut off every workload of a cluster whose roots
 * are outdated. */
static enum code report_lacking(FILE *f, json_t *found,
    enum everywhere_what what, const char *done, json_t *lacking, struct err *e)
{
	enum code rc = E_OK;
	const char *name;
	json_t *word;

	for (size_t i = 0; i < sizeof(reasons) / sizeof(reasons[0]); i++)
		warn_reason(f, found, &reasons[i], what);
	json_object_foreach(found, name, word)
	{
		const char *known = reason_of(word)->word;

		if (json_array_append_new(lacking, json_string(name)) != 0)
			return err_nomem(e);
		if (known != NULL && strcmp(known, "outdated") == 0)
			rc = err_set(e, E_CONFLICT,
			    "%s, but %s lacks a root: give the output of "
			    "`quorate bundle` to the program that distributes "
			    "its roots (for istio-csr, as rootCAFile), and "
			    "wait until its workloads have renewed",
			    done, name);
	}
	return rc;
}

static enum code name_missing(struct client *c, const bool *published,
    enum everywhere_what what, unsigned waited_s, const char *done,
    struct err *e)
{
	CLEANUP(buf_free) struct buf names = {0};
	enum code rc;

	for (size_t i = 0; i < client_servers(c); i++)
		if (!published[i])
			buf_printf(&names, "%s%s", names.len > 0 ? ", " : "",
			    client_server_name(c, i));
	rc = err_set(e, E_UNAVAILABLE,
	    "%s, but after %u s these nodes have not %s or are "
	    "unreachable: %.*s; `quorate status` shows why",
	    done, waited_s,
	    what == EVERYWHERE_JOURNALS ? "merged their journals"
					: "published it",
	    (int)names.len, (const char *)names.p);
	return rc;
}

enum code everywhere_wait_lacking(struct session *s, uint64_t index,
    enum everywhere_what what, unsigned patience_s, const char *done,
    json_t *lacking, struct err *e)
{
	unsigned spent_s = 0;
	bool published[SESSION_SERVERS_MAX] = {false};
	struct client *c = NULL;
	size_t missing = 0;
	const struct ca_view *v;
	json_t *found;
	enum code rc = session_trust(s, &v, e);

	if (rc != E_OK || (rc = everywhere_client(s, v, &c, e)) != E_OK)
		return rc;
	found = json_object();
	if (found == NULL) {
		client_close(c);
		return err_nomem(e);
	}
	WAIT_LOOP(w, .what = "every node to publish the change",
	    .limit_ms = patience_s * 1000ULL, .log = s->err) {
		missing = 0;
		w.left = (struct backlog){0};
		for (size_t i = 0; i < client_servers(c); i++) {
			published[i] = published[i] || node_is_out(c, i, index,
							   what, found, &w.left);
			missing += !published[i];
		}
		spent_s = wait_spent_s(&w);
		if (missing == 0)
			break;
	}
	rc = report_lacking(s->err, found, what, done, lacking, e);
	json_decref(found);
	if (missing > 0)
		rc = name_missing(c, published, what, spent_s, done, e);
	client_close(c);
	return rc;
}

enum code everywhere_wait(struct session *s, uint64_t index,
    enum everywhere_what what, unsigned patience_s, const char *done,
    struct err *e)
{
	json_auto_t *lacking = json_array();

	if (lacking == NULL)
		return err_nomem(e);
	return everywhere_wait_lacking(s, index, what, patience_s, done, lacking, e);
}
