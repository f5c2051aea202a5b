#include "cli/certs/verdict.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "ca/model/scopes.h"

/* What a node has said about an issuer. */
struct statement {
	const struct node_answer *by; /* NULL: there is none */
	const struct issuer_answer *is;
};

const char *verdict_crl_word(enum crl_state s)
{
	static const char *const words[] = {
	    "published", "pending", "partial", "missing", "unknown"};

	return words[s];
}

struct verdict_means verdict_means_of(
    const struct ca_admin *commands, size_t n, struct span trust_domain)
{
	struct verdict_means m = {0};

	for (size_t i = 0; i < n; i++) {
		const struct ca_revoke *r = &commands[i].u.revoke;

		if (commands[i].kind != CA_ADMIN_REVOKE)
			continue;
		m.by_crl |= !scope_is_kind(r->by);
		if (m.rule[0] == '\0')
			(void)deny_rule_of(
			    m.rule, trust_domain, r->by, r->what);
	}
	return m;
}

bool verdict_refuses(const struct verdict_facts *f,
    const struct crl_verdict *crl, const struct deny_verdict *deny)
{
	return (f->means.by_crl && crl->state == CRL_PUBLISHED) ||
	       (f->means.rule[0] != '\0' && deny->state == DENY_WRITTEN);
}

/* The worst finding gives the reason. */
PRINTF_LIKE(3, 4)
static void note(struct crl_verdict *v, enum crl_state s, const char *fmt, ...)
{
	va_list ap;

	v->pending |= s == CRL_PENDING;
	if (s <= v->state)
		return;
	v->state = s;
	va_start(ap, fmt);
	(void)vsnprintf(v->why, sizeof(v->why), fmt, ap);
	va_end(ap);
}

/* ---- Whose statement counts ---- */

/* A suspension may have reached only the node that speaks of it. */
static struct statement statement_of(
    const struct node_answer *a, const char *key_id)
{
	const struct issuer_answer *is =
	    a == NULL ? NULL : node_answer_issuer(a, key_id);

	return is == NULL || is->listing == LISTING_UNAWARE || is->suspended
		   ? (struct statement){0}
		   : (struct statement){a, is};
}

static const struct verdict_member *member_of(
    const struct verdict_facts *f, uint64_t id)
{
	for (size_t i = 0; i < f->members_n; i++)
		if (f->members[i].id == id)
			return &f->members[i];
	return NULL;
}

/* Any node can issue with a shared issuer, but only through the log.  Of two
 * members, each has applied all that was handed out. */
static bool knows_more_of_log(const struct verdict_facts *f,
    const struct node_answer *a, const struct node_answer *than)
{
	return !than->quorum &&
	       (a->quorum || (f->members_n > 2 && a->applied > than->applied));
}

/* The issuer's node knows its journal.  Without it, the node that can assure
 * most speaks, and for a shared issuer the one that knows most.  Of equals it
 * is the one that is being judged. */
static struct statement best_statement(const struct verdict_facts *f,
    const struct node_answer *judged, const struct issuer_answer *row)
{
	const struct verdict_member *owner = member_of(f, row->node);
	struct statement best =
	    statement_of(owner == NULL ? NULL : owner->answer, row->key_id);

	if (best.by != NULL)
		return best;
	best = statement_of(judged, row->key_id);
	for (size_t i = 0; i < f->members_n; i++) {
		struct statement s =
		    statement_of(f->members[i].answer, row->key_id);

		if (s.by != NULL &&
		    (best.by == NULL ||
			(row->node == 0 ? knows_more_of_log(f, s.by, best.by)
					: s.is->listing > best.is->listing)))
			best = s;
	}
	return best;
}

/* A number identifies a CRL only in the log: a node whose disk was rolled back
 * uses numbers again, and so do the holders of a shared issuer. */
static bool is_at_least(
    const struct issuer_answer *has, const struct issuer_answer *wanted)
{
	uint64_t number = has->node == 0 ? has->logged_number : has->number;

	return strcmp(has->sha256, wanted->sha256) == 0 ||
	       (wanted->logged && number >= wanted->number);
}

/* A node that knows of a certificate which that CRL omits refutes the others.
 */
static struct statement statement_for(const struct verdict_facts *f,
    const struct node_answer *judged, const struct issuer_answer *row)
{
	struct statement best = best_statement(f, judged, row);

	for (size_t i = 0; best.by != NULL && i < f->members_n &&
			   best.is->listing > LISTING_UNLISTED;
	     i++) {
		struct statement s =
		    statement_of(f->members[i].answer, row->key_id);

		if (s.by != NULL && s.is->listing == LISTING_UNLISTED &&
		    is_at_least(s.is, best.is))
			best = s;
	}
	return best;
}

