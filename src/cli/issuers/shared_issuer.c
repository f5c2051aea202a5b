#include "cli/issuers/shared_issuer.h"

#include <stdio.h>

#include "base/clock.h"
#include "ca/apply/shared.h"
#include "cli/change/change.h"
#include "cli/issuers/custody.h"
#include "cli/change/draft.h"
#include "cli/issuers/shared_cert.h"
#include "cli/term/output.h"
#include "pki/issuer_keys.h"

enum code shared_issuer_add(struct session *s, uint32_t kind, struct err *e)
{
	struct ca_admin *c = &s->change->commands[0];
	struct ca_issuer_keys keys = {0};
	const struct ca_view *v;
	struct custody custody;
	CLEANUP(buf_free) struct buf der = {0}, series = {0};
	size_t n = 1;
	bool force = false;
	enum code rc = session_seen(s, &v, e);

	if (rc == E_OK)
		rc = custody_new_key(s, v, kind, &keys, &custody, c + 1, &n, e);
	if (rc == E_OK)
		rc = shared_cert_make(
		    s, v, ca_issuer_spki(&keys, 0), &der, &series, &force, e);
	*c = (struct ca_admin){.kind = CA_ADMIN_ADD_ISSUER,
	    .force = force,
	    .u.add_issuer = {.cert = buf_span(&der),
		.node = CA_NODE_SHARED,
		.crl_series = buf_span(&series)}};
	if (rc == E_OK)
		rc = session_stage(s, c, n, "quorate issuer list", NULL, e);
	return rc;
}

void shared_issuer_follow(struct session *s)
{
	uint64_t now_s = clock_unix_ms() / 1000;
	const struct ca_issuer *is;
	const struct ca_view *v;
	struct err e = {0};

	if (s->root_key == NULL || session_trust(s, &v, &e) != E_OK ||
	    draft_room(s, v) == 0)
		return;
	is = ca_shared_newest(v, now_s);
	if (is == NULL ||
	    !ca_shared_runs_out(v, is, now_s, SHARED_ISSUER_EARLY_S))
		return;
	if (shared_issuer_add(s, ca_key_kind(is->spki), &e) == E_OK) {
		(void)fputs(
		    "The root key also signed the next shared issuer.\n",
		    s->err);
		return;
	}
	(void)err_wrap(&e, e.code,
	    "warning: run quorate issuer share; the next shared issuer was not "
	    "signed");
	output_error(s->err, e.text);
}
