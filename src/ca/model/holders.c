#include "ca/model/holders.h"

#include "ca/model/names.h"

void holders_write(struct buf *out, const struct ca_issue *i)
{
	buf_add_span(out, i->pod_uid);
	if (i->pod_uid.len == 0 || i->agent_uid.len + i->machine.len == 0)
		return;
	buf_add_u8(out, 0);
	buf_add_span(out, i->agent_uid);
	buf_add_u8(out, 0);
	if (i->machine.len != 0)
		buf_printf(out, "%.*s/%.*s", SPAN_ARG(i->cluster),
		    SPAN_ARG(i->machine));
}

struct holders holders_read(struct span stored)
{
	struct holders h = {.pod = stored};

	/* An EST device's name begins with a NUL, and is binary. */
	if (stored.len == 0 || stored.p[0] == 0)
		return h;
	h.pod = name_next_part(&stored, '\0');
	h.agent = name_next_part(&stored, '\0');
	h.machine = stored;
	return h;
}

void holders_blockables(
    struct blockable out[BLOCKABLES], struct span identity, struct span stored)
{
	const struct holders h = holders_read(stored);

	out[0] =
	    (struct blockable){CA_REVOKE_IDENTITY, identity, "the identity"};
	out[1] = (struct blockable){CA_REVOKE_POD, h.pod, "the pod"};
	out[2] = (struct blockable){
	    CA_REVOKE_POD, h.agent, "the requesting agent's pod"};
	out[3] =
	    (struct blockable){CA_REVOKE_MACHINE, h.machine, "the machine"};
}

bool holders_is_machine(struct span text)
{
	struct span cluster = name_next_part(&text, '/');

	return name_is_label(cluster) && name_is_object(text);
}

/* system:serviceaccount:NAMESPACE:NAME */
static bool account_of(struct span requester, struct spiffe_id *out)
{
	if (!span_eq_str(name_next_part(&requester, ':'), "system") ||
	    !span_eq_str(name_next_part(&requester, ':'), "serviceaccount"))
		return false;
	out->ns = name_next_part(&requester, ':');
	out->sa = requester;
	return true;
}

bool holders_is_account(struct span requester, struct span uri)
{
	struct spiffe_id by;
	struct span ns;

	if (!account_of(requester, &by))
		return false;
	/* spiffe://TD/ns/NS/sa/SA */
	for (int part = 0; part < 4; part++)
		(void)name_next_part(&uri, '/');
	ns = name_next_part(&uri, '/');
	(void)name_next_part(&uri, '/');
	return span_eq(ns, by.ns) && span_eq(uri, by.sa);
}

bool holders_share(const struct ca_issue *i)
{
	struct spiffe_id by;

	return i->via == CA_VIA_POD && account_of(i->requester, &by) &&
	       !holders_is_account(i->requester, i->uri);
}

void holders_requester(
    struct buf *out, struct span trust_domain, const struct ca_issue *i)
{
	struct spiffe_id by;

	if (account_of(i->requester, &by))
		buf_printf(out, "spiffe://%.*s/ns/%.*s/sa/%.*s",
		    SPAN_ARG(trust_domain), SPAN_ARG(by.ns), SPAN_ARG(by.sa));
}

void holders_fit(struct ca_issue *i, uint32_t level)
{
	if (level < CA_LEVEL_1_1)
		i->machine = i->agent_name = i->agent_uid = SPAN_EMPTY;
}
