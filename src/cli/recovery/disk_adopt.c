#include "cli/recovery/disk_adopt.h"

#include <unistd.h>

#include "audit/acts.h"
#include "base/fs.h"
#include "cli/term/output.h"
#include "datadir/datadir.h"
#include "datadir/recovery/file_copy.h"
#include "datadir/recovery/recover.h"

#define INCOMING "node.incoming"

/* ---- What would be lost ---- */

struct losing {
	struct recover *r;
	const struct recover_found *found;
	uint64_t again; /* certificates of this node's own issuer */
	json_t *others; /* issuer -> how many */
	json_t *commands;
};

static enum code lose(void *arg, const struct ca_trust_entry *t,
    const struct ca_entry *entry, struct err *e)
{
	struct losing *l = arg;
	const struct ca_view *v = recover_view(l->r);
	const struct ca_issuer *is;
	char name[CA_NAME_MAX + 1];

	if (entry->kind != CA_ISSUE)
		return acts_add(l->commands, v, t, ACTS_UNCOUNTED, e);
	is = ca_view_issuer(v, entry->u.issue.issuer);
	if (is == NULL)
		return E_OK;
	if ((ca_is_shared(is) ? entry->proposer : is->node) == l->found->node) {
		l->again++;
		return E_OK;
	}
	(void)snprintf(name, sizeof(name), "%.*s", (int)is->name.len,
	    (const char *)is->name.p);
	json_object_set_new(
	    l->others, name, json_u64(output_number(l->others, name) + 1));
	return E_OK;
}

static json_t *numbers(const uint64_t *v, size_t n)
{
	json_t *list = json_array();

	for (size_t i = 0; i < n; i++)
		json_array_append_new(list, json_u64(v[i]));
	return list;
}

static enum code look(struct recover *r, const struct recover_found *found,
    json_t **out, struct err *e)
{
	struct losing l = {.r = r,
	    .found = found,
	    .others = json_object(),
	    .commands = json_array()};
	enum code rc = recover_lost(r, lose, &l, e);

	*out = json_object();
	json_set(*out, "node", json_u64(found->node));
	json_set(*out, "from", json_u64(found->other));
	json_set(*out, "differ_at", json_u64(found->differ));
	json_set(*out, "signed_both",
	    numbers(found->signed_both, found->signed_both_n));
	json_set(*out, "certificates_again", json_u64(l.again));
	json_set(*out, "certificates_lost", l.others);
	json_set(*out, "commands_lost", l.commands);
	json_set(*out, "done", json_false());
	return rc;
}

/* ---- The operations ---- */

static enum code adopt(
    const char *dir, const char *from, struct disk_call *c, struct err *e)
{
	bool yes = json_is_true(json_object_get(c->args, "yes"));
	char kept[PATH_MAX];
	struct recover_found found;
	struct recover *r;
	enum code rc = recover_open(&r, dir, from, &found, e);

	if (rc != E_OK)
		return rc;
	rc = look(r, &found, &c->reply, e);
	json_set(c->reply, "applied", json_u64(found.applied));
	json_set(c->reply, "other_applied", json_u64(found.other_applied));
	if (rc == E_OK && found.differ != 0)
		rc = recover_take(r, yes ? kept : NULL, e);
	if (rc == E_OK && found.differ != 0 && yes) {
		json_set(c->reply, "done", json_true());
		json_set(c->reply, "kept", json_span(span_str(kept)));
	}
	recover_close(r);
	return rc;
}

enum code disk_adopt(const char *dir, struct disk_call *c, struct err *e)
{
	return adopt(dir, output_string(c->args, "from"), c, e);
}

enum code disk_adopt_copy(const char *dir, struct disk_call *c, struct err *e)
{
	char incoming[PATH_MAX];
	enum code rc = fs_join(incoming, sizeof(incoming), dir, INCOMING, e);

	if (rc != E_OK)
		return rc;
	if (fs_is_absent(dir))
		return err_set(
		    e, E_NOTFOUND, "%s does not contain a node's log", dir);
	datadir_remove(incoming);
	rc = file_copy_read(c->in, incoming, FILE_COPY_LOG, e);
	if (rc == E_OK)
		rc = adopt(dir, incoming, c, e);
	datadir_remove(incoming);
	return rc;
}
