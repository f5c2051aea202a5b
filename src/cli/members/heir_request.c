#include "cli/members/heir_request.h"

#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/free_port.h"
#include "base/fs.h"
#include "base/network.h"
#include "ca/model/address.h"
#include "ca/model/heirs.h"
#include "cli/admission/invite.h"
#include "cli/admission/token.h"
#include "cli/term/output.h"
#include "cli/term/shell_word.h"
#include "datadir/heir.h"
#include "json/json.h"
#include "cli/kube/object.h"

#define SEAL_FILE_MAX 4096
#define SEAL_VOLUME "seal-key" /* in the chart's StatefulSet */

enum code heir_place_open(struct heir_place *p, struct session *s,
    const struct ca_node *lost, struct err *e)
{
	const struct config *c = &p->chart.config;
	enum code rc;

	p->s = s;
	p->in_chart = kube_node_is_meant(s->args);
	if (!p->in_chart)
		return lost->has_issuer && cli_flag(s->args, "--data") &&
			       !cli_flag(s->args, "--seal-key")
			   ? cli_usage(e, "--data needs --seal-key FILE, with "
					  "the lost node's seal key")
			   : E_OK;
	if ((rc = kube_node_open(&p->chart, s->args, e)) != E_OK)
		return rc;
	if (span_eq_str(lost->cluster, c->cluster) &&
	    span_eq_str(buf_span(&s->trust_domain), c->trust_domain))
		return E_OK;
	return err_set(e, E_CONFLICT,
	    "node %llu is in cluster %.*s, but the release in that context is "
	    "for cluster %s of %s: check --kube-context",
	    (unsigned long long)lost->id, SPAN_ARG(lost->cluster), c->cluster,
	    c->trust_domain);
}

void heir_place_close(struct heir_place *p)
{
	kube_node_close(&p->chart);
}

/* ---- The seal key ---- */

/* An operator need not be allowed to read it: the pod's request shows it too.
 */
static void read_secret(const struct kube_node *k, struct buf *out)
{
	const char *file = strrchr(k->config.seal_key_file, '/');
	json_auto_t *set = NULL, *secret = NULL;
	struct err ignored = {0};

	if (file != NULL &&
	    kubectl_get(&k->kubectl, "statefulset", k->release, &set,
		&ignored) == E_OK &&
	    stateful_set_secret(set, SEAL_VOLUME)[0] != '\0' &&
	    kubectl_get(&k->kubectl, "secret",
		stateful_set_secret(set, SEAL_VOLUME), &secret,
		&ignored) == E_OK)
		(void)!kube_secret_take(secret, file + 1, out, NULL);
}

enum code heir_present_key(const struct heir_place *p,
    uint8_t id[SEAL_KEY_ID_LEN], bool *found, struct err *e)
{
	const char *path = cli_value(p->s->args, "--seal-key");
	struct buf key = {0};
	enum code rc = E_OK;

	if (path != NULL)
		rc = fs_read(path, SEAL_FILE_MAX, &key, e);
	else if (p->in_chart)
		read_secret(&p->chart, &key);
	if (rc == E_OK && (path != NULL || key.len > 0)) {
		rc = heir_seal_key_id(id, buf_span(&key), e);
		*found = rc == E_OK;
	}
	pki_wipe(&key);
	return rc == E_OK ? E_OK : err_wrap(e, rc, "the seal key");
}

/* ---- The chart's pod ---- */

/* The token never enters the log, and stays in the Secret until the approved
 * node deletes that. */
static enum code ask_pod(struct heir_place *p, struct join_token *t,
    struct join_request *r, struct err *e)
{
	struct kube_node *k = &p->chart;
	struct join_token had = {0};
	enum code rc;

	if (k->config.seal_key_file[0] == '\0' &&
	    k->config.role != ROLE_WITNESS)
		return err_set(e, E_CONFLICT,
		    "the release has no external seal key: set sealKey as the "
		    "lost node had it");
	if ((rc = kube_node_token(k, &had, e)) == E_OK && had.restores &&
	    memcmp(had.root, t->root, sizeof(had.root)) == 0)
		memcpy(t->secret, had.secret, sizeof(t->secret));
	join_token_free(&had);
	if (rc != E_OK || (rc = kube_node_invite(k, t, e)) != E_OK)
		return rc;
	(void)fputs("Waiting for the pod to make its keys.\n", p->s->err);
	return kube_node_request(k, t, r, e);
}

