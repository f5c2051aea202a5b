/* prefilled.c -- Stages two folders as init.c does, and writes entries straight
 * into the Raft log.  The node applies them when it first starts. */
#include "datadir/prefilled.h"

#include <stdlib.h>

#include "base/fs.h"
#include "datadir/internal.h"
#include "store/store.h"

struct prefilled {
	const char *data_dir, *admin_dir;
	const struct config *config;
	char data[PATH_MAX], admin[PATH_MAX]; /* staged; empty: none */
	struct node_keys keys;
	struct store *store; /* from Genesis on */
};

static enum code write_node(
    struct prefilled *p, struct span root_cert, struct err *e)
{
	uint8_t root_sha256[SHA256_LEN];
	struct buf pem = {0};
	enum code rc;

	sha256_of(root_sha256, root_cert);
	rc = datadir_keys_make(
	    &p->keys, p->data, p->config, root_sha256, NULL, e);
	if (rc == E_OK)
		rc = datadir_config_put(p->config, p->data, e);
	if (rc == E_OK)
		rc = datadir_id_put(1, p->data, e);
	if (rc == E_OK)
		rc = pki_pem_add(&pem, "CERTIFICATE", root_cert, e);
	if (rc == E_OK)
		rc =
		    datadir_put(p->data, DATADIR_ROOT, buf_span(&pem), 0644, e);
	buf_free(&pem);
	return rc;
}

enum code prefilled_begin(struct prefilled **out, const char *data_dir,
    const char *admin_dir, const struct config *c, struct span root_cert,
    struct err *e)
{
	struct prefilled *p = *out = calloc(1, sizeof(*p));
	enum code rc;

	if (p == NULL)
		return err_nomem(e);
	p->data_dir = data_dir;
	p->admin_dir = admin_dir;
	p->config = c;
	if ((rc = datadir_must_be_free(data_dir, e)) != E_OK ||
	    (rc = datadir_must_be_free(admin_dir, e)) != E_OK ||
	    (rc = datadir_stage_begin(p->admin, admin_dir, "tokens", e)) !=
		E_OK ||
	    (rc = datadir_stage_begin(p->data, data_dir, DATADIR_NODE, e)) !=
		E_OK)
		return rc;
	return write_node(p, root_cert, e);
}

const struct ca_issuer_keys *prefilled_node(
    const struct prefilled *p, struct ca_node *out)
{
	datadir_node_of(&p->keys, p->config, out);
	out->id = 1;
	return &p->keys.issuers;
}

const char *prefilled_admin(const struct prefilled *p)
{
	return p->admin;
}

uint64_t prefilled_next(const struct prefilled *p)
{
	return p->store == NULL ? 1 : store_last_index(p->store) + 1;
}

static enum code begin_log(
    struct prefilled *p, struct span genesis, struct err *e)
{
	char dir[PATH_MAX];
	const struct store_config config = {
	    .dir = dir, .map_size = p->config->store_map_size};
	enum code rc = datadir_put(p->data, DATADIR_GENESIS, genesis, 0644, e);

	if (rc == E_OK)
		rc = datadir_log_begin(
		    p->data, p->config, genesis, ca_level_max(), e);
	if (rc == E_OK)
		rc = fs_join(dir, sizeof(dir), p->data, DATADIR_NODE, e);
	return rc == E_OK ? store_open(&p->store, &config, e) : rc;
}

enum code prefilled_append(
    struct prefilled *p, struct span entry, struct err *e)
{
	const struct raft_entry next = {.term = 1,
	    .index = prefilled_next(p),
	    .data = {entry.p, entry.len}};
	const struct raft_hard_state hard = {.term = 1, .commit = next.index};

	return p->store == NULL ? begin_log(p, entry, e)
				: store_append(p->store, &hard, &next, 1, e);
}

/* The operator's folder first: a node without it is of no use. */
enum code prefilled_end(struct prefilled *p, struct err *e)
{
	enum code rc;

	store_close(p->store);
	p->store = NULL;
	rc = datadir_stage_end(p->admin, p->admin_dir, e);
	if (rc == E_OK &&
	    (rc = datadir_stage_end(p->data, p->data_dir, e)) != E_OK)
		stage_undo(p->admin_dir);
	return rc;
}

void prefilled_free(struct prefilled *p)
{
	if (p == NULL)
		return;
	store_close(p->store);
	datadir_remove(p->data);
	datadir_remove(p->admin);
	datadir_keys_free(&p->keys);
	free(p);
}
