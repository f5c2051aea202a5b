#include "config/mounts.h"

#include <string.h>

#include "base/shown.h"
#include "ca/model/names.h"

#define KINDS 4

struct kind {
	const char *key;
	const char *standard; /* of a login method; NULL for pki */
	struct config_list *names;
};

static void shorten(char *name, bool login)
{
	struct span rest = span_str(name);

	(void)span_skip(&rest, "/");
	if (login)
		(void)span_skip(&rest, "auth/");
	if (rest.len > 0 && rest.p[rest.len - 1] == '/')
		rest.len--;
	memmove(name, rest.p, rest.len);
	name[rest.len] = '\0';
}

static bool is_path(const char *name)
{
	size_t len = strspn(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
				  "abcdefghijklmnopqrstuvwxyz0123456789_.-/");

	for (struct span rest = span_str(name); rest.len > 0;) {
		struct span segment = name_next_part(&rest, '/');

		if (segment.len == 0 || segment.p[0] == '.')
			return false;
	}
	return len > 0 && name[len] == '\0' && name[len - 1] != '/';
}

/* Other routes have paths below these. */
static bool is_reserved(const char *name, bool login)
{
	static const char *const taken[] = {
	    "auth", "sys", "certs", "imported", "offline"};
	struct span rest = span_str(name), first = name_next_part(&rest, '/');

	if (login)
		return span_eq_str(first, "token");
	for (size_t i = 0; i < sizeof(taken) / sizeof(taken[0]); i++)
		if (span_eq_str(first, taken[i]))
			return true;
	return false;
}

static bool has_name(const struct kind *k, const char *name)
{
	for (size_t i = 0; i < k->names->n; i++)
		if (strcmp(k->names->v[i], name) == 0)
			return true;
	return strcmp(k->standard, name) == 0;
}

static enum code check_name(const struct kind all[KINDS], const struct kind *k,
    const char *name, struct err *e)
{
	bool login = k->standard != NULL;
	char shown[TEXT_SHOWN_MAX];

	text_shown(shown, span_str(name));
	if (!is_path(name))
		return err_set(e, E_INVAL,
		    "%s: \"%s\" is not a mount's name; use letters, digits, "
		    "_, . and -, with / between segments",
		    k->key, shown);
	if (is_reserved(name, login))
		return err_set(e, E_INVAL,
		    "%s: other requests use the paths below \"%s\"; choose "
		    "another name",
		    k->key, shown);
	for (const struct kind *o = all; login && o < all + KINDS; o++)
		if (o != k && o->standard != NULL && has_name(o, name))
			return err_set(e, E_INVAL,
			    "%s: \"%s\" is also a mount of the method %s; "
			    "choose another name",
			    k->key, shown, o->standard);
	return E_OK;
}

enum code config_mounts_check(struct config *c, struct err *e)
{
	const struct kind all[KINDS] = {
	    {"vault.pki_mounts", NULL, &c->vault_pki_mounts},
	    {"vault.kubernetes_mounts", "kubernetes",
		&c->vault_kubernetes_mounts},
	    {"vault.approle_mounts", "approle", &c->vault_approle_mounts},
	    {"vault.cert_mounts", "cert", &c->vault_cert_mounts},
	};
	enum code rc = E_OK;

	for (const struct kind *k = all; k < all + KINDS; k++)
		for (size_t i = 0; i < k->names->n; i++)
			shorten(k->names->v[i], k->standard != NULL);
	for (const struct kind *k = all; k < all + KINDS; k++)
		for (size_t i = 0; rc == E_OK && i < k->names->n; i++)
			rc = check_name(all, k, k->names->v[i], e);
	return rc;
}