/* ---- A directory ---- */

/* Before the options, which override them. */
struct defaults {
	char texts[5][320];
	struct buf names;
	char seal_key[PATH_MAX + 16];
	const char *set[CLI_SETS_MAX + 8];
	size_t n;
};

static void add_set(struct defaults *d, const char *fmt, ...) PRINTF_LIKE(2, 3);
static void add_set(struct defaults *d, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	(void)vsnprintf(d->texts[d->n], sizeof(d->texts[0]), fmt, ap);
	va_end(ap);
	d->set[d->n] = d->texts[d->n];
	d->n++;
}

/* The address may be one of NAT, or the directory may go to another machine. */
static void add_place(struct defaults *d, const struct ca_node *lost)
{
	struct span first = lost->api_addresses[0], host = first;
	uint8_t room[16];
	const struct span octets = address_octets(first, room);
	uint32_t port;

	if (free_port_has_address(octets)) {
		add_set(d, "listen=%.*s", SPAN_ARG(first));
	} else {
		add_set(d, "listen=%s", octets.len == 16 ? "::" : "0.0.0.0");
		add_set(d, "advertise=%.*s", SPAN_ARG(first));
	}
	if (address_split(lost->mesh_address, &host, &port) &&
	    !address_same_host(host, first))
		add_set(d, "mesh_address=%.*s", SPAN_ARG(lost->mesh_address));
}

/* It keeps the lost node's ports, and unless it moves, all its addresses. */
static void add_addresses(
    struct defaults *d, const struct ca_node *lost, bool moves)
{
	struct span host;
	uint32_t port = 0;

	add_set(d, "ports.https=%u", lost->api_port);
	if (address_split(lost->mesh_address, &host, &port))
		add_set(d, "ports.mesh=%u", port);
	if (!moves)
		add_place(d, lost);
	if (moves || lost->api_addresses_n < 2)
		return;
	buf_add_str(&d->names, "api_addresses=");
	for (size_t i = 0; i < lost->api_addresses_n; i++)
		buf_printf(&d->names, "%.*s%s",
		    SPAN_ARG(lost->api_addresses[i]),
		    i + 1 < lost->api_addresses_n ? "," : "");
	if (buf_add_u8(&d->names, 0))
		d->set[d->n++] = (const char *)d->names.p;
}

static enum code configure(struct config *c, const struct cli_args *a,
    const struct ca_node *lost, const struct join_token *t, struct err *e)
{
	const char *key = cli_value(a, "--seal-key");
	struct defaults d = {0};
	char real[PATH_MAX], listen[64];
	enum code rc;

	/* A link may lead to a secret store's current version, and stays. */
	if (key != NULL && key[0] != '/' && realpath(key, real) == NULL)
		return err_set(e, E_IO, "%s: %s", key, strerror(errno));
	add_addresses(&d, lost, cli_flag(a, "--listen"));
	if (!lost->has_issuer)
		d.set[d.n++] = "role=witness";
	if (key != NULL) {
		(void)snprintf(d.seal_key, sizeof(d.seal_key),
		    "seal_key.file=%s", key[0] == '/' ? key : real);
		d.set[d.n++] = d.seal_key;
	}
	d.n += cli_sets(a, d.set + d.n, listen);
	if ((rc = buf_check(&d.names, e)) == E_OK)
		rc = config_make(c, t->trust_domain, t->cluster, d.set, d.n, e);
	buf_free(&d.names);
	return rc;
}

static enum code make_here(struct heir_place *p, const struct config *c,
    const struct join_token *t, struct err *e)
{
	const struct datadir_join j = {
	    .servers = (const char *const *)t->servers,
	    .servers_n = t->servers_n,
	    .root_sha256 = t->root,
	    .data_dir = cli_value(p->s->args, "--data"),
	    .secret = t->secret,
	    .config = c,
	    .restores = t->hsm_owner};
	enum code rc = datadir_join(&j, e);

	p->made = rc == E_OK;
	return rc;
}

