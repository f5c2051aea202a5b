/* helm.c -- Installs or upgrades the chart's release in one cluster. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/fs.h"
#include "cli/install/install.h"
#include "cli/install/objects.h"
#include "cli/install/stated_values.h"
#include "cli/kube/kubectl_process.h"
#include "cli/kube/yaml_json.h"
#include "cli/term/output.h"
#include "cli/term/shell_word.h"
#include "cli/term/wait.h"

#define HELM_PATIENCE_MS 15000

#define HELM(s, verb, ...)                                                     \
	((const char *const[]){"helm", verb, DOMAIN_RELEASE, "--kube-context", \
	    (s)->n->context, "--namespace", DOMAIN_NAMESPACE, __VA_ARGS__,     \
	    NULL})

/* *release stays NULL if there is none. */
static enum code read_release(struct site *s, json_t **release, struct err *e)
{
	CLEANUP(buf_free) struct buf text = {0};
	CLEANUP(kubectl_process_free) struct kubectl_process p = {.out = &text};
	enum code rc =
	    kubectl_process_run(&p, HELM(s, "status", "--output=json"), e);

	if (rc == E_UNAVAILABLE &&
	    kubectl_process_said(&p, "release: not found"))
		rc = E_OK;
	else if (rc == E_OK && (*release = json_loadb((const char *)text.p,
				    text.len, 0, NULL)) == NULL)
		rc = err_set(e, E_UNAVAILABLE, "helm status printed no JSON");
	return rc;
}

/* The Helm of a run that was killed may still be at work. */
static enum code await_release(
    struct install *in, struct site *s, json_t **release, struct err *e)
{
	enum code rc = read_release(s, release, e);

	if (rc != E_OK || in->dry || !helm_release_read(*release).pending)
		return rc;
	WAIT_LOOP(w, .what = "another run of Helm",
	    .limit_ms = HELM_PATIENCE_MS, .pause_ms = 1000) {
		json_decref(*release);
		*release = NULL;
		if ((rc = read_release(s, release, e)) == E_OK)
			rc = site_open(in, s, e);
		if (rc != E_OK || !helm_release_read(*release).pending)
			break;
	}
	return rc;
}

/* Helm 4 does not overwrite a field that kubectl has set.  To force it always
 * would also start a node that a recovery has scaled down. */
static enum code tell_conflict(
    struct install *in, const struct site *s, const char *chart, struct err *e)
{
	const struct err why = *e;
	char values[PATH_MAX];
	enum code rc =
	    install_rendered(in, s->n->name, "values/quorate.yaml", values, e);

	install_not_done(in);
	install_say(in, STEP_BLOCKED,
	    "an object of the chart was changed by hand in %s (%s). If the "
	    "file is right, overwrite that change",
	    s->n->name, why.text);
	install_next(in,
	    "helm upgrade " DOMAIN_RELEASE " %s --kube-context %s "
	    "--namespace " DOMAIN_NAMESPACE " --reset-then-reuse-values "
	    "--values - --force-conflicts <%s",
	    SHELL_WORD(chart), SHELL_WORD(s->n->context), SHELL_WORD(values));
	in->halted = true;
	return rc;
}

static enum code run_helm(
    struct install *in, struct site *s, json_t *values, struct err *e)
{
	char chart[PATH_MAX], real[PATH_MAX];
	struct kubectl_process p = {.input_as_file = true};
	CLEANUP(buf_free) struct buf text = {0};
	enum code rc = install_rendered(in, "chart", "", chart, e);
	bool conflict;

	objects_yaml(&text, values);
	p.input = buf_span(&text);
	if (rc == E_OK && realpath(chart, real) == NULL)
		rc = fs_error(e, "cannot access", chart);
	if (rc == E_OK && (rc = buf_check(&text, e)) == E_OK)
		rc = kubectl_process_run(&p,
		    HELM(s, "upgrade", real, "--install", "--reset-values",
			"--values", KUBECTL_INPUT_PATH),
		    e);
	conflict = rc != E_OK && kubectl_process_said(&p, "conflict occurred");
	kubectl_process_free(&p);
	for (char *at; rc != E_OK && (at = strchr(e->text, '\n')) != NULL;)
		*at = ' ';
	if (conflict)
		return tell_conflict(in, s, real, e);
	return rc == E_OK ? site_open(in, s, e)
			  : err_wrap(e, rc, "cluster %s", s->n->name);
}

