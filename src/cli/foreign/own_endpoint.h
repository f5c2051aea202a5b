/* own_endpoint.h -- This trust domain's own SPIFFE bundle endpoints. */
#ifndef QUORATE_CLI_FOREIGN_OWN_ENDPOINT_H
#define QUORATE_CLI_FOREIGN_OWN_ENDPOINT_H

#include "cli/session/session.h"

/* quorate federate endpoint */
enum code own_endpoint_run(struct cli_args *a, struct err *e) MUST_CHECK;
/* Does any node that answers have one?  Views of the session stay valid. */
bool own_endpoint_is_served(struct session *s, const struct ca_view *v);

#endif
