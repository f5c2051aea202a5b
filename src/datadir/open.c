#include "datadir/internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include <jansson.h>
#include <sodium.h>

#include "base/fs.h"
#include "base/text.h"
#include "ca/model/levels.h"
#include "datadir/sealed.h"

/* ---- Reading ---- */

static enum code get_guarded(const char *dir, const char *name,
    mode_t forbidden, struct buf *out, struct err *e)
{
	char path[PATH_MAX];
	struct stat st;
	enum code rc = fs_join(path, sizeof(path), dir, name, e);

	if (rc != E_OK)
		return rc;
	if (stat(path, &st) != 0)
		return fs_error(e, "cannot open", path);
	if ((st.st_mode & forbidden) != 0)
		return err_set(e, E_DENIED,
		    "%s is accessible to other users (mode %03o): chmod 600 "
		    "it, and replace the key if it may have been read",
		    path, (unsigned)st.st_mode & 0777);
	return fs_read(path, DATADIR_FILE_MAX, out, e);
}

enum code datadir_get_private(
    const char *dir, const char *name, struct buf *out, struct err *e)
{
	return get_guarded(dir, name, 077, out, e);
}

enum code datadir_get_group_private(
    const char *dir, const char *name, struct buf *out, struct err *e)
{
	return get_guarded(dir, name, 037, out, e);
}

static enum code open_mesh_key(
    struct datadir *p, const char *dir, struct err *e)
{
	struct buf key;
	enum code rc;

	buf_init(&key);
	rc = sealed_get(&p->seal, dir, DATADIR_MESH_KEY, &key, e);
	if (rc == E_OK && key.len != sizeof(p->mesh_secret))
		rc = err_set(e, E_CORRUPT,
		    "%s/" DATADIR_MESH_KEY " has %zu bytes, expected 32", dir,
		    key.len);
	if (rc == E_OK) {
		memcpy(p->mesh_secret, key.p, sizeof(p->mesh_secret));
		if (crypto_scalarmult_base(p->mesh_public, p->mesh_secret) != 0)
			rc = err_set(e, E_CORRUPT,
			    "%s/" DATADIR_MESH_KEY " is not a key", dir);
	}
	pki_wipe(&key);
	return rc;
}

/* A file that may be missing: then out stays empty. */
static enum code get_optional(
    const char *dir, const char *name, struct buf *out, struct err *e)
{
	enum code rc = datadir_get(dir, name, out, e);

	return rc == E_NOTFOUND ? E_OK : rc;
}

static enum code read_json(
    const char *dir, const char *name, json_t **out, struct err *e)
{
	struct buf text;
	json_error_t why;
	enum code rc;

	buf_init(&text);
	rc = datadir_get(dir, name, &text, e);
	if (rc == E_OK) {
		*out = json_loadb((const char *)text.p, text.len,
		    JSON_REJECT_DUPLICATES, &why);
		if (*out == NULL)
			rc = err_set(e, E_CORRUPT, "%s/%s:%d: %s", dir, name,
			    why.line, why.text);
	}
	buf_free(&text);
	return rc;
}

static bool peer_from_json(struct datadir_peer *peer, json_t *row)
{
	const char *key, *address, *cluster;
	json_int_t id;

	if (json_unpack(row, "{s:I, s:s, s:s, s:s}", "id", &id, "mesh_key",
		&key, "mesh_address", &address, "cluster", &cluster) != 0)
		return false;
	if (id <= 0 || strlen(address) >= sizeof(peer->mesh_address) ||
	    strlen(cluster) >= sizeof(peer->cluster))
		return false;
	peer->id = (uint64_t)id;
	snprintf(peer->mesh_address, sizeof(peer->mesh_address), "%s", address);
	snprintf(peer->cluster, sizeof(peer->cluster), "%s", cluster);
	return hex_decode(peer->mesh_key, sizeof(peer->mesh_key), key, NULL) ==
	       E_OK;
}

static enum code open_peers(struct datadir *p, const char *dir, struct err *e)
{
	json_t *list = NULL;
	enum code rc = read_json(dir, DATADIR_PEERS, &list, e);

	if (rc == E_NOTFOUND)
		return E_OK; /* the first node learns its peers from the log */
	if (rc != E_OK)
		return rc;
	p->peers = calloc(json_array_size(list) + 1, sizeof(*p->peers));
	if (p->peers == NULL) {
		json_decref(list);
		return err_nomem(e);
	}
	for (size_t i = 0; i < json_array_size(list) && rc == E_OK; i++)
		if (peer_from_json(&p->peers[i], json_array_get(list, i)))
			p->peers_n++;
		else
			rc = err_set(e, E_CORRUPT,
			    "%s/" DATADIR_PEERS ": row %zu is not a node", dir,
			    i + 1);
	json_decref(list);
	return rc;
}

static enum code open_join(struct datadir *p, const char *dir, struct err *e)
{
	const char *root, *auth, *body, *mac;
	json_t *o = NULL, *servers;
	enum code rc = read_json(dir, DATADIR_JOIN, &o, e);

