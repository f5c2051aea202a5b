/* address_notes.c -- Lists what a change of address leaves to the operator. */
#include <stdio.h>
#include <string.h>

#include "ca/model/names.h"
#include "cli/change/address.h"
#include "cli/session/servers_file.h"

/* Of http://HOST[:PORT][/PATH]; empty for an empty URL. */
static struct span host_of(struct span url)
{
	uint32_t port;

	(void)name_next_part(&url, '/');
	(void)name_next_part(&url, '/');
	return servers_host(name_next_part(&url, '/'), &port);
}

static bool holds(struct span url, const struct ca_address *gone)
{
	return url.len > 0 && address_among(host_of(url), gone->api_addresses,
				  gone->api_addresses_n);
}

static void note(json_t *notes, struct buf *text)
{
	if (!text->failed)
		json_array_append_new(
		    notes, json_stringn((const char *)text->p, text->len));
	buf_free(text);
}

static void note_urls(
    json_t *notes, const struct ca_view *v, const struct ca_address *gone)
{
	const struct ca_issuer_exts *x = &v->policy.issuer_exts;
	struct buf text = {0};

	for (size_t i = 0; i < v->profiles_n; i++) {
		const struct ca_profile *p = &v->profiles[i];

		if (!holds(p->status.ocsp, gone) && !holds(p->status.crl, gone))
			continue;
		buf_printf(&text,
		    "Profile %.*s has an OCSP or CRL URL with it: change the "
		    "profile, and renew its certificates.",
		    SPAN_ARG(p->name));
		note(notes, &text);
	}
	if (holds(x->crl_url, gone) || holds(x->aia_url, gone))
		json_array_append_new(notes,
		    json_string("The policy has an issuer CRL or AIA URL with "
				"it: change the policy, and run quorate issuer "
				"rotate."));
}

json_t *address_notes(const struct ca_view *v, const struct ca_address *to)
{
	const struct ca_node *n = ca_view_node(v, to->node);
	struct ca_address gone = {0};
	json_t *notes = json_array();
	struct buf text = {0};

	for (size_t i = 0; n != NULL && i < n->api_addresses_n; i++)
		if (!address_among(n->api_addresses[i], to->api_addresses,
			to->api_addresses_n))
			gone.api_addresses[gone.api_addresses_n++] =
			    n->api_addresses[i];
	if (gone.api_addresses_n == 0)
		return notes;
	buf_add_str(&text, "Look for");
	for (size_t i = 0; i < gone.api_addresses_n; i++)
		buf_printf(&text, " %.*s", SPAN_ARG(gone.api_addresses[i]));
	buf_add_str(&text, " in Istio's caAddress (quorate doctor checks it), "
			   "DNS records, load balancers, firewall rules and "
			   "monitoring.");
	note(notes, &text);
	note_urls(notes, v, &gone);
	json_array_append_new(notes,
	    json_string("If node.yaml or the chart's value `address` has it, "
			"edit that too; the node raises an alarm until then."));
	json_array_append_new(
	    notes, json_string("Unused join tokens may have it: create new "
			       "ones."));
	return notes;
}
