#include "ca/apply/related.h"

#include "ca/apply/footprint.h"
#include "ca/model/levels.h"

static const char *const topic_words[] = {
    [PROFILE] = "a profile on which it depends",
    [CLUSTER] = "the registration of a cluster on which it depends",
    [TOKEN_KEYS] = "the cluster's service-account signing keys",
    [POLICY] = "the policy",
    [OPERATOR] = "an operator on which it depends",
    [NODE] = "a node on which it depends",
    [ADDRESS] = "a node's address",
    [VOTERS] = "which nodes vote",
    [ISSUERS] = "issuers on which it depends",
    [ISSUING] = "which nodes issue",
    [ROOT] = "the root or the trusted roots",
    [ROOT_CRL] = "the root's CRL",
    [FOREIGN] = "the same federated trust domain",
    [EVERYTHING] = "something on which it may depend",
};

static void of_command(
    struct footprint *f, const struct ca_view *v, const struct ca_admin *c)
{
	*f = (struct footprint){0};
	(v->level >= CA_LEVEL_1_3 ? footprint_at_9 : footprint_at_8)(f, v, c);
}

static bool is_whole(const struct subject *s)
{
	return s->name.len == 0 && s->id == 0;
}

/* a is written, and b is read. */
static bool overlap(const struct subject *a, const struct subject *b)
{
	if (a->topic == EVERYTHING || b->topic == EVERYTHING)
		return true;
	return a->topic == b->topic &&
	       (is_whole(a) || is_whole(b) ||
		   (a->id == b->id && span_eq(a->name, b->name)) != b->but);
}

static const char *concerns(const struct ca_view *v,
    const struct ca_envelope *request, const struct footprint *change)
{
	struct footprint f;

	for (size_t c = 0; c < request->commands_n; c++) {
		of_command(&f, v, &request->commands[c]);
		/* Its signers waived the checks for the state that they saw. */
		if (request->commands[c].force)
			return topic_words[EVERYTHING];
		for (size_t i = 0; i < change->written_n; i++)
			for (size_t k = 0; k < f.read_n; k++)
				if (overlap(&change->written[i], &f.read[k]))
					return topic_words[change->written[i]
							       .topic];
	}
	return NULL;
}

const char *related_change(const struct ca_view *v,
    const struct ca_envelope *request, const struct ca_entry *since)
{
	struct footprint change = {0};
	const char *what = NULL;

	if (since->kind != CA_ADMIN) {
		writes(&change, all(VOTERS));
		return concerns(v, request, &change);
	}
	for (size_t i = 0; what == NULL && i < since->u.admin.commands_n; i++) {
		of_command(&change, v, &since->u.admin.commands[i]);
		what = concerns(v, request, &change);
	}
	return what;
}
