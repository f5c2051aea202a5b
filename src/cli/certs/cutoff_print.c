/* cutoff_print.c -- Says in words what cutoff.c has counted. */
#include "cli/certs/cutoff.h"

#include <stdlib.h>
#include <string.h>

#include "cli/certs/stranded.h"
#include "cli/certs/target.h"

#define NAMED_MAX 5

static int by_name(const void *a, const void *b)
{
	return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static void print_holders(FILE *f, json_t *holders, bool all)
{
	size_t n = json_object_size(holders), i = 0;
	size_t named = all || n <= NAMED_MAX + 1 ? n : NAMED_MAX;
	const char **names = (const char **)calloc(n + 1, sizeof(*names));
	const char *name;
	json_t *value;

	if (names == NULL) {
		(void)fprintf(f, "%zu workloads", n);
		return;
	}
	json_object_foreach(holders, name, value) names[i++] = name;
	qsort((void *)names, n, sizeof(*names), by_name);
	for (i = 0; i < named; i++)
		(void)fprintf(f, "%s%s",
		    i == 0       ? ""
		    : i + 1 == n ? " and "
				 : ", ",
		    names[i]);
	if (named < n)
		(void)fprintf(
		    f, " and %zu more (--verbose lists all)", n - named);
	free((void *)names);
}

static void print_none(FILE *f, struct session *s, const struct cutoff *c,
    const struct ca_admin *command)
{
	if (c->partial)
		(void)fputs(
		    "There are too many certificates to tell which would "
		    "stop working.\n",
		    f);
	else if (command->kind == CA_ADMIN_REVOKE && c->revoked_before == 0)
		target_tell_unknown(f, s, &command->u.revoke);
	else
		(void)fputs(
		    "No valid certificate that is known would stop working.\n",
		    f);
}

static void print_count(FILE *f, const struct cutoff *c, bool all)
{
	static const char *const effects[] = {
	    [CUTOFF_STOPS] = "would stop working",
	    [CUTOFF_NOT_RENEWED] = "could no longer be renewed",
	    [CUTOFF_OTHER_TOKENS] =
		"came from tokens that this change may refuse",
	    [CUTOFF_NO_TOKENS] =
		"came from tokens that would no longer be accepted",
	    [CUTOFF_LACKS_ROOT] =
		"went to pods before they could get the new root"};

	if (c->renewals)
		(void)fputs("That certificate and all its renewals would stop "
			    "working: ",
		    f);
	else
		(void)fprintf(f, "%s%s%llu valid certificate%s %s: ",
		    c->by_rule ? "Where deny rules are on, " : "",
		    !c->partial  ? ""
		    : c->by_rule ? "at least "
				 : "At least ",
		    (unsigned long long)c->certs, c->certs == 1 ? "" : "s",
		    effects[c->effect]);
	print_holders(f, c->holders, all);
	(void)fputs(".\n", f);
}

static void print_result(FILE *f, struct session *s, const struct cutoff *c,
    const struct ca_admin *command)
{
	if (c->unlogged) {
		(void)fputs(
		    "Every certificate that istiod has issued with this CA "
		    "would stop working. They are not in the log.\n",
		    f);
		return;
	}
	if (json_object_size(c->holders) == 0) {
		if (c->effect == CUTOFF_STOPS ||
		    c->effect == CUTOFF_LACKS_ROOT || c->partial)
			print_none(f, s, c, command);
		return;
	}
	print_count(f, c, cli_flag(s->args, "--verbose"));
	if (command->kind == CA_ADMIN_REVOKE &&
	    command->u.revoke.by == CA_REVOKE_MANY &&
	    command->u.revoke.many.issuers_n > 0)
		(void)fputs("So would their renewals by other issuers.\n", f);
	if (c->effect == CUTOFF_NOT_RENEWED)
		(void)fputs("Their pods would fail when those expire, and new "
			    "pods would get none.\n",
		    f);
	else if (c->effect == CUTOFF_OTHER_TOKENS)
		(void)fputs("Unless the cluster's tokens fit the new settings, "
			    "its pods would get no more certificates.\n",
		    f);
	else if (c->effect == CUTOFF_NO_TOKENS)
		(void)fputs(
		    "No trusted node would give their cluster's pods a "
		    "certificate "
		    "until it has a new node, or administrators register its "
		    "signing keys with quorate cluster set-jwks.\n",
		    f);
	else if (c->effect == CUTOFF_LACKS_ROOT)
		(void)fputs(
		    "Until they restart or renew, those pods can reject "
		    "peers that have a newer certificate.\n",
		    f);
	else if (command->kind == CA_ADMIN_SUSPEND)
		(void)fputs(
		    "Proxies would refuse every certificate of these issuers, "
		    "as a client and as a server, also if it is in no log.\n",
		    f);
	else if (command->kind != CA_ADMIN_REVOKE)
		(void)fprintf(f,
		    "Their pods would fail every new connection until they "
		    "restart or renew.%s\n",
		    c->unserved ? " Their cluster gets no certificates now; "
				  "quorate status says why."
		    : c->restartable ? " Unless the issuer's key is stolen, "
				       "restart them first."
				     : "");
}

static void print_descendants(
    FILE *f, const struct cutoff_descendants *d, bool all)
{
	bool one = d->certs == 1;

	if (d->revoked)
		(void)fprintf(f,
		    "%llu of them %s renewed by another issuer, and would be "
		    "revoked for good on its next CRL. These holders must "
		    "enroll "
		    "again: ",
		    (unsigned long long)d->certs, one ? "was" : "were");
	else
		(void)fprintf(f,
		    "%llu renewal%s by other issuers would stay valid, because "
		    "the upgrade to 1.4 is not finalized. To cut these holders "
		    "off too, use quorate revoke --issuer KEY-ID: ",
		    (unsigned long long)d->certs, one ? "" : "s");
	print_holders(f, d->holders, all);
	(void)fputs(".\n", f);
	if (d->unlisted > 0)
		(void)fprintf(f,
		    "But %llu of those would keep passing, because a removed "
		    "node signs no more CRLs. Suspend or revoke its issuers "
		    "too.\n",
		    (unsigned long long)d->unlisted);
}

static void print_unrenewed(FILE *f, const struct cutoff *c, bool all)
{
	if (c->descendants.certs > 0) {
		(void)fputs("Warning: certificates that descend from a revoked "
			    "or suspended issuer are not renewed at level 10. "
			    "These holders must enroll again: ",
		    f);
		print_holders(f, c->descendants.holders, all);
		(void)fputs(".\n", f);
	}
	if (c->partial)
		(void)fputs("Warning: not all certificates were read, so it is "
			    "not known who must enroll again at level 10.\n",
		    f);
}

void cutoff_print(FILE *f, struct session *s, const struct cutoff *c,
    const struct ca_admin *command)
{
	bool one = c->replaced == 1;

	if (command->kind == CA_ADMIN_SET_LEVEL) {
		print_unrenewed(f, c, cli_flag(s->args, "--verbose"));
		return;
	}
	if (json_object_size(c->holders) > 0 || c->partial ||
	    (c->replaced == 0 && !c->delegated))
		print_result(f, s, c, command);
	if (c->descendants.certs > 0)
		print_descendants(
		    f, &c->descendants, cli_flag(s->args, "--verbose"));
	if (c->replaced > 0)
		(void)fprintf(f,
		    "%llu %spod%s without a newer certificate seem%s to be "
		    "replaced, but would be cut off if %s.\n",
		    (unsigned long long)c->replaced,
		    c->certs > 0 ? "more " : "", one ? "" : "s", one ? "s" : "",
		    one ? "it still runs" : "they still run");
	stranded_tell_not_asked(f, c->not_asked);
	if (c->delegated)
		(void)fputs(
		    "The workloads of an istiod with a CA from the previous "
		    "root may be cut off. The log does not have their "
		    "certificates; see docs/how-to/delegate-to-istiod.md.\n",
		    f);
}
