/* recovery_cost.c -- Says whom the revocation of the removed nodes' issuers
 * cuts off.  The log lacks what those nodes issued after it ends. */
#include "base/clock.h"
#include "ca/apply/descent.h"
#include "cli/change/foresight.h"
#include "cli/change/recovery.h"
#include "cli/term/look.h"
#include "cli/term/output.h"

struct cost {
	uint64_t certificates;
	json_t *holders;
};

static bool ends(const struct ca_issuer *is, const struct ca_view *after)
{
	const struct ca_issuer *then = ca_view_issuer(after, is->key_id);

	return is->state != CA_ISSUER_REVOKED && then != NULL &&
	       then->state == CA_ISSUER_REVOKED;
}

static bool has_ended(
    const struct recovery *r, const struct ca_view *after, struct span key_ids)
{
	for (size_t i = 0; i < r->view->issuers_n; i++)
		if (ends(&r->view->issuers[i], after) &&
		    descent_has(key_ids, r->view->issuers[i].key_id))
			return true;
	return false;
}

static void add(struct cost *c, const struct certified_row *row)
{
	c->certificates += row->certificates;
	(void)json_object_update(c->holders, row->workloads);
}

static void count(const struct recovery *r, const struct ca_view *after,
    struct cost *all, struct cost *descendants)
{
	const struct ca_issuer *own;
	const char *name;
	json_t *value;

	json_object_foreach(r->certified, name, value)
	{
		struct certified_row row;

		if (!certified_row_read(&row, name, value) ||
		    !has_ended(r, after, span_of(row.key_ids, row.len)) ||
		    ((own = ca_view_issuer(r->view, row.key_ids)) != NULL &&
			own->state == CA_ISSUER_REVOKED))
			continue;
		add(all, &row);
		if (!has_ended(r, after, span_of(row.key_ids, CA_KEY_ID_LEN)))
			add(descendants, &row);
	}
}

static void print_holders(FILE *f, json_t *holders)
{
	CLEANUP(buf_free) struct buf names = {0};
	const char *id;
	json_t *value;

	json_object_foreach(holders, id, value)
	{
		json_auto_t *name = json_string(id);

		buf_add_str(&names, names.len > 0 ? ", " : "");
		look_add(&names, name, AS_NAME);
	}
	(void)fprintf(f, "%.*s.\n", SPAN_ARG(names));
}

/* False if none is revoked. */
static bool print_issuers(
    FILE *f, const struct recovery *r, const struct ca_view *after)
{
	size_t ended = 0, spared = 0;

	for (const struct ca_issuer *is = r->view->issuers;
	     is < r->view->issuers + r->view->issuers_n; is++) {
		ended += ends(is, after);
		spared += !ends(is, after) &&
			  recovery_may_revoke(r, is, clock_unix_ms());
	}
	if (ended == 0)
		return false;
	if (spared > 0)
		(void)fprintf(f, "Only %zu of the removed nodes' %zu", ended,
		    ended + spared);
	else
		(void)fputs("The removed nodes'", f);
	(void)fputs(" issuers are revoked: proxies will refuse all their "
		    "certificates, so restart the workloads that have one.\n",
	    f);
	return true;
}

void recovery_print_revoked(
    FILE *f, const struct recovery *r, const struct ca_view *after)
{
	struct cost all = {0}, descendants = {0};

	if (!print_issuers(f, r, after))
		return;
	all.holders = json_object();
	descendants.holders = json_object();
	count(r, after, &all, &descendants);
	if (json_object_size(all.holders) > 0) {
		(void)fprintf(f,
		    "At least %llu valid certificate%s would stop working, "
		    "among them those of ",
		    (unsigned long long)all.certificates,
		    all.certificates == 1 ? "" : "s");
		print_holders(f, all.holders);
	}
	if (json_object_size(descendants.holders) > 0) {
		(void)fputs("Their renewals by other issuers would be revoked "
			    "too. At least these holders must enroll again: ",
		    f);
		print_holders(f, descendants.holders);
	}
	json_decref(all.holders);
	json_decref(descendants.holders);
}

void recovery_foresee_revoked(FILE *f, const struct recovery *r,
    const struct ca_admin *commands, size_t n)
{
	struct foresight seen;
	struct err why = {0};

	if (foresight_from(&seen, r->trust, commands, n, &why) == E_OK)
		recovery_print_revoked(f, r, seen.is);
	else
		foresight_tell_unknown(f, &why);
	foresight_free(&seen);
}