/* ---- One node ---- */

static bool any_is_aware(const struct verdict_facts *f)
{
	for (size_t i = 0; i < f->members_n; i++) {
		const struct node_answer *a = f->members[i].answer;

		for (size_t k = 0; a != NULL && k < a->issuers_n; k++)
			if (a->issuers[k].listing != LISTING_UNAWARE)
				return true;
	}
	return false;
}

static void note_no_statement(const struct verdict_facts *f,
    const struct issuer_answer *row, struct crl_verdict *v)
{
	if (any_is_aware(f))
		note(v, CRL_MISSING,
		    "no node that has the revocation speaks for issuer %.70s, "
		    "which its node still trusts; restore the quorum",
		    row->name);
	else
		note(v, CRL_UNKNOWN,
		    "no node that has the revocation answered; check with "
		    "`quorate cert show`");
}

/* False: waiting may still change the result. */
static bool judge_issuer(const struct verdict_facts *f,
    const struct node_answer *a, const struct issuer_answer *row,
    struct crl_verdict *v)
{
	const struct statement s = statement_for(f, a, row);
	bool linked = s.by != NULL && s.by->quorum && a->quorum;

	if (row->suspended) /* its proxies refuse all that the issuer signed */
		return true;
	if (row->listing == LISTING_UNLISTED &&
	    row->number < row->logged_number) {
		/* It publishes a lost node's CRL, whatever the log has. */
		note(v, CRL_MISSING, "%s", row->why);
		v->awaits_crl |= row->soon;
	} else if (s.by == NULL) {
		note_no_statement(f, row, v);
	} else if (s.is->listing == LISTING_UNLISTED) {
		note(v, linked && s.is->soon ? CRL_PENDING : CRL_MISSING, "%s",
		    s.is->why);
		v->awaits_crl |= s.is->soon;
	} else if (!is_at_least(row, s.is)) {
		note(v, linked ? CRL_PENDING : CRL_MISSING,
		    "its node lacks the newest CRL of issuer %.70s: %s",
		    row->name,
		    a->not_carried[0] != '\0' ? a->not_carried
		    : linked
			? "the log is bringing it"
			: "restore the quorum, or use `quorate crl upload`");
	} else if (s.is->listing == LISTING_PARTIAL && f->only_issuer == NULL) {
		note(v, CRL_PARTIAL, "%s", s.is->why);
		v->awaits_statement |= s.is->soon;
		/* Its node was removed, or has lost its journal. */
		return member_of(f, row->node) == NULL || s.is->final;
	} else {
		return true;
	}
	return false;
}

static void judge_writing(const struct node_answer *a, struct crl_verdict *v)
{
	if (a->not_publishing[0] != '\0')
		note(v, CRL_MISSING, "%s", a->not_publishing);
	else if (a->busy && !a->quorum)
		note(v, CRL_MISSING,
		    "its node has not written the newest CRLs yet; check again "
		    "with `quorate cert show`");
	else if (a->busy)
		note(v, CRL_PENDING,
		    "its node is still revoking, or writing the CRLs");
}

void verdict_of_node(const struct verdict_facts *f,
    const struct verdict_member *m, struct crl_verdict *out)
{
	const struct node_answer *a = m->answer;

	*out = (struct crl_verdict){.state = CRL_PUBLISHED};
	if (a == NULL && m->failure != NULL) {
		note(out, CRL_UNKNOWN, "its node does not answer: %s",
		    m->failure);
		return;
	}
	if (a == NULL) {
		note(out, CRL_UNKNOWN,
		    "its node does not answer, or runs an older release; see "
		    "`quorate status`");
		return;
	}
	judge_writing(a, out);
	out->settled = !a->busy;
	for (size_t i = 0; i < a->issuers_n; i++)
		if (f->only_issuer == NULL ||
		    strcmp(f->only_issuer, a->issuers[i].key_id) == 0)
			out->settled &= judge_issuer(f, a, &a->issuers[i], out);
}

void verdict_of_cluster(
    const struct verdict_facts *f, const char *cluster, struct crl_verdict *out)
{
	*out =
	    (struct crl_verdict){.state = CRL_UNKNOWN, .why = "it has no node"};
	for (size_t i = 0; i < f->members_n; i++) {
		const struct verdict_member *m = &f->members[i];
		struct crl_verdict one;

		if (strcmp(m->cluster, cluster) != 0 ||
		    (m->answer != NULL && m->answer->stands_by))
			continue;
		verdict_of_node(f, m, &one);
		if (one.state <= out->state)
			*out = one;
	}
}
