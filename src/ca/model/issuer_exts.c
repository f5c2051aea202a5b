#include "ca/model/issuer_exts.h"

#include <string.h>

#include "base/text.h"
#include "base/url.h"
#include "ca/model/oid.h"

bool ca_is_base_url(struct span text)
{
	struct url u;

	return url_parse(text, &u, NULL) == E_OK && !u.tls &&
	       text.p[text.len - 1] != '/' &&
	       memchr(text.p, '?', text.len) == NULL;
}

bool ca_issuer_exts_any(const struct ca_issuer_exts *x)
{
	return x->crl_url.len > 0 || x->aia_url.len > 0 || x->policies_n > 0;
}

/* For a message: a value that is no plain word is not repeated. */
static struct span shown(struct span s)
{
	return s.len == 0 || text_is_word(s)
		   ? span_of(s.p, s.len < 60 ? s.len : 60)
		   : span_str("...");
}

/* RFC 5280 §4.2.1.4: no policy appears twice. */
static enum code policies_check(const struct ca_issuer_exts *x, struct err *e)
{
	if (x->policies_n > CA_POLICY_OIDS_MAX)
		return err_set(e, E_INVAL,
		    "--issuer-policies has %zu OIDs; the limit is %d",
		    x->policies_n, CA_POLICY_OIDS_MAX);
	for (size_t i = 0; i < x->policies_n; i++) {
		struct span oid = x->policies[i];

		if (!ca_is_oid(oid))
			return err_set(e, E_INVAL,
			    "--issuer-policies: \"%.*s\" is not an OID; write "
			    "numbers and dots, such as 1.3.6.1.4.1.32473.1",
			    SPAN_ARG(shown(oid)));
		for (size_t k = 0; k < i; k++)
			if (span_eq(x->policies[k], oid))
				return err_set(e, E_INVAL,
				    "--issuer-policies has %.*s twice",
				    SPAN_ARG(shown(oid)));
	}
	return E_OK;
}

static enum code url_check(const char *name, struct span url, struct err *e)
{
	if (url.len == 0 ||
	    (url.len <= CA_STATUS_URL_MAX && ca_is_base_url(url)))
		return E_OK;
	return err_set(e, E_INVAL,
	    "%s \"%.*s\" must be http://HOST[:PORT][/PATH] with no trailing "
	    "/, and lead to the nodes' HTTP port (default 8080)",
	    name, SPAN_ARG(shown(url)));
}

enum code ca_issuer_exts_check(const struct ca_issuer_exts *x, struct err *e)
{
	enum code rc = url_check("--issuer-crl-url", x->crl_url, e);

	if (rc == E_OK)
		rc = url_check("--issuer-aia-url", x->aia_url, e);
	return rc == E_OK ? policies_check(x, e) : rc;
}
