#include "cli/certs/revoke_limits.h"

#include <string.h>

#include "cli/certs/certs.h"
#include "cli/term/output.h"

enum code revoke_check_pod(struct session *s, struct span uid, struct err *e)
{
	const char *machine;
	const json_t *cert, *shared = NULL;
	json_t *certs;
	size_t i;
	struct err why = {0};

	/* A failed read must not keep a revocation from being sent. */
	if (certs_of_pod(s, uid, &certs, &why) != E_OK) {
		err_set(&s->doubt, why.code,
		    "warning: it is not known whether other pods share this "
		    "pod's certificate: %s",
		    why.text);
		return E_OK;
	}
	json_array_foreach(certs, i, cert)
	{
		if (json_is_true(json_object_get(cert, "shared")) &&
		    certs_is_valid(cert))
			shared = cert;
	}
	if (shared == NULL)
		return E_OK;
	machine = output_string(shared, "machine");
	return err_set(e, E_CONFLICT,
	    "nothing is revoked: in ambient mode, all pods of %s on %s "
	    "share one certificate. Revoke that workload or the --machine, or "
	    "add --force to revoke it for all of those pods",
	    output_string(shared, "uri"),
	    machine[0] != '\0' ? machine : "its machine");
}

void revoke_warn_of_vms(struct session *s, const struct ca_select *many)
{
	const struct ca_view *v;

	if (many->issuers_n > 0 && session_seen(s, &v, NULL) == E_OK &&
	    v->policy.vm_renew_max_s > v->policy.renew_max_s)
		fputs(
		    "quorate: warning: --issuer follows renewals for one day, "
		    "and VMs may renew for longer. If the issuer was "
		    "compromised, also revoke each VM namespace with "
		    "--namespace.\n",
		    s->err);
}
