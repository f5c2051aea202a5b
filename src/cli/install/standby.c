/* standby.c -- Keeps the files of each standby istiod current, with the script
 * that also starts and stops it (deploy/istio/standby.sh). */
#include <stdlib.h>

#include "cli/install/install.h"
#include "cli/kube/kubectl_process.h"
#include "cli/term/shell_word.h"

#define SCRIPT "standby/standby.sh"

/* step_files has just written the script, so it is this command's own. */
static enum code save(
    struct install *in, const struct site *s, const char *script, struct err *e)
{
	struct kubectl_process p = {0};
	enum code rc = E_OK;

	if (setenv("PRIMARY_CONTEXT", in->sites[0].n->context, 1) != 0 ||
	    setenv("REMOTE_CONTEXT", s->n->context, 1) != 0)
		rc = err_nomem(e);
	if (rc == E_OK)
		rc = kubectl_process_run(&p,
		    (const char *const[]){"bash", "--", script, "save", NULL},
		    e);
	kubectl_process_free(&p);
	return rc;
}

static enum code keep_current(struct install *in, struct site *s, struct err *e)
{
	char script[PATH_MAX];
	struct err why = {0};
	enum code rc = install_rendered(in, s->n->name, SCRIPT, script, e);

	if (rc != E_OK)
		return rc;
	if (json_array_size(s->mesh.istiods) > 0 ||
	    s->node.config.kubernetes_istiod) {
		install_say(in, STEP_ASK,
		    "the standby istiod in %s has been started; stop it when "
		    "the istiod in %s is back",
		    s->n->name, in->sites[0].n->name);
		install_next(in, "%s stop", SHELL_WORD(script));
	} else if (in->dry) {
		install_say(in, STEP_DONE,
		    "every run without --dry-run saves the files of the "
		    "standby in %s",
		    s->n->name);
	} else if (save(in, s, script, &why) == E_OK) {
		install_say(in, STEP_DONE,
		    "saved/%s has the standby's current files", s->n->name);
		(void)fprintf(in->a->err,
		    "Saved the standby's files in saved/%s; commit them.\n",
		    s->n->name);
	} else {
		install_say(in, STEP_BLOCKED,
		    "the files of the standby in %s cannot be saved: %s",
		    s->n->name, why.text);
		install_next(in, "%s save", SHELL_WORD(script));
	}
	return E_OK;
}

enum code step_standby(struct install *in, struct err *e)
{
	enum code rc = E_OK;

	INSTALL_EACH_SITE(in, s)
		if (rc == E_OK && s->n->istiod == ISTIOD_STANDBY)
			rc = keep_current(in, s, e);
	return rc;
}
