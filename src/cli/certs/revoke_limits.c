#include "cli/certs/revoke_limits.h"

#include <string.h>

#include "cli/certs/certs.h"
#include "cli/term/output.h"
#include "cli/answers/cert_row.h"

enum code revoke_check_pod(struct session *s, struct span uid, struct err *e)
{
	json_t *certs;
	struct err why = {0};

	/* A failed read must not keep a revocation from being sent. */
	if (certs_of_pod(s, uid, &certs, &why) != E_OK) {
		err_set(&s->doubt, why.code,
		    "warning: it is not known whether other pods share this "
		    "pod's certificate: %s",
		    why.text);
		return E_OK;
	}
	for (size_t i = json_array_size(certs); i-- > 0;) {
		struct cert_row cert = cert_row_at(certs, i);

		if (cert.shared.yes && cert_row_is_valid(&cert))
			return err_set(e, E_CONFLICT,
			    "nothing is revoked: in ambient mode, all pods of "
			    "%s "
			    "on %s share one certificate. Revoke that workload "
			    "or the --machine, or add --force to revoke it for "
			    "all of those pods",
			    cert.uri,
			    cert.machine[0] != '\0' ? cert.machine
						    : "its machine");
	}
	return E_OK;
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
