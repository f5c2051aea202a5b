/* init_admins.c -- Reads, keeps and checks the options of init_admins.h. */
#include "cli/cmd/init_admins.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "base/fs.h"
#include "ca/apply/upgrade.h"
#include "cli/keys/pkcs11.h"
#include "cli/policy/signatures.h"
#include "cli/session/root_key.h"
#include "cli/term/input.h"
#include "datadir/pending.h"

#define SIGNATURES "--admin-signatures"
#define WITH_DIR "--administrator"
#define WITH_KEY "--administrator-pubkey"
#define KEY_DIR "--root-key-dir"

static const char *const names[] = {SIGNATURES, WITH_DIR, WITH_KEY, KEY_DIR};
#define NAMES (sizeof(names) / sizeof(names[0]))

void init_admins_free(struct init_admins *m)
{
	json_decref(m->options);
	free(m->text);
	for (size_t i = 0; i < CA_FOUNDERS_MAX; i++)
		buf_free(&m->spki[i]);
}

/* ---- Paths ---- */

/* As realpath(3), for a path whose last components need not exist. */
static enum code resolve(char out[PATH_MAX], const char *path, struct err *e)
{
	char so_far[PATH_MAX], next[PATH_MAX], part[PATH_MAX];
	enum code rc = E_OK;

	if (realpath(path[0] == '/' ? "/" : ".", so_far) == NULL)
		return err_set(e, E_IO, "cannot use the current directory: %s",
		    strerror(errno));
	for (path += strspn(path, "/"); rc == E_OK && *path != '\0';
	     path += strspn(path, "/")) {
		size_t len = strcspn(path, "/");

		(void)snprintf(part, sizeof(part), "%.*s", (int)len, path);
		path += len;
		if (strcmp(part, ".") == 0)
			continue;
		rc = fs_join(next, sizeof(next),
		    strcmp(so_far, "/") == 0 ? "" : so_far, part, e);
		if (rc == E_OK && realpath(next, so_far) == NULL)
			memcpy(so_far, next, sizeof(so_far));
	}
	memcpy(out, so_far, sizeof(so_far));
	return rc;
}

static bool is_within(const char *inner, const char *outer)
{
	size_t len = strlen(outer);

	return strncmp(inner, outer, len) == 0 &&
	       (inner[len] == '\0' || inner[len] == '/');
}

/* Each directory goes to another person or machine. */
static enum code check_apart(const struct datadir_init *p, struct err *e)
{
	char admin[PATH_MAX], data[PATH_MAX];
	const char *dirs[3 + CA_FOUNDERS_MAX] = {admin};
	size_t n = 1, first;
	enum code rc = resolve(admin, p->admin_dir, e);

	if (rc == E_OK && p->data_dir != NULL) {
		rc = resolve(data, p->data_dir, e);
		dirs[n++] = data;
	}
	first = n;
	if (p->root_key_dir != NULL)
		dirs[n++] = p->root_key_dir;
	for (size_t i = 0; i < p->founders_n; i++)
		if (p->founders[i].dir != NULL)
			dirs[n++] = p->founders[i].dir;
	for (size_t i = first; rc == E_OK && i < n; i++)
		for (size_t k = 0; rc == E_OK && k < i; k++)
			if (is_within(dirs[i], dirs[k]) ||
			    is_within(dirs[k], dirs[i]))
				rc = cli_usage(e,
				    "%.90s and %.90s overlap; the root key, "
				    "the node and each administrator need a "
				    "separate directory",
				    dirs[i], dirs[k]);
	return rc;
}

/* ---- The options, as given and as kept ---- */

/* Appends a value in a form that means the same in any working directory. */
static enum code add_value(
    json_t *values, const char *option, const char *value, struct err *e)
{
	const char *equals = strchr(value, '='), *path = value;
	char full[PATH_MAX] = "";
	enum code rc = E_OK;

	if (strcmp(option, SIGNATURES) == 0)
		path = value + strlen(value);
	else if (strcmp(option, KEY_DIR) == 0 && value[0] == '\0')
		return cli_usage(e, KEY_DIR " needs a directory");
	else if (strcmp(option, KEY_DIR) != 0) {
		if (equals == NULL || equals == value || equals[1] == '\0' ||
		    equals - value > CA_NAME_MAX)
			return cli_usage(e, "%s \"%.60s\": expected NAME=%s",
			    option, value,
			    strcmp(option, WITH_DIR) == 0 ? "DIR" : "FILE");
		path = equals + 1;
	}
	if (path[0] == '~')
		return cli_usage(e,
		    "%s \"%.60s\": the shell has not expanded ~; write $HOME "
		    "instead",
		    option, value);
	if (path[0] != '\0')
		rc = resolve(full, path, e);
	if (rc == E_OK &&
	    json_array_append_new(values,
		json_sprintf("%.*s%s", (int)(path - value), value, full)) != 0)
		rc = err_set(e, E_INVAL, "%s: the value is not UTF-8", option);
	return rc;
}

