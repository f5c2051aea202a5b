#include "cli/certs/revoke_block.h"

#include <string.h>

#include "base/clock.h"
#include "cli/change/change.h"
#include "ca/model/names.h"

static bool asks_block(const struct cli_args *a)
{
	return cli_flag(a, "--block") || cli_flag(a, "--block-only");
}

static bool names_scope(const struct cli_args *a)
{
	return a->operands_n == 0 && !cli_flag(a, "--pod") &&
	       !cli_flag(a, "--machine") &&
	       (cli_flag(a, "--namespace") || cli_flag(a, "--cluster"));
}

bool revoke_block_given(const struct cli_args *a)
{
	return names_scope(a) && (asks_block(a) || cli_flag(a, "--lift"));
}

enum code revoke_block_usage(const struct cli_args *a, struct err *e)
{
	bool only = cli_flag(a, "--block-only") || cli_flag(a, "--lift");
	const char *how = cli_flag(a, "--lift") ? "--lift"
			  : only                ? "--block-only"
						: "--block";
	static const char *const revoking[] = {
	    "--since", "--wait", "--dry-run"};

	if (!revoke_block_given(a))
		return asks_block(a)
			   ? cli_usage(e,
				 "%s takes --namespace, --cluster or both; "
				 "revoking a workload, pod or machine always "
				 "blocks it",
				 how)
			   : E_OK;
	if (cli_flag(a, "--profile") || cli_flag(a, "--issuer"))
		return cli_usage(e,
		    "%s concerns a whole namespace or cluster, so it takes no "
		    "--profile or --issuer",
		    how);
	for (size_t i = 0; only && i < sizeof(revoking) / sizeof(*revoking);
	     i++)
		if (cli_flag(a, revoking[i]))
			return cli_usage(
			    e, "%s does not apply to %s", revoking[i], how);
	return E_OK;
}

size_t revoke_block_add(
    const struct cli_args *a, struct session *s, char text[SCOPE_LEN + 1])
{
	const struct ca_revoke *selection = &s->change->commands[0].u.revoke;
	struct ca_revoke block = {
	    .reason = selection->reason, .comment = selection->comment};
	size_t at =
	    cli_flag(a, "--block-only") || cli_flag(a, "--lift") ? 0 : 1;

	scope_of_selection(&block, &selection->many, text);
	s->change->commands[at].kind = s->change->commands[0].kind;
	s->change->commands[at].u.revoke = block;
	return at + 1;
}

void revoke_block_tell_scope(FILE *f, const struct ca_revoke *r)
{
	struct span rest = r->what;
	struct span first = name_next_part(&rest, '/');

	if (r->by == CA_REVOKE_CLUSTER)
		fprintf(f, "Cluster %.*s", SPAN_ARG(first));
	else if (rest.len == 0)
		fprintf(f, "Namespace %.*s", SPAN_ARG(first));
	else
		fprintf(f, "Namespace %.*s of cluster %.*s", SPAN_ARG(rest),
		    SPAN_ARG(first));
}

void revoke_block_tell_dry_run(FILE *f, const struct ca_select *many)
{
	char text[SCOPE_LEN + 1];
	struct ca_revoke block = {0};

	scope_of_selection(&block, many, text);
	revoke_block_tell_scope(f, &block);
	fputs(" would be blocked from new certificates.\n", f);
}

void revoke_block_tell(FILE *f, const struct ca_admin *command)
{
	revoke_block_tell_scope(f, &command->u.revoke);
	fputs(command->kind == CA_ADMIN_LIFT_BLOCK
		  ? " is no longer blocked; revoked certificates stay revoked"
		  : " is blocked from new certificates until you run revoke "
		    "--lift",
	    f);
}

static bool is_of_cluster(const struct ca_issuer *is, struct span cluster)
{
	struct span name = is->name;

	return cluster.len == 0 || span_eq(name_next_part(&name, '.'), cluster);
}

void revoke_block_warn(struct session *s, const struct ca_select *many)
{
	const struct ca_view *v;

	if (session_seen(s, &v, NULL) != E_OK)
		return;
	for (size_t i = 0; i < v->issuers_n; i++) {
		const struct ca_issuer *is = &v->issuers[i];

		if (ca_is_delegated(is) && is->state == CA_ISSUER_ACTIVE &&
		    is->not_after_s > clock_unix_ms() / 1000 &&
		    is_of_cluster(is, many->cluster))
			fprintf(s->err,
			    "quorate: warning: no block stops an istiod that "
			    "has its own CA. This stops it, and every workload "
			    "that it has certified: quorate issuer revoke "
			    "%.*s\n",
			    SPAN_ARG(is->name));
	}
}
