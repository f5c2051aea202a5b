/* quorate apply: signs how a file differs from what is in force. */
#include <stdlib.h>
#include <string.h>

#include "base/fs.h"
#include "cli/change/change.h"
#include "cli/policy/changes.h"
#include "cli/policy/declared.h"
#include "cli/policy/dry_run.h"
#include "cli/policy/profile_subject.h"
#include "cli/policy/settings.h"
#include "cli/term/output.h"

struct plan {
	struct ca_replay *trust;   /* with the commands so far */
	struct ca_admin *commands; /* those that change something */
	size_t n;
	json_t *changes; /* of those that fit one envelope */
};

/* Operators cannot sign in a node's name: its keys become theirs, as with
 * `cluster set`.  Those that ended with their node must not come back so. */
static void adopt_keys(const struct ca_view *v, struct ca_cluster *c)
{
	if (!ca_keys_hold(v, c))
		c->keys_n = 0;
	c->keys_node = 0;
}

static enum code plan_add(
    struct plan *p, const struct ca_admin *c, struct err *e)
{
	json_t *lines = json_array();
	struct ca_view *was = NULL;
	const struct ca_view *is;
	enum code rc = ca_view_load(ca_replay_state(p->trust), &was, e);

	if (rc == E_OK && (rc = ca_replay_suppose(p->trust, c, e)) == E_OK &&
	    (rc = ca_replay_view(p->trust, &is, e)) == E_OK)
		rc = changes_add(lines, was, is, e);
	if (rc == E_OK && json_array_size(lines) > 0) {
		p->commands[p->n++] = *c;
		if (c->kind == CA_ADMIN_SET_CLUSTER)
			adopt_keys(was, &p->commands[p->n - 1].u.set_cluster);
		if (p->n <= CA_BATCH_MAX &&
		    json_array_extend(p->changes, lines) != 0)
			rc = err_nomem(e);
	}
	ca_view_unref(was);
	json_decref(lines);
	return rc;
}

/* This command has no --force, which the log's refusal may offer. */
static void refuse_item(
    const struct declared *d, size_t i, enum code rc, struct err *e)
{
	char *offer = strstr(e->text, "; --force");

	if (offer != NULL)
		*offer = '\0';
	err_wrap(e, rc, "%s:%zu", d->path, d->items[i]->line);
}

static enum code plan_make(struct plan *p, const struct session *s,
    const struct declared *d, struct err *e)
{
	enum code rc;

	p->changes = json_array();
	if ((p->commands = calloc(d->n + 1, sizeof(*p->commands))) == NULL)
		return err_nomem(e);
	rc = ca_replay_copy(&p->trust, s->trust, e);
	for (size_t i = 0; rc == E_OK && i < d->n; i++)
		if ((rc = plan_add(p, &d->items[i]->command, e)) != E_OK)
			refuse_item(d, i, rc, e);
	return rc;
}

static enum code submit(struct cli_args *a, const struct plan *p, struct err *e)
{
	size_t n = p->n < CA_BATCH_MAX ? p->n : CA_BATCH_MAX;
	uint64_t index = 0;
	enum code rc = E_OK;

	a->session->change->repeats = n < p->n;
	if (n > 0)
		rc = session_submit(
		    a->session, p->commands, n, "quorate export", &index, e);
	if (rc != E_OK)
		return rc;
	if (a->form == FORM_JSON)
		return output_pack(a, e, "{s:O, s:I, s:I}", "changes",
		    p->changes, "index", (json_int_t)index, "left",
		    (json_int_t)(p->n - n));
	changes_print(a->out, p->changes);
	if (n > 0)
		fprintf(a->out, "Applied%s.\n", LOGGED_AT(a, index));
	if (n < p->n)
		fprintf(a->out,
		    "Changes remaining: %zu. Run the command again.\n",
		    p->n - n);
	return E_OK;
}

/* The command runs again if another operator was faster, and standard input
 * can be read only once. */
static enum code read_file(struct declared *d, struct buf *out, struct err *e)
{
	static struct buf input;
	enum code rc = E_OK;

	if (strcmp(d->path, "-") != 0)
		return fs_read(d->path, SESSION_FILE_MAX, out, e);
	d->path = "standard input";
	if (input.len == 0)
		rc = fs_read("/dev/stdin", SESSION_FILE_MAX, &input, e);
	buf_add_span(out, buf_span(&input));
	return rc == E_OK ? buf_check(out, e) : rc;
}

/* Of all parts, before the first is applied. */
static enum code check_profiles(const struct cli_args *a, const struct plan *p,
    const struct ca_view *v, struct err *e)
{
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < p->n; i++)
		if (p->commands[i].kind == CA_ADMIN_SET_PROFILE &&
		    !p->commands[i].u.set_profile.removed)
			rc = profile_check_chain(
			    a, v, &p->commands[i].u.set_profile, e);
	return rc;
}

static enum code run(struct cli_args *a, struct err *e)
{
	struct declared d = {.prune = cli_flag(a, "--prune")};
	struct plan p = {0};
	struct buf text = {0};
	struct session *s;
	enum code rc = cli_need(a, "-f", &d.path, e);

	if (rc == E_OK && (rc = read_file(&d, &text, e)) == E_OK &&
	    (rc = session_open(&s, a, SESSION_OPERATOR, e)) == E_OK &&
	    (rc = session_trust(s, &d.view, e)) == E_OK &&
	    (rc = declared_read(&d, buf_span(&text), e)) == E_OK)
		rc = plan_make(&p, s, &d, e);
	if (rc == E_OK && p.n > CA_BATCH_MAX && !cli_flag(a, "--in-parts"))
		rc = err_set(e, E_CONFLICT,
		    "the file changes %zu objects, but one run can change "
		    "at most %d; nothing was signed: add --in-parts to "
		    "apply the next %d in each run",
		    p.n, CA_BATCH_MAX, CA_BATCH_MAX);
	if (rc == E_OK)
		rc = check_profiles(a, &p, d.view, e);
	if (rc == E_OK)
		rc = cli_flag(a, "--dry-run") ? dry_run(a, p.commands, p.n, e)
					      : submit(a, &p, e);
	ca_replay_close(p.trust);
	json_decref(p.changes);
	free(p.commands);
	declared_free(&d);
	buf_free(&text);
	return rc;
}

const struct cli_command cli_apply[] = {
    {"apply", NULL, NULL, 0, 0,
	"apply clusters, policy and profiles from a YAML file", run,
	{{"-f", "FILE",
	     "the YAML file, in the format of quorate export; - for standard "
	     "input",
	     CLI_TARGET},
	    DRY_RUN_OPTION,
	    {"--prune", NULL,
		"remove clusters, profiles and certificate clients that the "
		"file omits; reset omitted settings of the listed clusters and "
		"profiles",
		CLI_PLAIN},
	    {"--in-parts", NULL,
		"if the changes do not fit into one run, apply the first "
		"batch",
		CLI_PLAIN},
	    {0}},
	.page = "docs/how-to/gitops.md",
	.examples = {{"Preview the changes, as in a pull request",
			 "-f trust.yaml --dry-run"},
	    {"Apply them; if two signatures are required, this writes an "
	     "approval request",
		"-f trust.yaml"}}},
    {0},
};
