#include "node/identity.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <pthread.h>

#include "base/fs.h"
#include "base/log_event.h"
#include "datadir/group.h"
#include "datadir/heir.h"
#include "datadir/stage.h"
#include "front/front.h"
#include "json/balancer.h"
#include "json/join_request.h"
#include "kube/asker.h"
#include "node/heir.h"
#include "pki/pki.h"

#define LOOK_S 1
/* Whatever makes it fail, each attempt logs in to the HSM anew, perhaps with a
 * wrong PIN, and may leave keys there. */
#define HSM_TRIES 2
#define HSM_PAUSE_S 300

struct identity {
	struct asker *asker;
	const char *dir;
	const struct config *config;
};

/* ---- The Secret ---- */

static enum code look(struct identity *i, json_t **secret,
    struct join_token *token, struct err *e)
{
	struct buf text = {0};
	enum code rc = asker_get(
	    i->asker, "secrets", i->config->kubernetes_identity, secret, e);

	if (rc != E_OK)
		return rc;
	rc = json_base64_take(
	    json_object_get(*secret, "data"), "token", &text, e);
	if (rc == E_OK)
		rc = join_token_parse(buf_span(&text), token, e);
	if (rc == E_INVAL)
		err_wrap(e, rc, "secrets %s", i->config->kubernetes_identity);
	pki_wipe(&text);
	return rc;
}

static enum code open_asker(struct identity *i, struct err *e)
{
	return asker_open(&i->asker, i->config->kubernetes_server,
	    i->config->kubernetes_credentials, e);
}

bool identity_is_outdated(struct identity *i)
{
	struct join_token t = {0};
	json_t *secret = NULL;
	bool outdated = look(i, &secret, &t, NULL) == E_OK &&
			datadir_asks_with(i->dir, t.secret, NULL) == E_STALE;

	join_token_free(&t);
	json_decref(secret);
	return outdated;
}

/* ---- Before there is a node ---- */

struct waiting {
	struct identity i;
	struct config config;
	pthread_mutex_t lock;
	struct err why; /* under the lock */
	unsigned hsm_failures;
};

static enum code not_ready(void *ctx, struct buf *why)
{
	struct waiting *w = ctx;

	pthread_mutex_lock(&w->lock);
	buf_printf(why, "%s\n", w->why.text);
	pthread_mutex_unlock(&w->lock);
	return E_UNAVAILABLE;
}

static struct ca_view *no_view(void *ctx)
{
	(void)ctx;
	return NULL;
}

static void say(struct waiting *w, const struct err *e)
{
	if (strcmp(w->why.text, e->text) == 0)
		return;
	log_event(
	    EV_waiting, "code=%s why=\"%s\"", code_name(e->code), e->text);
	pthread_mutex_lock(&w->lock);
	w->why = *e;
	pthread_mutex_unlock(&w->lock);
}

/* Where others reach it, as the load balancer of its Service says. */
static enum code find_address(struct waiting *w, struct err *e)
{
	const char *service = w->config.kubernetes_load_balancer, *at;
	json_t *o;
	enum code rc;

	if (w->config.advertise[0] != '\0' || service[0] == '\0')
		return E_OK;
	rc = asker_get(w->i.asker, "services", service, &o, e);
	if (rc != E_OK)
		return rc;
	at = json_balancer_address(o, SPAN_EMPTY);
	if (at != NULL)
		rc = config_set(&w->config, "advertise", at, e);
	else
		rc = err_set(e, E_UNAVAILABLE,
		    "waiting for the load balancer to assign an address to "
		    "Service %s; if there is no load balancer, set advertise",
		    service);
	json_decref(o);
	return rc;
}

static enum code check_token(
    const struct config *c, const struct join_token *t, struct err *e)
{
	if (strcmp(t->trust_domain, c->trust_domain) == 0 &&
	    strcmp(t->cluster, c->cluster) == 0)
		return E_OK;
	return err_set(e, E_CONFLICT,
	    "the join token is for cluster %s of trust domain %s, but this "
	    "node is configured for cluster %s of %s",
	    t->cluster, t->trust_domain, c->cluster, c->trust_domain);
}

