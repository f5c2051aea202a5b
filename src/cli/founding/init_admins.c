/* init_admins.c -- Reads and checks the options of init_admins.h. */
#include "cli/founding/init_admins.h"

#include <limits.h>
#include <string.h>

#include "ca/apply/upgrade.h"
#include "cli/keys/key_uri.h"
#include "cli/policy/signatures.h"
#include "cli/session/root_key.h"
#include "cli/term/input.h"

#define SIGNATURES "--admin-signatures"
#define WITH_DIR "--administrator"
#define WITH_KEY "--administrator-pubkey"
#define KEY_DIR "--root-key-dir"

void init_admins_free(struct init_admins *m)
{
	for (size_t i = 0; i < CA_FOUNDERS_MAX; i++)
		buf_free(&m->spki[i]);
}

/* ---- Paths ---- */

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
	enum code rc = kept_path(admin, p->admin_dir, e);

	if (rc == E_OK && p->data_dir != NULL) {
		rc = kept_path(data, p->data_dir, e);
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
				    "%s and %s overlap; the root key, "
				    "the node and each administrator need a "
				    "separate directory",
				    dirs[i], dirs[k]);
	return rc;
}

/* ---- What the options mean ---- */

static enum code take_signatures(
    const struct init_admins *m, struct datadir_init *p, struct err *e)
{
	const char *v = kept_options_nth(m->options, SIGNATURES, 0);
	uint64_t n = 1;

	if (v != NULL && (cli_number(v, &n, NULL) != E_OK || n < 1 ||
			     n > 1 + CA_FOUNDERS_MAX))
		return cli_usage(e,
		    SIGNATURES " \"%s\": expected a number from 1 to %d", v,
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

	for (size_t i = 0; rc == E_OK && (v = kept_options_nth(
					      m->options, option, i)) != NULL;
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
	enum code rc = take_signatures(m, p, e);

	p->founders = m->founders;
	p->root_key_dir = kept_options_nth(m->options, KEY_DIR, 0);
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
	return rc == E_OK ? check_apart(p, e) : rc;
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
	CLEANUP(buf_free) struct buf key = {0};

	signatures_warn_no_spare(f, p->admin_signatures, 1 + p->founders_n);
	if (p->admin_signatures > 1 &&
	    datadir_get(p->admin_dir, ROOT_KEY, &key, NULL) == E_OK &&
	    !key_uri_is(buf_span(&key)))
		(void)fprintf(f,
		    "Warning: the policy requires %u signatures, but the root "
		    "key is in the operator\ndirectory %s.\nWhoever can unlock "
		    "it can add administrators alone. Move root.key to where "
		    "no\nsingle administrator can use it, and name that place "
		    "with " KEY_DIR ".\n",
		    p->admin_signatures, p->admin_dir);
}