static enum code refuse_used(
    const struct ca_view *v, const char *dir, struct err *e)
{
	struct datadir p = {0};
	const struct ca_node *owner = datadir_id_get(&p, dir, NULL) == E_OK
					  ? ca_view_node(v, p.id)
					  : NULL;

	if (owner != NULL && owner->removed)
		return err_set(e, E_EXISTS,
		    "%s is the volume of node %llu, which was removed. Never "
		    "start it, but log what it issued offline: quorate journal "
		    "submit %s",
		    dir, (unsigned long long)p.id, SHELL_WORD(dir));
	return err_set(e, E_EXISTS,
	    "%s belongs to a node already: start that, or give an empty "
	    "directory",
	    dir);
}

/* The node's keys and addresses are in requests that may have been signed. */
static enum code check_repeat(const struct cli_args *a, const char *dir,
    const struct config *wanted, struct err *e)
{
	const char *given[CLI_SETS_MAX + 1] = {"seal_key.file="};
	char listen[64];
	size_t n = 1 + cli_sets(a, given + 1, listen);
	struct datadir had = {0};
	enum code rc = datadir_config(&had, dir, e);

	for (size_t i = 0; rc == E_OK && i < n; i++) {
		struct span name = span_of(given[i], strcspn(given[i], "="));

		if (!config_agree(&had.config, wanted, name))
			rc = err_set(e, E_EXISTS,
			    "an earlier run has made %s with another value of "
			    "%.*s. To change that, delete the directory and "
			    "run this command again",
			    dir, SPAN_ARG(name));
	}
	datadir_close(&had);
	return rc;
}

/* Its node would not accept the other nodes' certificates. */
static bool has_former_root(const char *dir, const struct join_token *t)
{
	struct datadir had;
	bool has;

	if (datadir_open(&had, dir, NULL) != E_OK)
		return false;
	has = memcmp(had.root_sha256, t->root, SHA256_LEN) != 0;
	datadir_close(&had);
	return has;
}

static enum code ask_here(struct heir_place *p, const struct ca_view *v,
    const struct ca_node *lost, const struct join_token *t,
    struct join_request *r, struct err *e)
{
	const char *dir = cli_value(p->s->args, "--data");
	struct config c = {0};
	enum code rc = datadir_is_approved(dir)
			   ? refuse_used(v, dir, e)
			   : configure(&c, p->s->args, lost, t, e);

	if (rc == E_OK && !datadir_has(dir, DATADIR_JOIN))
		rc = make_here(p, &c, t, e);
	else if (rc == E_OK && has_former_root(dir, t))
		rc = err_set(e, E_EXISTS,
		    "%s was made before the root changed, so its node cannot "
		    "join. Stop that node, delete the directory, and run this "
		    "command again",
		    dir);
	else if (rc == E_OK)
		rc = check_repeat(p->s->args, dir, &c, e);
	config_free(&c);
	return rc == E_OK ? invite_read_here(dir, r, e) : rc;
}

/* ---- Either ---- */

enum code heir_request(struct heir_place *p, const struct ca_node *lost,
    struct join_request *r, struct err *e)
{
	char cluster[CA_NAME_MAX + 1];
	struct join_token t = {.restores = true};
	const struct ca_view *v;
	enum code rc = session_seen(p->s, &v, e);

	(void)snprintf(
	    cluster, sizeof(cluster), "%.*s", SPAN_ARG(lost->cluster));
	random_bytes(t.secret, sizeof(t.secret));
	if (rc == E_OK)
		memcpy(t.hsm_owner,
		    ca_view_node(v, ca_first_of_line(v, lost->id))->log_key,
		    sizeof(t.hsm_owner));
	if (rc == E_OK)
		rc = token_fill(&t, p->s, v, cluster, e);
	if (rc == E_OK)
		rc = p->in_chart ? ask_pod(p, &t, r, e)
				 : ask_here(p, v, lost, &t, r, e);
	join_token_free(&t);
	return rc == E_OK ? invite_check_request(p->s, cluster, r, e) : rc;
}

void heir_withdraw(struct heir_place *p)
{
	if (p->in_chart)
		(void)!kube_node_forget(&p->chart, &(struct err){0});
	else if (p->made)
		(void)datadir_remove_unused(cli_value(p->s->args, "--data"));
}
