#include "cli/recovery/volume.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "cli/kube/mesh_commands.h"
#include "cli/recovery/recovery_pod.h"
#include "cli/term/output.h"

#define POD_DATA "/var/lib/quorate/node"

enum code volume_find(struct volume *v, const struct cli_args *a,
    const char *dir_option, const char *context_option, struct err *e)
{
	const char *context = cli_value(a, context_option);

	*v = (struct volume){.dir = cli_value(a, dir_option), .err = a->err};
	if (context == NULL)
		return v->dir != NULL ? E_OK
				      : cli_usage(e, "%s is missing, or %s",
					    dir_option, context_option);
	if (v->dir != NULL)
		return cli_usage(
		    e, "give %s or %s, not both", dir_option, context_option);
	v->dir = POD_DATA;
	v->in_cluster = true;
	return kube_node_open_in(&v->node, a, context, e);
}

enum code volume_check_domain(
    const struct volume *v, struct span trust_domain, struct err *e)
{
	if (!v->in_cluster ||
	    span_eq_str(trust_domain, v->node.config.trust_domain))
		return E_OK;
	return err_set(e, E_CONFLICT,
	    "the node in context %s is for trust domain %s, not %.*s; check "
	    "--kube-context and --identity",
	    v->node.kubectl.context, v->node.config.trust_domain,
	    (int)trust_domain.len, (const char *)trust_domain.p);
}

/* ---- Operations ---- */

static enum code to_start(FILE *f, struct err *e)
{
	/* A pipe is at its start, and glibc moves the descriptor only for a
	 * flush. */
	if (f == NULL || (fseeko(f, 0, SEEK_SET) == 0 && fflush(f) == 0) ||
	    errno == ESPIPE)
		return E_OK;
	return err_set(e, E_IO, "cannot rewind a file: %s", strerror(errno));
}

/* A whole reply counts even if kubectl failed after it. */
static enum code exchange(struct volume *v, struct disk_call *c,
    const char *args, FILE *out, struct err *e)
{
	const char *const command[] = {"quorate", DISK_AGENT_ARGUMENT, v->dir,
	    c->operation, c->in != NULL ? args : "-", NULL};
	struct kubectl_process p = {.from = c->in, .to = out};
	struct err why = {0};
	bool whole;
	enum code sent, rc;

	if (c->in == NULL)
		p.input = span_str(args);
	sent = recovery_pod_exec(&v->node, command, &p, &why);
	rc = disk_reply(out, &c->reply, &whole, e);
	if (whole)
		return rc;
	if (sent != E_OK)
		*e = why;
	return err_wrap(e, E_UNAVAILABLE,
	    "the step %s was interrupted, and it is safe to run the command "
	    "again",
	    c->operation);
}

static enum code run_in_pod(
    struct volume *v, struct disk_call *c, struct err *e)
{
	char *args = json_dumps(c->args, JSON_COMPACT);
	FILE *out = c->out;
	enum code rc = args == NULL ? err_nomem(e) : E_OK;

	if (rc == E_OK && out == NULL)
		rc = disk_scratch(&out, e);
	if (rc == E_OK && !v->entered) {
		v->entered = true;
		rc = recovery_pod_start(
		    &v->node, v->makes_keys, v->err, &v->restarts, e);
	}
	if (rc == E_OK)
		rc = exchange(v, c, args, out, e);
	if (rc == E_OK) {
		v->unix_ms = output_number(c->reply, DISK_CLOCK);
		v->mono_ms = clock_mono_ms();
		json_object_del(c->reply, DISK_CLOCK);
	}
	if (out != NULL && out != c->out)
		(void)fclose(out);
	free(args);
	return rc;
}

enum code volume_run(
    struct volume *v, struct disk_call *c, json_t *args, struct err *e)
{
	enum code rc = args == NULL ? err_nomem(e) : to_start(c->in, e);

	c->args = args;
	c->reply = NULL;
	if (rc == E_OK)
		rc = v->in_cluster ? run_in_pod(v, c, e)
				   : disk_run(v->dir, c, e);
	json_decref(args);
	c->args = NULL;
	return rc == E_OK ? to_start(c->out, e) : rc;
}

enum code volume_do(
    struct volume *v, const char *operation, json_t *args, struct err *e)
{
	struct disk_call c = {.operation = operation};
	enum code rc = volume_run(v, &c, args, e);

	json_decref(c.reply);
	return rc;
}

uint64_t volume_now_ms(const struct volume *v)
{
	return v->unix_ms != 0 ? v->unix_ms + (clock_mono_ms() - v->mono_ms)
			       : clock_unix_ms();
}

/* ---- Afterwards ---- */

void volume_tell_start(const struct volume *v, FILE *f)
{
	CLEANUP(buf_free) struct buf text = {0};

	if (v->restarts)
		return;
	if (v->in_cluster)
		recovery_pod_start_command(&text, &v->node);
	else
		mesh_command(&text, "quorated --data %q", v->dir);
	if (!text.failed)
		(void)fprintf(f, "Start the node:\n  %.*s\n", (int)text.len,
		    (const char *)text.p);
}

enum code volume_close(struct volume *v, enum code rc, struct err *e)
{
	struct err why = {0};
	enum code own =
	    v->entered ? recovery_pod_end(&v->node, v->err, v->restarts, &why)
		       : E_OK;

	v->entered = false;
	kube_node_close(&v->node);
	v->node = (struct kube_node){0};
	if (own == E_OK)
		return rc;
	if (rc != E_OK) {
		output_error(v->err, why.text);
		return rc;
	}
	*e = why;
	return own;
}