static enum code make_node(
    struct waiting *w, const struct join_token *t, struct err *e)
{
	const struct datadir_join p = {
	    .servers = (const char *const *)t->servers,
	    .servers_n = t->servers_n,
	    .root_sha256 = t->root,
	    .data_dir = w->i.dir,
	    .secret = t->secret,
	    .config = &w->config,
	    .restores = t->restores ? t->hsm_owner : NULL,
	};
	enum code rc = check_token(&w->config, t, e);

	if (rc == E_OK)
		rc = config_check(&w->config, e);
	if (rc != E_OK)
		return rc;
	rc = datadir_join(&p, e);
	if (rc != E_OK && w->config.issuer_key[0] != '\0' &&
	    ++w->hsm_failures >= HSM_TRIES)
		(void)err_wrap(e, rc,
		    "trying again every %d minutes, or after a restart",
		    HSM_PAUSE_S / 60);
	return rc;
}

/* Only a node with an external seal key can have left a copy of its keys. */
static void name_commands(const struct config *c, struct err *e)
{
	char restore[200] = "";

	if (c->seal_key_file[0] != '\0' || c->role == ROLE_WITNESS)
		(void)snprintf(restore, sizeof(restore),
		    "if this node has lost its volume, run quorate member "
		    "restore %s --kube-context CONTEXT. If it is new, ",
		    c->cluster);
	(void)err_set(e, E_NOTFOUND,
	    "waiting for an operator: %srun quorate issuer approve %s "
	    "--kube-context CONTEXT or, if this is the first "
	    "cluster, quorate init --kube-context CONTEXT",
	    restore, c->cluster);
}

static enum code try(struct waiting *w, struct err *e)
{
	struct join_token t = {0};
	json_t *secret = NULL;
	enum code rc = find_address(w, e);

	if (rc == E_OK)
		rc = look(&w->i, &secret, &t, e);
	if (rc == E_NOTFOUND)
		name_commands(&w->config, e);
	if (rc == E_OK)
		rc = make_node(w, &t, e);
	join_token_free(&t);
	json_decref(secret);
	return rc;
}

static enum code wait_for(struct waiting *w,
    enum code (*attempt)(struct waiting *, struct err *), struct err *e)
{
	const struct config *c = &w->config;
	const struct front_config fc = {
	    .listen = c->listen, .metrics_port = c->port_metrics};
	/* What the metrics port asks for; the others stay closed. */
	const struct front_ops ops = {
	    .ctx = w, .view = no_view, .ready = not_ready};
	struct front *front;
	enum code rc = front_start(&front, &fc, &ops, e);

	if (rc != E_OK)
		return rc;
	for (;;) {
		struct err one = {0};

		if (attempt(w, &one) == E_OK)
			break;
		say(w, &one);
		sleep(w->hsm_failures < HSM_TRIES ? LOOK_S : HSM_PAUSE_S);
	}
	front_stop(front, 0);
	return E_OK;
}

/* ---- The folder ---- */

/* The addresses with which others know it, or are about to. */
static bool is_elsewhere(const struct config *c, const struct datadir_joined *j)
{
	return strcmp(c->mesh_address, j->mesh_address) != 0 ||
	       strcmp(c->api_addresses.v[0], j->host) != 0 ||
	       c->port_https != j->port_https;
}

static enum code check_names(
    const struct config *c, const struct datadir_joined *j, struct err *e)
{
	if (strcmp(c->trust_domain, j->trust_domain) == 0 &&
	    strcmp(c->cluster, j->cluster) == 0)
		return E_OK;
	return err_set(e, E_CONFLICT,
	    "this node permanently belongs to cluster %s of trust domain %s, "
	    "but is configured for cluster %s of %s: restore the original "
	    "names",
	    j->cluster, j->trust_domain, c->cluster, c->trust_domain);
}

/* Does the file give the node's addresses without `advertise`? */
static bool has_addresses(const struct config *c)
{
	return c->kubernetes_load_balancer[0] == '\0' &&
	       (address_is_host(span_str(c->listen)) ||
		   (c->mesh_address[0] != '\0' && c->api_addresses.n > 0));
}