static enum code read_given(
    const struct cli_args *a, const char *option, json_t *values, struct err *e)
{
	bool list =
	    strcmp(option, WITH_DIR) == 0 || strcmp(option, WITH_KEY) == 0;
	const char *v = cli_value(a, option);
	enum code rc = E_OK;

	if (strcmp(option, KEY_DIR) == 0)
		v = root_key_dir_given(a);
	if (!list)
		return v != NULL ? add_value(values, option, v, e) : E_OK;
	for (size_t i = 0; rc == E_OK && (v = cli_nth(a, option, i)) != NULL;
	     i++)
		rc = add_value(values, option, v, e);
	return rc;
}

static enum code read_kept(const char *dir, json_t **out, struct err *e)
{
	struct buf text = {0};
	enum code rc = datadir_get(dir, DATADIR_INIT_OPTIONS, &text, e);

	*out = rc == E_OK ? json_loadb((const char *)text.p, text.len, 0, NULL)
			  : json_object();
	buf_free(&text);
	if (rc == E_OK && !json_is_object(*out))
		return err_set(e, E_CORRUPT,
		    "%s/" DATADIR_INIT_OPTIONS " is damaged; remove it, and "
		    "give all options of the first run again",
		    dir);
	return rc == E_NOTFOUND ? E_OK : rc;
}

/* An option that is given replaces the kept one, unless Genesis is signed. */
static enum code merge(struct init_admins *m, const struct cli_args *a,
    const char *option, bool is_signed, struct err *e)
{
	const json_t *kept = json_object_get(m->options, option);
	json_t *values = json_array();
	enum code rc = read_given(a, option, values, e);

	if (rc != E_OK || json_array_size(values) == 0 ||
	    json_equal(values, kept)) {
		json_decref(values);
		return rc;
	}
	if (is_signed)
		rc = err_set(e, E_CONFLICT,
		    "the interrupted run of init has created the trust domain "
		    "already, and %s was not the same; repeat that command to "
		    "finish it",
		    option);
	else if (kept != NULL)
		(void)fprintf(a->err,
		    "Warning: %s replaces what an earlier run of init was "
		    "given.\n",
		    option);
	if (json_object_set_new(m->options, option, values) != 0)
		rc = err_nomem(e);
	return rc;
}

/* ---- What they mean ---- */

static const char *value_at(
    const struct init_admins *m, const char *option, size_t i)
{
	return json_string_value(
	    json_array_get(json_object_get(m->options, option), i));
}

static enum code take_signatures(
    const struct init_admins *m, struct datadir_init *p, struct err *e)
{
	const char *v = value_at(m, SIGNATURES, 0);
	uint64_t n = 1;

	if (v != NULL && (cli_number(v, &n, NULL) != E_OK || n < 1 ||
			     n > 1 + CA_FOUNDERS_MAX))
		return cli_usage(e,
		    SIGNATURES " \"%.20s\": expected a number from 1 to %d", v,
		    1 + CA_FOUNDERS_MAX);
	p->admin_signatures = (uint32_t)n;
	return E_OK;
}

/* a is NULL if no key is to be read. */
static enum code take_founders(struct init_admins *m, const struct cli_args *a,
    const char *option, struct datadir_init *p, struct err *e)
{
	enum code rc = E_OK;
	const char *v;

	for (size_t i = 0; rc == E_OK && (v = value_at(m, option, i)) != NULL;
	     i++) {
		size_t at = p->founders_n, len = strcspn(v, "=");
		const char *path = v + len + (v[len] == '=' ? 1 : 0);
		struct datadir_founder *o = &m->founders[at];

		if (at == CA_FOUNDERS_MAX)
			return cli_usage(e,
			    "init takes at most %d further administrators; add "
			    "the others with quorate operator add",
			    CA_FOUNDERS_MAX);
		p->founders_n++;
		(void)snprintf(o->name, sizeof(o->name), "%.*s", (int)len, v);
		if (strcmp(option, WITH_DIR) == 0)
			o->dir = path;
		else if (a != NULL)
			rc = input_public_key(a, option, path, &m->spki[at], e);
		o->spki = buf_span(&m->spki[at]);
	}
	return rc;
}

