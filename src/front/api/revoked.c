#include "front/api/revoked.h"

#include <string.h>

#include "audit/acts.h"
#include "ca/model/covers.h"
#include "ca/model/holders.h"
#include "front/api/unmerged.h"

#define ANCESTORS_MAX 4096 /* in the journal */

/* The row of the audit trail; NULL: out of memory. */
static json_t *act_row(const struct ca_view *v, const struct revoker *who)
{
	json_t *rows = json_array(), *row = NULL;

	if (acts_add(rows, v, &who->entry,
		who->refused ? ACTS_UNCOUNTED : who->revoked, NULL) == E_OK)
		row = json_incref(json_array_get(rows, who->command));
	json_decref(rows);
	if (row != NULL && who->refused)
		json_set(row, "what",
		    json_sprintf("refused by the log, but on a CRL already: %s",
			json_string_value(json_object_get(row, "what"))));
	return row;
}

/* Takes row, which may be NULL. */
static void set_author(json_t *revoked, json_t *row)
{
	json_set(revoked, "by",
	    row == NULL ? json_null()
			: json_incref(json_object_get(row, "by")));
	json_set(revoked, "what",
	    row == NULL ? json_null()
			: json_incref(json_object_get(row, "what")));
	json_decref(row);
}

json_t *revoked_json(const struct ca *ca, const struct ca_view *v,
    uint64_t index, const struct ca_issue *i,
    const struct issued_status *status)
{
	const struct ca_revoked *r = &status->revoked;
	json_t *o = json_object(), *row = NULL;
	struct revoker who;

	if (!status->journaled &&
	    revoker_find(ca, index, i, r, &who, NULL) == E_OK)
		row = who.by_holder ? json_pack("{s:[o], s:s}", "by",
					  json_span(i->requester), "what",
					  "revoked by its holder")
				    : act_row(v, &who);
	json_set(o, "time", json_time_s(r->revoked_s));
	json_set(o, "reason", json_string(ca_reason_name(r->reason)));
	json_set(
	    o, "index", row == NULL ? json_null() : json_u64(who.entry.index));
	set_author(o, row);
	if (status->journaled)
		json_set(o, "logged", json_false());
	return o;
}

/* ---- In the journal ---- */

struct lookup {
	const struct front *front;
	const struct ca *ca;
	const uint8_t *serial;
};

/* A renewal has no holders of its own, but its first ancestor is asked too. */
static bool covers_unlogged(const struct cover *c, const struct ca_issue *i)
{
	struct buf holders = {0};
	struct cover_cert cert;
	bool covered;

	holders_write(&holders, i);
	cert = cover_cert_of(i, buf_span(&holders), COVER_NEVER);
	covered = covers(c, &cert);
	buf_free(&holders);
	return covered;
}

static bool covers_lineage(const struct lookup *l, const struct ca_entry *en,
    const struct ca_revoke *r)
{
	const struct cover c = cover_of(r, cover_receipt_of(en, COVER_NEVER));
	uint8_t serial[CA_SERIAL_LEN];
	struct unmerged u = {0};
	struct ca_record record;
	bool covered = false;

	memcpy(serial, l->serial, sizeof(serial));
	for (int n = 0; n < ANCESTORS_MAX &&
			unmerged_find(&u, l->front, serial, NULL) == E_OK;
	     n++) {
		const struct ca_issue *i = &u.entry->u.issue;

		covered = covers_unlogged(&c, i);
		if (covered || !i->has_parent)
			break;
		memcpy(serial, i->parent, sizeof(serial));
	}
	unmerged_end(&u);
	return covered ||
	       (ca_record_by_serial(l->ca, serial, &record, NULL) == E_OK &&
		   revoker_names(l->ca, r, record.index, NULL) == E_OK);
}

/* The row of the envelope's first command that covers it; or NULL. */
static json_t *covering_row(
    const struct lookup *l, const struct ca_view *v, const struct unmerged *u)
{
	const struct ca_envelope *env = &u->entry->u.admin;
	struct revoker who = {.entry = {.time_ms = u->entry->offline_ms,
				  .raw = buf_span(&u->raw)},
	    .revoked = ACTS_UNCOUNTED};

	for (; who.command < env->commands_n; who.command++)
		if (env->commands[who.command].kind == CA_ADMIN_REVOKE &&
		    covers_lineage(
			l, u->entry, &env->commands[who.command].u.revoke))
			return act_row(v, &who);
	return NULL;
}

void revoked_name_unlogged(json_t *cert, const struct exchange *x,
    const struct ca *ca, const uint8_t serial[CA_SERIAL_LEN])
{
	const struct lookup l = {x->front, ca, serial};
	json_t *revoked = json_object_get(cert, "revoked"), *row = NULL;
	struct unmerged u = {0};
	enum code rc = E_OK;

	if (!json_is_false(json_object_get(revoked, "logged")))
		return;
	while (row == NULL &&
	       (rc = unmerged_next(&u, x->front, CA_ADMIN, NULL)) == E_OK)
		row = covering_row(&l, x->view, &u);
	unmerged_end(&u);
	if (rc == E_NOTFOUND)
		row = json_pack("{s:[s], s:s}", "by", "its issuer's node",
		    "what", "listed on a CRL that was signed without a quorum");
	set_author(revoked, row);
}