/* Sets *same if the node runs the version of rendered/chart. */
static enum code compare_versions(
    struct install *in, struct site *s, bool *same, struct err *e)
{
	char path[PATH_MAX];
	CLEANUP(buf_free) struct buf text = {0};
	json_auto_t *map = NULL, *chart = NULL;
	const char *wanted = QUORATE_VERSION, *runs;
	struct kube_meta meta;
	enum code rc = install_rendered(in, "chart", "Chart.yaml", path, e);

	if (rc == E_OK &&
	    fs_read(path, SESSION_FILE_MAX, &text, NULL) == E_OK) {
		chart = yaml_json(buf_span(&text));
		wanted = output_string(chart, "appVersion");
	}
	if (rc == E_OK)
		rc = kubectl_get(
		    &s->kubectl, "configmap", DOMAIN_RELEASE, &map, e);
	meta = kube_object_read(map).meta;
	runs = kube_label(&meta, "app.kubernetes.io/version");
	*same = strcmp(wanted, runs != NULL ? runs : "") == 0;
	return rc;
}

/* The first other member that does not run its present configuration. */
static enum code find_restarting(struct install *in, const struct site *but,
    const char **name, struct err *e)
{
	const struct ca_view *v;
	enum code rc = session_seen(in->s, &v, e);

	INSTALL_EACH_SITE(in, s) {
		const struct ca_node *member =
		    rc == E_OK ? domain_member(v, s->n->name) : NULL;
		bool settled = true;

		if (s != but && member != NULL && !member->removed)
			rc = site_is_settled(s, &settled, e);
		if (!settled && *name == NULL)
			*name = s->n->name;
	}
	return rc;
}

/* An upgrade restarts the node, so those that serve go one at a time. */
static enum code wait_for_turn(
    struct install *in, struct site *s, bool *may, struct err *e)
{
	const char *other = NULL;
	enum code rc = kube_node_ready(&s->node, may, e);

	*may = !*may || !in->founded || (in->dry && in->s != NULL);
	if (rc == E_OK && !*may && in->s != NULL)
		WAIT_LOOP(w, .what = "a node that restarts",
		    .limit_ms = 2 * INSTALL_PATIENCE_MS) {
			other = NULL;
			rc = find_restarting(in, s, &other, e);
			*may = other == NULL;
			if (rc != E_OK || *may)
				break;
		}
	in->halted |= rc == E_OK && !*may && in->s != NULL;
	if (rc == E_OK && !*may)
		install_say(in, STEP_ASK,
		    "new values restart the node in %s, so %s%s must be back "
		    "first",
		    s->n->name, other != NULL ? "the node in " : "the quorum",
		    other != NULL ? other : "");
	return rc;
}

static bool announce(
    struct install *in, const struct site *s, struct span dropped)
{
	if (!s->has_chart)
		return install_do(in, "%s: install the chart", s->n->name);
	if (dropped.len == 0)
		return install_do(in,
		    "%s: give the chart its new values, which may restart the "
		    "node",
		    s->n->name);
	return install_do(in,
	    "%s: give the chart its new values, without %.*s; that may restart "
	    "the node",
	    s->n->name, SPAN_ARG(dropped));
}

static enum code upgrade(struct install *in, struct site *s, json_t *values,
    struct span dropped, struct err *e)
{
	bool same = true, may = true;
	enum code rc = E_OK;

