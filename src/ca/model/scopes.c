#include "ca/model/scopes.h"

#include <stdio.h>

#include "ca/model/names.h"

static struct span in_cluster(
    char text[SCOPE_LEN + 1], struct span cluster, struct span ns)
{
	snprintf(
	    text, SCOPE_LEN + 1, "%.*s/%.*s", SPAN_ARG(cluster), SPAN_ARG(ns));
	return span_str(text);
}

/* Of spiffe://TD/ns/NS/sa/SA or system:serviceaccount:NS:SA; else empty. */
static struct span namespace_of(struct span name)
{
	struct span rest = name;
	struct span scheme = name_next_part(&rest, ':');

	if (span_eq_str(scheme, "system") &&
	    span_eq_str(name_next_part(&rest, ':'), "serviceaccount"))
		return name_next_part(&rest, ':');
	return span_eq_str(scheme, "spiffe") ? spiffe_namespace_of(name)
					     : SPAN_EMPTY;
}

static void add_namespace(struct scopes *s, char text[SCOPE_LEN + 1],
    struct span cluster, struct span ns, const char *who)
{
	if (ns.len == 0)
		return;
	s->names[s->n++] = (struct blockable){CA_REVOKE_NAMESPACE, ns, who};
	if (cluster.len != 0)
		s->names[s->n++] = (struct blockable){
		    CA_REVOKE_NAMESPACE, in_cluster(text, cluster, ns), who};
}

void scopes_of(struct scopes *out, const struct ca_issue *i)
{
	struct span ns = namespace_of(i->uri);
	struct span asker = namespace_of(i->requester);

	out->n = 0;
	if (i->profile == CA_PROFILE_NODE)
		return;
	if (i->cluster.len != 0)
		out->names[out->n++] = (struct blockable){
		    CA_REVOKE_CLUSTER, i->cluster, "the cluster"};
	add_namespace(out, out->text[0], i->cluster, ns, "the namespace");
	if (!span_eq(asker, ns))
		add_namespace(out, out->text[1], i->cluster, asker,
		    "the requester's namespace");
}

bool scope_is_name(enum ca_revoke_by by, struct span what)
{
	struct span rest = what;
	struct span first = name_next_part(&rest, '/');

	return name_is_label(first) &&
	       (first.len == what.len ||
		   (by == CA_REVOKE_NAMESPACE && name_is_label(rest)));
}

void scope_of_selection(
    struct ca_revoke *out, const struct ca_select *s, char text[SCOPE_LEN + 1])
{
	out->by = s->ns.len != 0 ? CA_REVOKE_NAMESPACE : CA_REVOKE_CLUSTER;
	if (s->ns.len != 0 && s->cluster.len != 0)
		out->what = in_cluster(text, s->cluster, s->ns);
	else
		out->what = s->ns.len != 0 ? s->ns : s->cluster;
}