	if (rc != E_OK)
		return rc;
	if (json_unpack(o, "{s:o, s:s, s:s, s:s, s:s}", "servers", &servers,
		"root", &root, "auth", &auth, "body", &body, "mac",
		&mac) != 0 ||
	    hex_decode(p->root_sha256, SHA256_LEN, root, NULL) != E_OK) {
		rc = err_set(e, E_CORRUPT,
		    "%s/" DATADIR_JOIN " is damaged: remove %s and run "
		    "quorate join again",
		    dir, dir);
		goto out;
	}
	for (size_t i = 0; i < json_array_size(servers) && rc == E_OK; i++) {
		const char *s = json_string_value(json_array_get(servers, i));

		rc = config_list_add(&p->servers, s != NULL ? s : "", e);
	}
	if (rc == E_OK) {
		json_t *req = json_pack("{s:s, s:s, s:s, s:s, s:i}", "auth",
		    auth, "body", body, "mac", mac, "version", QUORATE_VERSION,
		    "level", (int)ca_level_max());
		char *text = req != NULL ? json_dumps(req, 0) : NULL;

		if (text == NULL || !buf_add_str(&p->join_request, text))
			rc = err_nomem(e);
		free(text);
		json_decref(req);
	}
out:
	json_decref(o);
	return rc;
}

/* 0 if the file is not there: the node still joins. */
enum code datadir_id_get(struct datadir *p, const char *dir, struct err *e)
{
	struct buf text;
	char *end;
	enum code rc;

	buf_init(&text);
	rc = datadir_get(dir, DATADIR_ID, &text, e);
	if (rc == E_NOTFOUND) {
		rc = E_OK;
	} else if (rc == E_OK && !buf_add_u8(&text, '\0')) {
		rc = err_nomem(e);
	} else if (rc == E_OK) {
		p->id = strtoull((const char *)text.p, &end, 10);
		if (p->id == 0 || strcmp(end, "\n") != 0)
			rc = err_set(e, E_CORRUPT,
			    "%s/" DATADIR_ID " does not hold a node's id", dir);
	}
	buf_free(&text);
	return rc;
}

static enum code open_node(struct datadir *p, const char *dir, struct err *e)
{
	enum code rc = datadir_id_get(p, dir, e);

	if (rc == E_OK)
		rc = open_mesh_key(p, dir, e);
	if (rc == E_OK)
		rc = sealed_get(&p->seal, dir, DATADIR_API_KEY, &p->api_key, e);
	if (rc == E_OK)
		rc = get_optional(dir, DATADIR_API_CERT, &p->api_cert, e);
	if (rc != E_OK)
		return rc;
	rc = open_join(p, dir, e);
	if (rc == E_NOTFOUND && p->id != 0)
		rc = E_OK; /* the first node did not join */
	if (rc == E_OK && p->id == 0)
		return E_OK;
	if (rc == E_OK)
		rc = datadir_get(dir, DATADIR_GENESIS, &p->genesis, e);
	if (rc == E_OK)
		rc = datadir_get(dir, DATADIR_ROOT, &p->root_pem, e);
	return rc == E_OK ? open_peers(p, dir, e) : rc;
}

/* node.yaml need not name the node; if it does, it must be this one. */
static enum code check_id(
    const struct config *c, uint64_t id, const char *dir, struct err *e)
{
	if (c->node_id == 0 || id == 0 || c->node_id == id)
		return E_OK;
	return err_set(e, E_INVAL,
	    "%s/" DATADIR_CONFIG ": node_id is %llu, but this is the data "
	    "directory of node %llu; correct node_id or remove it",
	    dir, (unsigned long long)c->node_id, (unsigned long long)id);
}

enum code datadir_read(struct datadir *p, const char *dir, struct err *e)
{
	struct datadir next = {.seal = p->seal};
	enum code rc = open_node(&next, dir, e);

	if (rc == E_OK)
		rc = check_id(&p->config, next.id, dir, e);
	if (rc == E_OK) {
		next.config = p->config;
		p->config = (struct config){0};
		datadir_close(p);
		*p = next;
	} else {
		datadir_close(&next);
	}
	return rc;
}

enum code datadir_config(struct datadir *p, const char *dir, struct err *e)
{
	char path[PATH_MAX];
	struct config c;
	enum code rc = fs_join(path, sizeof(path), dir, DATADIR_CONFIG, e);

	if (rc == E_OK)
		rc = stage_settle(dir, e);
	if (rc == E_OK)
		rc = datadir_check_format(dir, e);
	if (rc == E_OK)
		rc = config_load(&c, path, e);
	if (rc == E_NOTFOUND)
		return err_set(e, rc,
		    "%s is not a node's data directory (no node.yaml): create "
		    "one with quorate init or quorate join or, for a lost "
		    "volume, with quorate member restore",
		    dir);
	if (rc == E_OK)
		p->config = c;
	return rc;
}

enum code datadir_open(struct datadir *p, const char *dir, struct err *e)
{
	enum code rc;

	*p = (struct datadir){0};
	rc = datadir_config(p, dir, e);
	if (rc == E_OK)
		rc = datadir_read(p, dir, e);
	if (rc != E_OK)
		datadir_close(p);
	return rc;
}

void datadir_close(struct datadir *p)
{
	config_free(&p->config);
	sodium_memzero(p->mesh_secret, sizeof(p->mesh_secret));
	sodium_memzero(&p->seal, sizeof(p->seal));
	buf_free(&p->genesis);
	buf_free(&p->root_pem);
	pki_wipe(&p->api_key);
	buf_free(&p->api_cert);
	buf_free(&p->join_request);
	free(p->peers);
	config_list_free(&p->servers);
	*p = (struct datadir){0};
}
