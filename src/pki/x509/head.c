/* head.c -- what a majority of those who vote has signed. */
#include <sodium.h>

#include "pki/internal.h"

bool log_key_signed(void *ctx, const uint8_t log_key[CA_LOG_KEY_LEN],
    struct span msg, const uint8_t sig[CA_HEAD_SIG_LEN])
{
	(void)ctx;
	return crypto_sign_verify_detached(sig, msg.p, msg.len, log_key) == 0;
}

bool cosigned_text(struct buf *out, uint64_t time_s, struct span text)
{
	return buf_printf(out, "cosignature/v1\ntime %llu\n",
		   (unsigned long long)time_s) &&
	       buf_add_span(out, text);
}

static bool texts_of(struct span trust_domain, const struct ca_head *h,
    struct buf *text, struct buf *cosigned)
{
	return ca_head_text(text, trust_domain, h) &&
	       cosigned_text(cosigned, h->time_ms / 1000, buf_span(text));
}

bool pki_head_sign(struct ca_head_signature *out, const uint8_t *log_secret,
    struct span trust_domain, const struct ca_head *h)
{
	struct buf text = {0}, cosigned = {0};
	bool done = texts_of(trust_domain, h, &text, &cosigned);

	if (done) {
		crypto_sign_detached(
		    out->sig, NULL, text.p, text.len, log_secret);
		crypto_sign_detached(
		    out->cosig, NULL, cosigned.p, cosigned.len, log_secret);
	}
	buf_free(&text);
	buf_free(&cosigned);
	return done;
}

/* Both or none: others refuse a whole note for one line that does not hold. */
bool pki_head_signature(const struct ca_view *v, const struct ca_head *h,
    const struct ca_head_signature *s)
{
	const struct ca_node *n = ca_view_node(v, s->node);
	struct buf text = {0}, cosigned = {0};
	bool good =
	    n != NULL && n->member == CA_MEMBER_VOTER &&
	    texts_of(v->trust_domain, h, &text, &cosigned) &&
	    log_key_signed(NULL, n->log_key, buf_span(&text), s->sig) &&
	    log_key_signed(NULL, n->log_key, buf_span(&cosigned), s->cosig);

	buf_free(&text);
	buf_free(&cosigned);
	return good;
}

/* One node has one vote, however often it signed. */
static bool said_before(const struct ca_signed_head *s, size_t i)
{
	for (size_t k = 0; k < i; k++)
		if (s->by[k].node == s->by[i].node)
			return true;
	return false;
}

size_t pki_head_signers(
    const struct ca_view *v, const struct ca_signed_head *s, size_t *voters)
{
	size_t good = 0;

	*voters = 0;
	for (size_t i = 0; i < v->nodes_n; i++)
		*voters += v->nodes[i].member == CA_MEMBER_VOTER;
	for (size_t i = 0; i < s->by_n; i++)
		good += !said_before(s, i) &&
			pki_head_signature(v, &s->head, &s->by[i]);
	return good;
}

enum code pki_head_check(
    const struct ca_view *v, const struct ca_signed_head *s, struct err *e)
{
	size_t voters, good;

	if (!span_eq(span_of(s->head.chain, SHA256_LEN),
		span_of(v->chain, SHA256_LEN)))
		return err_set(e, E_STALE,
		    "the tree head at log index %llu has a different trust "
		    "configuration than the one known here, from index %llu",
		    (unsigned long long)s->head.index,
		    (unsigned long long)v->trust_index);
	good = pki_head_signers(v, s, &voters);
	return good > voters / 2
		   ? E_OK
		   : err_set(e, E_DENIED,
			 "%zu of %zu voters signed the tree head at log index "
			 "%llu, but a majority is required",
			 good, voters, (unsigned long long)s->head.index);
}