	if (s->has_chart && (rc = compare_versions(in, s, &same, e)) == E_OK &&
	    same)
		rc = wait_for_turn(in, s, &may, e);
	if (rc == E_OK && !same)
		install_say(in, STEP_BLOCKED,
		    "the node in %s needs new values, but runs another version "
		    "than rendered/chart; upgrade first "
		    "(docs/how-to/upgrade.md)",
		    s->n->name);
	if (rc != E_OK || !same || !may)
		return rc;
	if (!announce(in, s, dropped))
		return E_OK;
	in->restarted |= s->has_chart;
	return run_helm(in, s, values, e);
}

/* A standby that runs has changed these two, and `standby.sh stop` resets them.
 */
static bool serves_standby(const struct site *s)
{
	return s->n->istiod == ISTIOD_STANDBY && s->has_chart &&
	       s->node.config.kubernetes_istiod;
}

/* A value that the release omits has the chart's default. */
static bool has_values(const struct helm_release *release, json_t *values)
{
	json_auto_t *all =
	    yaml_json(install_deployed("helm/quorate/", "values.yaml"));

	return json_object_update_recursive(all, release->values) == 0 &&
	       objects_contain(all, values);
}

/* Has someone deleted an object of the release? */
static enum code has_objects(const struct site *s,
    const struct helm_release *release, bool *has, struct err *e)
{
	CLEANUP(kubectl_process_free)
	struct kubectl_process p = {
	    .input = span_str(release->manifest), .input_as_file = true};
	enum code rc = kubectl_process_run(&p,
	    (const char *const[]){"kubectl", "--context", s->n->context, "get",
		"--filename", KUBECTL_INPUT_PATH, "--output=name", NULL},
	    e);

	*has = rc == E_OK;
	if (rc == E_UNAVAILABLE && kubectl_process_said(&p, "\" not found"))
		rc = E_OK;
	return rc;
}

enum code install_next_values(struct install *in, struct site *s,
    json_t *values, json_t **next, struct err *e)
{
	json_auto_t *given = objects_given_values(in->f, s->n);
	json_auto_t *release = NULL;
	enum code rc = read_release(s, &release, e);
	CLEANUP(buf_free) struct buf dropped = {0};

	*next = stated_values_next(
	    helm_release_read(release).values, values, given, &dropped);
	if (rc != E_OK)
		return err_wrap(e, rc, "cluster %s", s->n->name);
	return *next != NULL ? E_OK : err_nomem(e);
}

enum code install_chart(
    struct install *in, struct site *s, json_t *values, struct err *e)
{
	json_auto_t *status = NULL;
	enum code rc = await_release(in, s, &status, e);
	const struct helm_release release = helm_release_read(status);
	bool deployed = release.deployed && s->has_chart;
	bool whole = false;
	CLEANUP(buf_free) struct buf dropped = {0};
	json_auto_t *given = objects_given_values(in->f, s->n);
	json_auto_t *next =
	    stated_values_next(release.values, values, given, &dropped);

	if (rc == E_OK && (next == NULL || dropped.failed))
		rc = err_nomem(e);
	if (rc == E_OK && deployed)
		rc = has_objects(s, &release, &whole, e);
	if (rc != E_OK) {
		(void)err_wrap(e, rc, "cluster %s", s->n->name);
	} else if (release.pending) {
		install_say(in, STEP_ASK,
		    "Helm is changing the release in %s, or was killed while "
		    "it did; in that case, delete its record of the "
		    "unfinished change",
		    s->n->name);
		install_next(in,
		    "kubectl --context %s --namespace " DOMAIN_NAMESPACE
		    " delete secret --selector owner=helm,name=" DOMAIN_RELEASE
		    ",status=%s",
		    SHELL_WORD(s->n->context), SHELL_WORD(release.state));
		in->halted = true;
	} else if (deployed &&
		   (serves_standby(s) || (whole && dropped.len == 0 &&
					     has_values(&release, values)))) {
		install_say(in, STEP_DONE, "%s has the chart", s->n->name);
	} else if (dropped.len > 0 && in->founded &&
		   !cli_flag(in->a, "--drop-values")) {
		omitted_ask_to_drop(in, s, buf_span(&dropped));
	} else {
		rc = upgrade(in, s, next, buf_span(&dropped), e);
	}
	return rc;
}
