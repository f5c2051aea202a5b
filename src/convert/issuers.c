/* issuers.c -- The old issuers.  Their keys stay behind, so their last CRLs
 * must list every revoked certificate that has not expired; else the root has
 * to revoke the issuer. */
#include <stdlib.h>
#include <string.h>

#include "base/list.h"
#include "base/text.h"
#include "convert/conversion.h"
#include "json/json.h"
#include "pki/foreign/inventory.h"

static enum code read_crl(
    struct conversion *c, struct old_issuer *o, struct err *e)
{
	uint8_t key[CA_KEY_ID_LEN + 8], sum[SHA256_LEN];
	struct span row, tbs;
	enum code rc = old_dir_get(
	    &c->old, OLD_CRL, span_of(o->is.key_id, CA_KEY_ID_LEN), &row, e);

	if (rc != E_OK || row.len == 0)
		return rc;
	if (!old_crl_read(row, &o->of))
		return old_dir_damaged(&c->old, e, "a CRL's row is malformed");
	if (o->of.number == 0)
		return E_OK;
	memcpy(key, o->is.key_id, CA_KEY_ID_LEN);
	put_u64be(key + CA_KEY_ID_LEN, o->of.number);
	rc = old_dir_get(
	    &c->old, OLD_CRL_BYTES, span_of(key, sizeof(key)), &tbs, e);
	if (rc != E_OK)
		return rc;
	sha256_of(sum, tbs);
	if (memcmp(sum, o->of.sha256, SHA256_LEN) != 0)
		return old_dir_damaged(&c->old, e,
		    "the CRL of issuer %.*s does not match its hash",
		    SPAN_ARG(o->is.name));
	return pki_crl_der(&o->crl, tbs, o->of.signature, e);
}

static enum code take_issuer(
    void *arg, struct span key, struct span row, struct err *e)
{
	struct conversion *c = arg;
	struct old_issuer *o =
	    list_grow(c->issuers, c->issuers_n, &c->issuers_cap, sizeof(*o));
	struct inventory_item it;
	struct span item;
	enum code rc;

	(void)key;
	if (o == NULL)
		return err_nomem(e);
	c->issuers = o;
	o = &c->issuers[c->issuers_n++];
	*o = (struct old_issuer){0};
	if (!old_issuer_read(row, &o->is))
		return old_dir_damaged(
		    &c->old, e, "an issuer's row is malformed");
	rc = pki_inventory_cert(&o->item, o->is.cert, SPAN_EMPTY, e);
	item = buf_span(&o->item);
	if (rc == E_OK && inventory_take(&item, &it))
		o->name = it.subject;
	return rc == E_OK ? read_crl(c, o, e) : rc;
}

/* ---- The root's CRL ---- */

static enum code mark_asked(struct conversion *c, struct err *e)
{
	const char *name;

	for (size_t n = 0; (name = cli_nth(c->a, "--revoke-issuer", n)) != NULL;
	     n++) {
		bool found = false;

		for (size_t i = 0; i < c->issuers_n; i++) {
			struct old_issuer *o = &c->issuers[i];
			char id[2 * CA_KEY_ID_LEN + 1];

			hex_encode(id, o->is.key_id, CA_KEY_ID_LEN);
			if (span_eq_str(o->is.name, name) ||
			    strcmp(id, name) == 0)
				o->revoke = found = true;
		}
		if (!found)
			return err_set(e, E_INVAL,
			    "--revoke-issuer %s: no old issuer has that "
			    "name "
			    "or key id",
			    name);
	}
	return E_OK;
}

/* Sets o->entry.  rows has room for one more. */
static enum code list_on_root_crl(struct conversion *c, struct old_issuer *o,
    struct ca_revoked *rows, size_t *n, struct err *e)
{
	enum code rc = pki_cert_serial(o->is.cert, o->entry.serial, e);

	for (size_t i = 0; rc == E_OK && i < *n; i++)
		if (memcmp(rows[i].serial, o->entry.serial, CA_SERIAL_LEN) ==
		    0) {
			o->entry = rows[i];
			o->revoked = true;
		}
	if (rc != E_OK || o->revoked ||
	    (!o->revoke && o->is.state != CA_ISSUER_REVOKED))
		return rc;
	o->entry.revoked_s = c->now_ms / 1000;
	o->entry.reason = CA_REASON_CESSATION;
	o->revoked = true;
	rows[(*n)++] = o->entry;
	return E_OK;
}