/* The saved configuration names a load balancer only if `advertise` comes from
 * there, so that own_address.c knows which of them to compare with the log. */
static enum code read_config(struct config *c, const char *file, struct err *e)
{
	enum code rc = config_read_file(c, file, e);

	return rc == E_OK && c->advertise[0] != '\0'
		   ? config_set(c, "kubernetes.load_balancer", "", e)
		   : rc;
}

static enum code save_config(struct waiting *w, struct err *e)
{
	char path[PATH_MAX];
	enum code rc = fs_join(path, sizeof(path), w->i.dir, DATADIR_CONFIG, e);

	return rc == E_OK ? config_save(&w->config, path, e) : rc;
}

/* What file says becomes the node's, with the address that was found when it
 * was made.  *begins: it asks with what is not so any more, and begins anew. */
static enum code renew_config(struct waiting *w, bool *begins, struct err *e)
{
	struct datadir_joined j;
	enum code rc = datadir_joined(w->i.dir, &j, e);

	if (rc == E_OK && w->config.advertise[0] == '\0' &&
	    !(datadir_is_approved(w->i.dir) && has_addresses(&w->config)))
		rc = config_set(&w->config, "advertise", j.host, e);
	if (rc == E_OK)
		rc = config_check(&w->config, e);
	if (rc != E_OK)
		return rc;
	if (datadir_is_approved(w->i.dir))
		rc = check_names(&w->config, &j, e);
	else
		*begins = is_elsewhere(&w->config, &j);
	return rc == E_OK ? save_config(w, e) : rc;
}

/* A node that was made by a command, and gets its configuration from here. */
static enum code take_config(struct waiting *w, struct err *e)
{
	enum code rc = config_check(&w->config, e);

	return rc == E_OK ? save_config(w, e) : rc;
}

static enum code need(
    struct waiting *w, const char *file, bool *waited, struct err *e)
{
	const char *dir = w->i.dir;
	bool begins = false;
	enum code rc = renew_config(w, &begins, e);

	if (rc == E_NOTFOUND && datadir_is_approved(dir))
		return take_config(w, e);
	if (rc != E_OK && rc != E_NOTFOUND)
		return rc;
	if (w->config.kubernetes_identity[0] == '\0')
		return rc == E_OK
			   ? E_OK
			   : err_set(e, rc,
				 "%s is not an initialized data directory: "
				 "create it with quorate init or quorate "
				 "join, or set kubernetes.identity",
				 dir);
	if (rc == E_OK && datadir_is_approved(dir))
		return E_OK;
	*waited = rc == E_NOTFOUND;
	rc = open_asker(&w->i, e);
	if (rc == E_OK && !*waited && (begins || identity_is_outdated(&w->i))) {
		stage_undo(dir);
		*waited = true;
		config_free(&w->config); /* it was filled in for the old one */
		rc = read_config(&w->config, file, e);
	}
	return rc == E_OK && *waited ? wait_for(w, try, e) : rc;
}

enum code identity_need(
    const char *dir, const char *file, bool *waited, struct err *e)
{
	struct waiting w = {.i = {.dir = dir, .config = &w.config}};
	enum code rc = read_config(&w.config, file, e);

	*waited = false;
	pthread_mutex_init(&w.lock, NULL);
	datadir_take_from_group(dir);
	if (rc == E_OK)
		rc = stage_settle(dir, e);
	if (rc == E_OK)
		rc = need(&w, file, waited, e);
	asker_close(w.i.asker);
	config_free(&w.config);
	pthread_mutex_destroy(&w.lock);
	return rc;
}

/* ---- An heir ---- */

/* E_OK also for a new token, with which the next start begins anew. */
static enum code try_keys(struct waiting *w, struct err *e)
{
	struct join_answer ignored = {0};
	struct datadir p;
	enum code rc, offered = E_OK;
	struct err why = {0};

