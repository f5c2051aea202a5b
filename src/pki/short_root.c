/* short_root.c -- Recognizes a root of path length 1, and lets it be rotated.
 */
#include "pki/short_root.h"

#include "pki/internal.h"
#include "pki/root.h"

bool pki_root_is_short(struct span root)
{
	struct ca_cert c;

	return ca_cert_read(root, &c, NULL) == E_OK && c.has_pathlen &&
	       c.pathlen < 2;
}

enum code pki_next_root_cross(struct buf *der, EVP_PKEY *key, struct span root,
    struct span next, struct err *e)
{
	struct pki_root_plan plan = {0};
	struct buf longer = {0}; /* the same name and key; never published */
	struct ca_cert c;
	enum code rc;

	if (!pki_root_is_short(root))
		return pki_cross_make(der, key, root, next, e);
	if ((rc = ca_cert_read(root, &c, e)) != E_OK ||
	    (rc = pki_root_plan_like(&plan, key, root, e)) != E_OK)
		return rc;
	plan.now_s = c.not_before_s + CA_BACKDATE_S;
	plan.not_after_s = c.not_after_s;
	rc = pki_root_make_as(&longer, key, &plan, e);
	if (rc == E_OK)
		rc = pki_cross_make(der, key, buf_span(&longer), next, e);
	buf_free(&longer);
	return rc;
}