static int by_serial(const void *a, const void *b)
{
	return memcmp(((const struct ca_revoked *)a)->serial,
	    ((const struct ca_revoked *)b)->serial, CA_SERIAL_LEN);
}

static enum code make_root_crl(struct conversion *c, struct err *e)
{
	struct ca_revoked *rows = NULL, *more;
	struct pki_crl_facts was;
	size_t n = 0;
	enum code rc = pki_crl_read(
	    c->old.root_crl, c->old.root_cert, SPAN_EMPTY, &was, e);

	if (rc != E_OK ||
	    (rc = pki_crl_rows(c->old.root_crl, &rows, &n, e)) != E_OK)
		return err_wrap(e, rc, "the old root's CRL");
	more = reallocarray(rows, n + c->issuers_n + 1, sizeof(*rows));
	if (more == NULL) {
		free(rows);
		return err_nomem(e);
	}
	for (size_t i = 0; rc == E_OK && i < c->issuers_n; i++)
		rc = list_on_root_crl(c, &c->issuers[i], more, &n, e);
	qsort(more, n, sizeof(*more), by_serial);
	if (rc == E_OK && n > was.entries)
		rc = root_crl_make(&c->root_crl, c->root_key, c->old.root_cert,
		    was.number + 1, more, n, c->now_ms / 1000, e);
	else if (rc == E_OK && !buf_add_span(&c->root_crl, c->old.root_crl))
		rc = err_nomem(e);
	free(more);
	return rc;
}

/* ---- Is every revocation published? ---- */

struct unlisted {
	const struct conversion *c;
	struct ca_revoked *listed; /* sorted */
	size_t listed_n;
	uint64_t n;
};

static enum code count_unlisted(
    void *arg, struct span key, struct span row, struct err *e)
{
	struct unlisted *u = arg;
	struct ca_revoked r;
	uint64_t not_after_s;

	if (key.len != CA_KEY_ID_LEN + CA_SERIAL_LEN ||
	    !old_revoked_read(row, &r, &not_after_s))
		return old_dir_damaged(
		    &u->c->old, e, "a revocation's row is malformed");
	memcpy(r.serial, key.p + CA_KEY_ID_LEN, CA_SERIAL_LEN);
	u->n += not_after_s >= u->c->now_ms / 1000 &&
		(u->listed_n == 0 || bsearch(&r, u->listed, u->listed_n,
					 sizeof(r), by_serial) == NULL);
	return E_OK;
}

static bool needs_crl(const struct conversion *c, const struct old_issuer *o)
{
	return o->crl.len > 0 && o->of.next_s >= c->now_ms / 1000;
}

static enum code check_listed(
    const struct conversion *c, const struct old_issuer *o, struct err *e)
{
	struct unlisted u = {.c = c};
	char id[2 * CA_KEY_ID_LEN + 1];
	enum code rc = o->crl.len > 0 ? pki_crl_rows(buf_span(&o->crl),
					    &u.listed, &u.listed_n, e)
				      : E_OK;

	if (u.listed_n > 0)
		qsort(u.listed, u.listed_n, sizeof(*u.listed), by_serial);
	if (rc == E_OK)
		rc = old_dir_each(&c->old, OLD_REVOKED,
		    span_of(o->is.key_id, CA_KEY_ID_LEN), count_unlisted, &u,
		    e);
	free(u.listed);
	hex_encode(id, o->is.key_id, CA_KEY_ID_LEN);
	if (rc == E_OK && u.n > 0)
		return err_set(e, E_CONFLICT,
		    "the last CRL of issuer %.*s lacks revoked certificates "
		    "(%llu), so peers would accept them. Run its old node "
		    "until it has signed a new CRL, or cut off all of that "
		    "issuer's certificates with --revoke-issuer %s",
		    SPAN_ARG(o->is.name), (unsigned long long)u.n, id);
	if (rc == E_OK && needs_crl(c, o) && o->crl.len > CA_FORMER_CRL_MAX)
		return err_set(e, E_CONFLICT,
		    "the last CRL of issuer %.*s has %zu bytes, and the limit "
		    "is %u. Run the old nodes until its entries have expired, "
		    "or use --revoke-issuer %s",
		    SPAN_ARG(o->is.name), o->crl.len, CA_FORMER_CRL_MAX, id);
	return rc;
}