	if (w->i.asker != NULL && identity_is_outdated(&w->i))
		return E_OK;
	if ((rc = datadir_open(&p, w->i.dir, e)) != E_OK)
		return rc;
	if (w->i.asker != NULL)
		offered = identity_poll(
		    &w->i, buf_span(&p.join_request), &ignored, &why);
	join_answer_free(&ignored);
	rc = heir_ask(&p, w->i.dir, e);
	datadir_close(&p);
	if (rc == E_OK || offered == E_OK || offered == E_NOTFOUND)
		return rc;
	return err_set(e, offered,
	    "cannot write the join request into the identity Secret; check RBAC "
	    "and admission policies: %s",
	    why.text);
}

enum code identity_need_keys(
    const char *dir, bool by_operator, bool *waited, struct err *e)
{
	struct waiting w = {.i = {.dir = dir, .config = &w.config}};
	struct datadir p = {0};
	enum code rc;

	*waited = heir_awaits_keys(dir) && datadir_config(&p, dir, NULL) == E_OK;
	if (!*waited) /* node_open says what is wrong with a directory */
		return E_OK;
	w.config = p.config;
	pthread_mutex_init(&w.lock, NULL);
	rc = by_operator && w.config.kubernetes_identity[0] != '\0'
		 ? open_asker(&w.i, e)
		 : E_OK;
	if (rc == E_OK)
		rc = wait_for(&w, try_keys, e);
	asker_close(w.i.asker);
	pthread_mutex_destroy(&w.lock);
	datadir_close(&p);
	return rc;
}

/* ---- The first node of a trust domain ---- */

static enum code take_answer(
    const json_t *data, struct join_answer *out, struct err *e)
{
	struct buf text = {0};
	json_t *o = NULL;
	char *trust;
	enum code rc;

	if (json_object_get(data, "answer") == NULL)
		return E_OK;
	rc = json_base64_take(data, "answer", &text, e);
	if (rc == E_OK)
		rc = json_need_object(buf_span(&text), &o, e);
	if (rc == E_OK) {
		trust = json_dumps(json_object_get(o, "trust"), JSON_COMPACT);
		out->approved =
		    trust != NULL && buf_add_str(&out->trust, trust);
		free(trust);
	}
	json_decref(o);
	buf_free(&text);
	return rc;
}

/* Not into a Secret that the operator has replaced meanwhile. */
static enum code put_request(
    struct identity *i, json_t *secret, struct span request, struct err *e)
{
	const json_t *data = json_object_get(secret, "data");
	struct buf had = {0};
	bool is_there = json_base64_take(data, "request", &had, NULL) == E_OK &&
			span_eq(buf_span(&had), request);
	json_t *patch;
	enum code rc = E_OK;

	buf_free(&had);
	if (is_there)
		return E_OK;
	patch = json_pack("{s:{s:O}, s:{s:s%}}", "metadata", "resourceVersion",
	    json_object_get(
		json_object_get(secret, "metadata"), "resourceVersion"),
	    "stringData", "request", request.p, request.len);
	rc = patch == NULL ? err_nomem(e)
			   : asker_patch(i->asker, "secrets",
				 i->config->kubernetes_identity, patch, e);
	json_decref(patch);
	return rc;
}

enum code identity_poll(struct identity *i, struct span request,
    struct join_answer *out, struct err *e)
{
	struct join_token t = {0};
	json_t *secret = NULL, *data;
	enum code rc = look(i, &secret, &t, e);

	*out = (struct join_answer){0};
	data = json_object_get(secret, "data");
	if (rc == E_OK)
		rc = datadir_asks_with(i->dir, t.secret, e);
	if (rc == E_OK)
		rc = put_request(i, secret, request, e);
	if (rc == E_OK)
		rc = take_answer(data, out, e);
	join_token_free(&t);
	json_decref(secret);
	return rc;
}

enum code identity_open(struct identity **out, const char *dir,
    const struct config *c, struct err *e)
{
	struct identity *i = calloc(1, sizeof(*i));

	*out = i;
	if (i == NULL)
		return err_nomem(e);
	i->dir = dir;
	i->config = c;
	return open_asker(i, e);
}

void identity_close(struct identity *i)
{
	if (i == NULL)
		return;
	asker_close(i->asker);
	free(i);
}
