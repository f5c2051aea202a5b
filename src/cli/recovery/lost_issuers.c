#include "cli/recovery/lost_issuers.h"

#include <stdlib.h>
#include <string.h>

#include "cli/cleanup.h"
#include "cli/session/root_key.h"
#include "cli/term/output.h"

#define AFTERWARDS                                                             \
	"recover without " REVOKE_ISSUERS                                      \
	", and then run quorate issuer revoke NAME"

static bool is_due(const struct lost *l, const struct ca_issuer *is)
{
	return recovery_may_revoke(&l->recovery, is, lost_now_ms(l));
}

static size_t count_due(const struct lost *l)
{
	size_t n = 0;

	for (size_t i = 0; i < l->recovery.view->issuers_n; i++)
		n += is_due(l, &l->recovery.view->issuers[i]);
	return n;
}

/* Returns room for CA_BATCH_MAX commands, for free(); NULL without memory.
 * They still lack the root's CRL. */
static struct ca_admin *revocations(const struct lost *l, size_t *n)
{
	const struct ca_view *v = l->recovery.view;
	struct ca_admin *c = calloc(CA_BATCH_MAX, sizeof(*c));

	*n = 0;
	for (size_t i = 0; c != NULL && i < v->issuers_n && *n < CA_BATCH_MAX;
	     i++) {
		if (!is_due(l, &v->issuers[i]))
			continue;
		c[*n].kind = CA_ADMIN_REVOKE_ISSUER;
		c[*n].force = true; /* a witness node may be all that stays */
		memcpy(c[(*n)++].u.revoke_issuer.issuer, v->issuers[i].key_id,
		    CA_KEY_ID_LEN);
	}
	return c;
}

static void tell_revoked(const struct lost *l)
{
	size_t n;
	struct ca_admin *c = revocations(l, &n);

	recovery_foresee_revoked(output_later(l->a->out), &l->recovery, c, n);
	free(c);
}

void lost_issuers_tell(const struct lost *l)
{
	if (count_due(l) == 0 || cli_value(l->a, "--approval") != NULL)
		return;
	if (cli_flag(l->a, REVOKE_ISSUERS))
		tell_revoked(l);
	else
		(void)fputs(
		    "The removed nodes' issuers stay trusted, and nobody can "
		    "add to their CRLs. To revoke them with all their "
		    "certificates in this recovery, add " REVOKE_ISSUERS
		    ", which needs the root key.\n",
		    output_later(l->a->out));
}

static enum code check_possible(const struct lost *l, struct err *e)
{
	const struct ca_view *v = l->recovery.view;
	const struct ca_bundle *own = ca_view_bundle(v, v->trust_domain);

	if (own != NULL && own->certs_n > 0 && own->of == CA_BUNDLE_LAST)
		return err_set(e, E_CONFLICT,
		    "a root rotation is in progress, so the previous root must "
		    "revoke the issuers too: " AFTERWARDS);
	if (count_due(l) >= CA_BATCH_MAX)
		return err_set(e, E_CONFLICT,
		    "the removed nodes have %zu issuers, and a recovery "
		    "revokes at most %d: " AFTERWARDS,
		    count_due(l), CA_BATCH_MAX - 1);
	return E_OK;
}

static enum code sign_crl(const struct lost *l, const struct span *certs,
    size_t n, struct buf *crl, struct err *e)
{
	CLEANUP(EVP_PKEY_freep) EVP_PKEY *key = NULL;
	enum code rc = root_key_open_alone(l->a, l->s,
	    "the revocation of the removed nodes' issuers", &key, e);

	if (rc == E_OK)
		rc = root_key_check(l->s, l->recovery.view, key, e);
	if (rc == E_OK)
		rc = root_crl_after_loss(key, l->recovery.view, certs, n,
		    lost_now_ms(l) / 1000, crl, e);
	return rc;
}

static enum code order_revoking(
    struct lost *l, const struct ca_node *stays, struct err *e)
{
	const struct ca_view *v = l->recovery.view;
	struct span certs[CA_BATCH_MAX];
	CLEANUP(buf_free) struct buf crl = {0};
	size_t n;
	struct ca_admin *c = revocations(l, &n);
	enum code rc;

	if (c == NULL)
		return err_nomem(e);
	for (size_t i = 0; i < n; i++)
		certs[i] = ca_view_issuer(v, c[i].u.revoke_issuer.issuer)->cert;
	rc = sign_crl(l, certs, n, &crl, e);
	for (size_t i = 0; i < n; i++)
		c[i].u.revoke_issuer.root_crl = buf_span(&crl);
	if (rc == E_OK)
		rc = lost_order(l, stays, c, n, e);
	free(c);
	return rc;
}

enum code lost_issuers_order(
    struct lost *l, const struct ca_node *stays, struct err *e)
{
	bool wanted = cli_flag(l->a, REVOKE_ISSUERS) && count_due(l) > 0;
	enum code rc;

	if (wanted && cli_value(l->a, "--approval") == NULL) {
		rc = check_possible(l, e);
		return rc == E_OK ? order_revoking(l, stays, e) : rc;
	}
	rc = lost_order(l, stays, NULL, 0, e);
	if (rc == E_OK && wanted && l->issuers_revoked == 0)
		return err_set(e, E_CONFLICT,
		    "the approval request revokes no issuer: write a new one "
		    "by leaving out --approval, or " AFTERWARDS);
	return rc;
}