static enum code refuse_revoking(
    void *arg, struct span key, struct span row, struct err *e)
{
	(void)arg;
	(void)key;
	(void)row;
	return err_set(e, E_CONFLICT,
	    "a large revocation is still in progress. Run the old nodes until "
	    "it has finished, or use --revoke-issuer for every issuer");
}

enum code issuers_read(struct conversion *c, struct err *e)
{
	bool all_revoked = true;
	enum code rc;

	if ((rc = old_dir_each(
		 &c->old, OLD_ISSUER, SPAN_EMPTY, take_issuer, c, e)) != E_OK ||
	    (rc = mark_asked(c, e)) != E_OK)
		return rc;
	rc = make_root_crl(c, e);
	for (size_t i = 0; rc == E_OK && i < c->issuers_n; i++)
		if (!c->issuers[i].revoked) {
			all_revoked = false;
			rc = check_listed(c, &c->issuers[i], e);
		}
	return rc == E_OK && !all_revoked
		   ? old_dir_each(&c->old, OLD_REVOKING, SPAN_EMPTY,
			 refuse_revoking, c, e)
		   : rc;
}

/* ---- The new log ---- */

static void advise(struct conversion *c, const struct old_issuer *o)
{
	char id[2 * CA_KEY_ID_LEN + 1], until[32];

	hex_encode(id, o->is.key_id, CA_KEY_ID_LEN);
	time_text_s(until, o->used_until_s);
	if (o->used_until_s < c->now_ms / 1000)
		buf_printf(&c->next,
		    "Issuer %.*s has no unexpired certificate. Run:\n",
		    SPAN_ARG(o->is.name));
	else
		buf_printf(&c->next,
		    "After %s, when the last certificate of issuer %.*s has "
		    "expired, run:\n",
		    until, SPAN_ARG(o->is.name));
	buf_printf(&c->next, "  quorate issuer revoke %s\n", id);
}

/* A revoked issuer's CRL stays too: some peers check only the leaf. */
static enum code carry(
    struct conversion *c, const struct old_issuer *o, struct err *e)
{
	struct ca_admin cmd = {.kind = CA_ADMIN_FORMER_ISSUER,
	    .u.former_issuer = {.cert = o->is.cert, .cluster = o->is.name}};
	enum code rc;

	if (needs_crl(c, o) && o->crl.len <= CA_FORMER_CRL_MAX)
		cmd.u.former_issuer.crl = buf_span(&o->crl);
	buf_printf(&c->kept,
	    "issuer %.*s, without its key, as %.*s" CA_FORMER_SUFFIX "%s%s\n",
	    SPAN_ARG(o->is.name), SPAN_ARG(o->is.name),
	    cmd.u.former_issuer.crl.len > 0 ? ", and its last CRL" : "",
	    o->revoked ? "; it is revoked" : "");
	rc = new_log_command(c, &cmd, e);
	cmd = (struct ca_admin){.kind = CA_ADMIN_REVOKE_ISSUER,
	    .u.revoke_issuer.root_crl = buf_span(&c->root_crl)};
	memcpy(cmd.u.revoke_issuer.issuer, o->is.key_id, CA_KEY_ID_LEN);
	if (rc == E_OK && o->revoked)
		rc = new_log_command(c, &cmd, e);
	else
		advise(c, o);
	return rc == E_OK ? new_log_flush(c, e) : rc;
}

enum code issuers_carry(struct conversion *c, struct err *e)
{
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < c->issuers_n; i++)
		if (c->issuers[i].is.not_after_s >= c->now_ms / 1000)
			rc = carry(c, &c->issuers[i], e);
	return rc;
}

void issuers_free(struct conversion *c)
{
	for (size_t i = 0; i < c->issuers_n; i++) {
		buf_free(&c->issuers[i].item);
		buf_free(&c->issuers[i].crl);
	}
	free(c->issuers);
	buf_free(&c->root_crl);
}