static enum code take(struct init_admins *m, const struct cli_args *a,
    bool is_signed, struct datadir_init *p, struct err *e)
{
	enum code rc = E_OK;

	if (is_signed || pending_is(p->admin_dir))
		rc = read_kept(p->admin_dir, &m->options, e);
	else
		m->options = json_object();
	for (size_t i = 0; rc == E_OK && i < NAMES; i++)
		rc = merge(m, a, names[i], is_signed, e);
	p->founders = m->founders;
	p->root_key_dir = value_at(m, KEY_DIR, 0);
	if (rc == E_OK)
		rc = take_signatures(m, p, e);
	if (rc == E_OK)
		rc = take_founders(m, a, WITH_DIR, p, e);
	return rc == E_OK
		   ? take_founders(m, is_signed ? NULL : a, WITH_KEY, p, e)
		   : rc;
}

enum code init_admins_take(struct init_admins *m, const struct cli_args *a,
    struct datadir_init *p, struct err *e)
{
	enum code rc = take(m, a, false, p, e);

	if (rc == E_OK && p->founders_n > 0 && p->level != 0 &&
	    p->level < CA_LEVEL_1_2)
		rc = cli_usage(e,
		    "further administrators need feature level %u; leave out "
		    "--level, or add them later with quorate operator add",
		    CA_LEVEL_1_2);
	if (rc == E_OK)
		rc = check_apart(p, e);
	if (rc != E_OK || json_object_size(m->options) == 0)
		return rc;
	m->text = json_dumps(m->options, JSON_INDENT(2));
	if (m->text == NULL)
		return err_nomem(e);
	p->options = span_str(m->text);
	return E_OK;
}

enum code init_admins_recall(struct init_admins *m, const struct cli_args *a,
    struct datadir_init *p, struct err *e)
{
	return take(m, a, true, p, e);
}

/* ---- Output ---- */

void init_admins_print(FILE *f, const struct datadir_init *p)
{
	for (size_t i = 0; i < p->founders_n; i++)
		(void)fprintf(f, "  operator  %s  (administrator %s; %s)\n",
		    p->founders[i].dir != NULL ? p->founders[i].dir
					       : "a public key",
		    p->founders[i].name,
		    p->founders[i].dir != NULL
			? "hand it over, and keep no copy"
			: "send them root.pem, servers and trust-domain");
	if (p->admin_signatures > 1)
		(void)fprintf(f,
		    "  policy    %u of the %zu administrators sign each "
		    "change\n",
		    p->admin_signatures, 1 + p->founders_n);
}

json_t *init_admins_json(const struct datadir_init *p)
{
	json_t *list = json_pack(
	    "[{s:s, s:s}]", "name", p->operator_name, "dir", p->admin_dir);

	for (size_t i = 0; i < p->founders_n; i++)
		json_array_append_new(
		    list, json_pack("{s:s, s:s?}", "name", p->founders[i].name,
			      "dir", p->founders[i].dir));
	return list;
}

void init_admins_warn(FILE *f, const struct datadir_init *p)
{
	struct buf key = {0};

	signatures_warn_no_spare(f, p->admin_signatures, 1 + p->founders_n);
	if (p->admin_signatures > 1 &&
	    datadir_get(p->admin_dir, ROOT_KEY, &key, NULL) == E_OK &&
	    !pkcs11_is_uri(buf_span(&key)))
		(void)fprintf(f,
		    "Warning: the policy requires %u signatures, but the root "
		    "key is in the operator\ndirectory %s.\nWhoever can unlock "
		    "it can add administrators alone. Move root.key to where "
		    "no\nsingle administrator can use it, and name that place "
		    "with " KEY_DIR ".\n",
		    p->admin_signatures, p->admin_dir);
	buf_free(&key);
}
