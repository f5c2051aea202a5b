#include "cli/kube/join_request.h"

#include <sodium.h>

#include "pki/issuer_keys.h"

enum code join_request_read(struct join_request *r, struct span body,
    const uint8_t mac[SHA256_LEN], const uint8_t secret[JOIN_SECRET_LEN],
    struct err *e)
{
	uint8_t want[SHA256_LEN];
	enum code rc;

	*r = (struct join_request){0};
	join_mac(want, secret, body);
	if (sodium_memcmp(want, mac, sizeof(want)) != 0)
		return err_set(e, E_DENIED,
		    "the join request does not match its join token, so it may "
		    "have been altered in transit; do not approve it, and "
		    "investigate");
	rc = join_request_parse(r, body, e);
	if (rc != E_OK)
		err_wrap(e, rc, "the join request");
	else
		rc = issuer_keys_check(&r->issuers, r->node.mesh_key, e);
	if (rc != E_OK)
		join_request_free(r);
	return rc;
}
