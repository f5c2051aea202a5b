/* child.c -- the signer process: takes what is waiting, answers it, waits.
 *
 * One thread, and one socket.  Requests are answered in the order they came;
 * many leaves at once are one system call each way.  What came in parts, an
 * entry or the rows of a CRL, is answered with its last part.
 *
 * It ends when the node does: the socket closes, and the kernel kills it with
 * its parent.  It also ends if the node sends what no node sends.  A new one is
 * fed every trust entry again, and numbers its leaves from 1 under a boot
 * number of its own. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <openssl/crypto.h>
#include <sodium.h>

#include "base/clock.h"
#include "base/log_event.h"
#include "base/shown.h"
#include "ca/apply/responder.h"
#include "pki/issuer_keys.h"
#include "signer/leaf_request.h"
#include "signer/rsa_store.h"
#include "signer/shared_keys.h"

#define BATCH 32                   /* requests taken at once */
#define SECURE_HEAP_LEN (2U << 20) /* for OpenSSL's private numbers */
#define SECURE_HEAP_MIN 16

struct child {
	struct signer_keys keys;
	struct ca_replay *replay;
	const struct ca_view *trust; /* the replay's; NULL before Genesis */
	struct leaf_issuer from; /* that signed last; issuer NULL: none did */
	struct issuer_key *from_key;
	uint64_t boot, seq;
	struct buf feed;     /* an entry that is still coming in */
	struct buf crl;      /* rows of a CRL, the same */
	struct ca_head head; /* the last one that was signed */
	struct newest_head newest;
	bool keys_checked; /* report_lost_keys has run */
	struct buf sig;
	struct mmsghdr in[BATCH], out[BATCH];
	struct iovec in_iov[BATCH], out_iov[BATCH];
	uint8_t packets[BATCH][MSG_MAX];
	struct msg_reply replies[BATCH];
};

/* ---- Start ---- */

static void wire_up(struct child *c)
{
	for (size_t i = 0; i < BATCH; i++) {
		c->in_iov[i] = (struct iovec){c->packets[i], MSG_MAX};
		c->in[i].msg_hdr.msg_iov = &c->in_iov[i];
		c->in[i].msg_hdr.msg_iovlen = 1;
		c->out_iov[i] =
		    (struct iovec){&c->replies[i], sizeof(c->replies[i])};
		c->out[i].msg_hdr.msg_iov = &c->out_iov[i];
		c->out[i].msg_hdr.msg_iovlen = 1;
	}
}

/* What a signature needs is fetched and set up before files are out of reach.
 */
static enum code warm_up(struct child *c, struct err *e)
{
	enum code rc = keys_warm_up(&c->keys, e);

	if (rc == E_OK)
		rc = ca_replay_open(&c->replay, pki_ca_crypto(), e);
	while (c->boot == 0)
		c->boot = random_u64();
	return rc;
}

static enum code start(struct child *c, int fd, pid_t parent,
    const struct signer_config *config, struct err *e)
{
	enum code rc = sandbox_isolate(fd, parent, e);
	int keygen_fd = 0; /* none: a token has no RSA keys */

	if (rc == E_OK && !is_token(config->token))
		rc = keygen_start(&keygen_fd, config, e);
	if (rc != E_OK)
		return rc;
	if (CRYPTO_secure_malloc_init(SECURE_HEAP_LEN, SECURE_HEAP_MIN) == 0)
		return err_set(e, E_NOMEM, "no memory for OpenSSL's keys");
	rc = keys_open(&c->keys, config->dir, config->token, e);
	if (rc == E_OK)
		rc = token_start(&c->keys, token_patience_ms(config), e);
	if (rc == E_OK && keygen_fd > 0)
		rc = keys_open_stored(&c->keys, config->dir, keygen_fd, e);
	if (rc == E_OK)
		rc = warm_up(c, e);
	if (rc == E_OK)
		rc = head_open(&c->newest, config->dir, e);
	if (rc == E_OK && !config->no_seccomp)
		rc = sandbox_lock(c->newest.fd,
		    keygen_fd > 0 ? keygen_fd : c->keys.token.fd, e);
	return rc;
}

/* ---- Answers ---- */

static void reply_done(
    struct msg_reply *r, enum msg_kind kind, enum code code, const char *why)
{
	memset(r, 0, offsetof(struct msg_reply, u.done.keys));
	r->kind = kind;
	r->u.done.code = code;
	if (code != E_OK)
		text_fit(r->u.done.why, sizeof(r->u.done.why), "%s", why);
}

/* The socket's other end is the node: if it is gone, so is the signer. */
static void send_replies(struct child *c, unsigned n)
{
	unsigned sent = 0;

	for (unsigned i = 0; i < n; i++)
		c->out_iov[i].iov_len = reply_len(&c->replies[i]);
	while (sent < n) {
		int k =
		    sendmmsg(SANDBOX_FD, c->out + sent, n - sent, MSG_NOSIGNAL);

		if (k > 0)
			sent += (unsigned)k;
		else if (errno != EINTR)
			_exit(0);
	}
}

/* Only a broken node sends what does not add up. */
static _Noreturn void broken(const char *what)
{
	log_event(EV_signer_broken_message, "what=%s", what);
	_exit(1);
}

static void take_whole(void *msg, size_t len, struct span packet)
{
	if (packet.len != len)
		broken("length");
	memcpy(msg, packet.p, len);
}

/* A part of what does not fit into one packet.  msg: the message, which begins
 * with a struct msg_parts.  True: all is there. */
static bool take_part(struct buf *all, struct span packet, void *msg,
    size_t msg_len, size_t max, const char *what)
{
	struct msg_parts m;
	struct reader r;

	reader_init(&r, packet);
	if (!read_bytes(&r, msg, msg_len))
		broken(what);
	memcpy(&m, msg, sizeof(m));
	if (m.total > max || m.offset > m.total || r.left > m.total - m.offset)
		broken(what);
	if (m.offset == 0)
		buf_clear(all);
	else if (!all->failed && m.offset != all->len)
		broken(what);
	buf_add(all, r.p, r.left);
	return m.offset + r.left == m.total;
}

/* ---- Leaves ---- */

static void answer_ok(struct signer_answer *a, const struct ca_issue *i)
{
	a->encoder = i->encoder;
	a->not_before_s = i->not_before_s;
	a->not_after_s = i->not_after_s;
	a->policy_version = i->policy_version;
	memcpy(a->signature, i->signature.p, i->signature.len);
	a->signature_len = i->signature.len;
}

/* The member whose log key this is, or NULL. */
static const struct ca_node *own_node(const struct child *c)
{
	for (size_t i = 0; c->trust != NULL && i < c->trust->nodes_n; i++)
		if (!c->trust->nodes[i].removed &&
		    memcmp(c->trust->nodes[i].log_key, c->keys.log_key,
			CA_LOG_KEY_LEN) == 0)
			return &c->trust->nodes[i];
	return NULL;
}

static bool is_own(const struct child *c, const struct ca_issuer *is)
{
	const struct ca_node *self = own_node(c);

	return is != NULL && self != NULL && is->node == self->id;
}

/* Into c->from and c->from_key. */
static enum code find_issuer(
    struct child *c, const uint8_t key_id[CA_KEY_ID_LEN], struct err *e)
{
	const struct ca_issuer *is =
	    c->trust == NULL ? NULL : ca_view_issuer(c->trust, key_id);
	enum code rc = E_NOTFOUND;

	if (is != NULL && is == c->from.issuer)
		return E_OK;
	c->from =
	    (struct leaf_issuer){.trust = c->trust, .holder = own_node(c)};
	if (is != NULL)
		rc = keys_find(&c->keys, is->spki, &c->from_key, e);
	if (rc == E_NOTFOUND && is_own(c, is) &&
	    keys_check_file(&c->keys, is->spki, e) != E_OK)
		return E_CONFLICT;
	if (rc == E_NOTFOUND)
		return err_set(e, E_CONFLICT,
		    "this node has no root-signed issuer with that key");
	if (rc != E_OK ||
	    (rc = pki_issuer_from_cert(is->cert, &c->from.name, e)) != E_OK)
		return rc;
	c->from.key = c->from_key->key;
	c->from.signing = c->from_key->signing;
	c->from.issuer = is;
	return E_OK;
}

static enum code has_new_head(
    const struct child *c, uint64_t now_ms, struct err *e)
{
	return now_ms < head_until_ms(&c->newest)
		   ? E_OK
		   : err_set(e, E_UNAVAILABLE,
			 "the signer has not seen a tree head signed by a "
			 "majority within the last hour");
}

/* offline: operators' offline window extends the hour. */
static enum code may_sign(
    const struct child *c, bool offline, uint64_t now_ms, struct err *e)
{
	uint64_t until_ms = signer_offline_until_ms(
	    head_until_ms(&c->newest), &c->trust->policy);

	return offline && now_ms < until_ms ? E_OK : has_new_head(c, now_ms, e);
}

static void answer_leaf(
    struct child *c, struct ca_issue *i, struct signer_answer *a)
{
	uint64_t now_ms = clock_unix_ms();
	struct err err = {0};

	buf_clear(&c->sig);
	a->code = find_issuer(c, i->issuer, &err);
	if (a->code == E_OK)
		a->code =
		    may_sign(c, i->profile != CA_PROFILE_DOOR, now_ms, &err);
	if (a->code == E_OK)
		a->code = leaf_sign(&c->from, now_ms / 1000, i, &c->sig, &err);
	if ((a->code = token_blame(&c->keys.token, a->code, &err)) == E_OK) {
		answer_ok(a, i);
		a->signer_boot = c->boot;
		a->signer_seq = ++c->seq;
	} else {
		text_fit(a->why, sizeof(a->why), "%s", err.text);
	}
}

/* out has room for CA_PROOF_LEAVES replies.  Returns their number. */
static unsigned answer_leaves(
    struct child *c, struct span packet, struct msg_reply *out)
{
	uint8_t issuer[CA_KEY_ID_LEN];
	struct leaf_batch batch = {0};
	struct ca_issue i;
	struct reader r;
	unsigned n = 0;

	for (reader_init(&r, packet); r.left > 0; n++, out++) {
		uint64_t id;

		if (n == CA_PROOF_LEAVES || !leaf_request_read(&r, &id, &i) ||
		    (n > 0 && memcmp(issuer, i.issuer, sizeof(issuer)) != 0))
			broken("leaf");
		memcpy(issuer, i.issuer, sizeof(issuer));
		memset(out, 0, offsetof(struct msg_reply, u.leaf.signature));
		out->kind = MSG_LEAF;
		out->u.leaf.id = id;
		answer_leaf(c, &i, &out->u.leaf);
		if (out->u.leaf.code == E_OK)
			leaf_batch_add(&batch, &c->from, &i, &out->u.leaf);
	}
	leaf_batch_prove(&batch, &c->from);
	return n;
}

/* ---- Entries and tree heads ---- */

static enum code begin_anew(struct child *c)
{
	ca_replay_close(c->replay);
	return ca_replay_open(&c->replay, pki_ca_crypto(), NULL);
}

/* What the signer may sign follows from all entries that were taken. */
static enum code follow(struct child *c, struct err *e)
{
	const struct ca_view *v;
	enum code rc;

	c->trust = NULL;
	c->from.issuer = NULL;
	if ((rc = ca_replay_view(c->replay, &v, e)) != E_OK)
		return rc;
	rc = keys_check_trust(&c->keys.anchor, v, e);
	if (rc != E_OK) /* a forged Genesis: as if it had not come */
		return begin_anew(c) == E_OK ? rc : err_nomem(e);
	/* A root that took over from others is named by a later entry; whoever
	 * forged a Genesis cannot sign that. */
	if (!ca_view_had_root(v, c->keys.anchor.root))
		return E_OK;
	head_follow(&c->newest, v);
	c->trust = v;
	return E_OK;
}

/* One more trust entry.  The view that was is gone even if it is refused: it
 * may have been carried out in part. */
static enum code take_trust(
    struct child *c, const struct ca_trust_entry *t, struct err *e)
{
	bool trusted = c->trust != NULL;
	enum code rc = ca_replay_take(c->replay, t, e), followed;

	/* What came so far was no log of our root's. */
	if (rc != E_OK && !trusted && begin_anew(c) == E_OK)
		rc = ca_replay_take(c->replay, t, e);
	followed = follow(c, rc == E_OK ? e : NULL);
	return rc == E_OK ? followed : rc;
}

/* True if the entry is whole, and answered. */
static bool answer_feed(
    struct child *c, struct span packet, struct msg_reply *out)
{
	struct ca_trust_entry t;
	struct err err = {0};
	struct msg_feed m;
	enum code rc;

	if (!take_part(&c->feed, packet, &m, sizeof(m), MSG_FEED_MAX, "entry"))
		return false;
	t = (struct ca_trust_entry){m.index, m.time_ms, buf_span(&c->feed)};
	rc = buf_check(&c->feed, &err);
	if (rc == E_OK)
		rc = take_trust(c, &t, &err);
	buf_free(&c->feed);
	reply_done(out, MSG_FEED, rc, err.text);
	return true;
}

/* Two heads of one leaf would show a liar. */
static enum code sign_head(struct child *c, const struct ca_head *h,
    struct ca_head_signature *out, struct err *e)
{
	if (c->trust == NULL)
		return err_set(e, E_CONFLICT,
		    "the log has no root that this signer's keys were created "
		    "for");
	if (h->index <= c->head.index && memcmp(h, &c->head, sizeof(*h)) != 0)
		return err_set(e, E_CONFLICT,
		    "the tree head at log index %llu was already signed",
		    (unsigned long long)c->head.index);
	c->head = *h;
	return pki_head_sign(out, c->keys.log_secret, c->trust->trust_domain, h)
		   ? E_OK
		   : err_nomem(e);
}

static enum code answer_head(
    struct child *c, struct span packet, struct msg_reply *out, struct err *e)
{
	struct msg_head m;

	take_whole(&m, sizeof(m), packet);
	return sign_head(c, &m.head, &out->u.done.by, e);
}

static enum code answer_tree_head(
    struct child *c, struct span packet, struct msg_reply *out, struct err *e)
{
	struct msg_tree_head m;

	take_whole(&m, sizeof(m), packet);
	return tree_head_sign(
	    &m.head, c->trust, c->keys.log_secret, out->u.done.sig, e);
}

/* Issuers are signed years ahead: a lost key must not come to light only when
 * its turn has come. */
static void report_lost_keys(struct child *c)
{
	uint64_t now_s = clock_unix_ms() / 1000;

	for (size_t i = 0; i < c->trust->issuers_n; i++) {
		const struct ca_issuer *is = &c->trust->issuers[i];
		struct err e = {0};

		if (is_own(c, is) && is->state == CA_ISSUER_ACTIVE &&
		    is->not_after_s > now_s &&
		    keys_check_file(&c->keys, is->spki, &e) != E_OK)
			log_event(EV_signer_key_missing, "why=\"%s\"", e.text);
	}
}

static enum code answer_show(
    struct child *c, struct span packet, struct msg_reply *out, struct err *e)
{
	struct msg_show m;
	enum code rc;

	take_whole(&m, sizeof(m), packet);
	(void)out;
	if (m.head.by_n > CA_LIST_MAX)
		broken("shown head");
	rc = head_show(&c->newest, c->trust, &m.head, clock_unix_ms(), e);
	if (rc == E_OK && !c->keys_checked) { /* the replay has caught up */
		c->keys_checked = true;
		report_lost_keys(c);
	}
	return rc;
}

/* ---- Keys to come ---- */

static enum code next_keys(struct child *c, uint32_t kind,
    struct ca_issuer_keys *out, uint8_t sig[CA_HEAD_SIG_LEN], struct err *e)
{
	const struct ca_node *self = own_node(c);
	struct buf text = {0};
	enum code rc;

	if (self == NULL)
		return err_set(
		    e, E_CONFLICT, "this signer does not belong to any member");
	rc = ((kind & CA_KEY_SHARED) != 0 ? shared_keys_next : keys_next)(
	    &c->keys, kind & ~CA_KEY_SHARED, c->trust, self->mesh_key, out, e);
	if (rc == E_OK && !issuer_keys_text(&text, out))
		rc = err_nomem(e);
	if (rc == E_OK)
		crypto_sign_detached(
		    sig, NULL, text.p, text.len, c->keys.log_secret);
	buf_free(&text);
	return rc;
}

static enum code answer_next_keys(
    struct child *c, struct span packet, struct msg_reply *out, struct err *e)
{
	struct msg_next_keys m;

	take_whole(&m, sizeof(m), packet);
	return next_keys(c, m.key_kind, &out->u.done.keys, out->u.done.sig, e);
}

static enum code answer_share(
    struct child *c, struct span packet, struct msg_reply *out, struct err *e)
{
	const struct ca_node *self = own_node(c);
	struct ca_share *s = &out->u.done.share;
	uint64_t now_ms = clock_unix_ms();
	struct msg_share m;

	take_whole(&m, sizeof(m), packet);
	*s = m.share;
	if (self == NULL)
		return err_set(
		    e, E_CONFLICT, "this signer does not belong to any member");
	c->from.issuer = NULL; /* its key may have to make room */
	if (m.kind == MSG_OPEN_SHARE)
		return shared_keys_open(
		    &c->keys, c->trust, s, m.kept, now_ms / 1000, e);
	s->from = self->id;
	return has_new_head(c, now_ms, e) == E_OK
		   ? shared_keys_seal(&c->keys, c->trust, s, now_ms / 1000, e)
		   : E_UNAVAILABLE;
}

static enum code answer_hsm(struct child *c, struct span packet, struct err *e)
{
	struct msg_check_hsm m;

	take_whole(&m, sizeof(m), packet);
	return token_check(&c->keys,
	    c->trust == NULL ? NULL : ca_view_issuer(c->trust, m.issuer), e);
}

static enum code answer_key_copy(const struct child *c, struct span packet,
    struct msg_reply *out, struct err *e)
{
	struct msg_key_copy m;
	struct span part;

	_Static_assert(sizeof(out->u.done.sig) >= RSA_FILE_MAX, "a file fits");
	take_whole(&m, sizeof(m), packet);
	if (c->trust == NULL || !c->trust->policy.key_copies)
		return err_set(e, E_DENIED,
		    "the signer knows of no policy that allows key copies");
	part = m.part == 0 ? span_of(c->keys.copy_head, KEY_COPY_HEAD_LEN)
			   : rsa_store_file(c->keys.stored, m.part - 1);
	if (!c->keys.has_copy || part.len == 0)
		return E_NOTFOUND;
	memcpy(out->u.done.sig, part.p, part.len);
	out->u.done.sig_len = part.len;
	return E_OK;
}

/* ---- CRLs ---- */

/* Verifiers keep the highest number that they saw until it ends: one far ahead
 * would silence every later CRL. */
static enum code check_crl(
    const struct child *c, const struct msg_crl *m, struct err *e)
{
	uint64_t now_s = clock_unix_ms() / 1000;
	uint64_t from_s = c->from.issuer->not_before_s;

	if (m->number <= c->from_key->crl_number)
		return err_set(e, E_CONFLICT,
		    "CRL %llu was already signed, and CRL numbers must "
		    "increase",
		    (unsigned long long)c->from_key->crl_number);
	/* One a second at most is frozen (CA_CRL_EVERY_MS), from 1, after an
	 * issuer began that was back-dated. */
	if (now_s < from_s || m->number > now_s - from_s)
		return err_set(e, E_DENIED,
		    "CRL number %llu is too high for an issuer that became "
		    "valid %lld s ago: the limit is one CRL per second",
		    (unsigned long long)m->number, (long long)(now_s - from_s));
	if (m->next_s > now_s + SIGNER_CRL_AHEAD_S)
		return err_set(e, E_DENIED,
		    "the CRL would expire in %llu s; the limit is %d s",
		    (unsigned long long)(m->next_s - now_s),
		    SIGNER_CRL_AHEAD_S);
	return E_OK;
}

static enum code sign_crl(struct child *c, const struct msg_crl *m,
    struct msg_reply *out, struct err *e)
{
	const struct ca_revoked *rows = (const void *)c->crl.p;
	struct buf tbs = {0};
	enum code rc = find_issuer(c, m->issuer, e);

	if (rc == E_OK)
		rc = check_crl(c, m, e);
	if (rc != E_OK)
		return rc;
	buf_clear(&c->sig);
	rc = pki_crl_tbs(&tbs, c->from.issuer->cert, m->number, m->this_s,
	    m->next_s, rows, c->crl.len / sizeof(*rows), e);
	if (rc == E_OK)
		rc = pki_issuer_sign(&c->sig, c->from.key, buf_span(&tbs), e);
	if (rc == E_OK) {
		c->from_key->crl_number = m->number;
		sha256_of(out->u.done.tbs_sha256, buf_span(&tbs));
		out->u.done.sig_len = c->sig.len;
		memcpy(out->u.done.sig, c->sig.p, c->sig.len);
	}
	buf_free(&tbs);
	return rc;
}

/* True if the rows are all there, and answered. */
static bool answer_crl(
    struct child *c, struct span packet, struct msg_reply *out)
{
	struct err err = {0};
	struct msg_crl m;
	enum code rc;

	if (!take_part(&c->crl, packet, &m, sizeof(m),
		CA_CRL_ROWS_MAX * sizeof(struct ca_revoked), "CRL"))
		return false;
	if (m.parts.total % sizeof(struct ca_revoked) != 0)
		broken("CRL");
	reply_done(out, MSG_CRL, E_OK, "");
	rc = buf_check(&c->crl, &err);
	if (rc == E_OK)
		rc = sign_crl(c, &m, out, &err);
	if ((rc = token_blame(&c->keys.token, rc, &err)) != E_OK)
		reply_done(out, MSG_CRL, rc, err.text);
	buf_free(&c->crl);
	return true;
}

/* ---- OCSP ---- */

/* Into c->sig.  Frees text; whole: there is such a one. */
static enum code sign_text(
    struct child *c, EVP_PKEY *key, struct buf *text, bool whole, struct err *e)
{
	enum code rc =
	    whole ? buf_check(text, e)
		  : err_set(e, E_INVAL, "the signer cannot sign this request");

	buf_clear(&c->sig);
	if (rc == E_OK)
		rc = pki_issuer_sign(&c->sig, key, buf_span(text), e);
	buf_free(text);
	return rc;
}

static enum code certify(
    struct child *c, const struct ca_responder *r, struct err *e)
{
	const struct ca_crypto crypto = pki_ca_crypto();
	uint64_t now_ms = clock_unix_ms();
	struct ca_result verdict = {0};
	struct buf tbs = {0};
	enum code rc = find_issuer(c, r->issuer, e);

	if (rc != E_OK || (rc = has_new_head(c, now_ms, e)) != E_OK)
		return rc;
	if (!ca_responder_check(&crypto, c->trust, r, now_ms / 1000, &verdict))
		return err_set(e, E_DENIED, "%s", verdict.why);
	return sign_text(c, c->from.key, &tbs,
	    /* NOLINTNEXTLINE(*NullDereference): find_issuer has set it */
	    ocsp_responder_tbs(&tbs, r, c->from.issuer->cert), e);
}

static enum code answer_responder(
    struct child *c, struct span packet, struct msg_reply *out, struct err *e)
{
	struct ca_responder *r = &out->u.done.responder;
	uint8_t text[CA_VOUCH_LEN];
	struct msg_responder m;
	enum code rc = E_OK;

	take_whole(&m, sizeof(m), packet);
	*r = m.responder;
	r->signature = SPAN_EMPTY;
	if (r->not_after_s == 0) {
		memcpy(r->spki, c->keys.responder.spki.p, sizeof(r->spki));
		ca_vouch_text(text, r->spki);
		crypto_sign_detached(
		    r->vouched, NULL, text, sizeof(text), c->keys.log_secret);
	} else if ((rc = certify(c, r, e)) == E_OK) {
		memcpy(out->u.done.sig, c->sig.p, c->sig.len);
		out->u.done.sig_len = c->sig.len;
	}
	return rc;
}

/* Who is revoked only the node knows.  But it gets nothing for later, and
 * nothing once it is cut off, except in the offline window. */
static enum code answer_ocsp(
    struct child *c, struct span packet, struct msg_reply *out, struct err *e)
{
	const struct issuer_key *own = &c->keys.responder;
	struct ocsp_answer *a = &out->u.done.ocsp;
	uint64_t now_ms = clock_unix_ms();
	const struct ca_issuer *is;
	struct buf data = {0};
	struct msg_ocsp m;
	enum code rc;

	take_whole(&m, sizeof(m), packet);
	if (own_node(c) == NULL)
		return err_set(e, E_UNAVAILABLE,
		    "this signer does not belong to any member");
	is = ca_view_issuer(c->trust, m.status.id.issuer);
	if ((rc = may_sign(c, ca_responder_window_s(c->trust, is) != 0, now_ms,
		 e)) != E_OK)
		return rc;
	a->alone = false;
	a->is = m.status;
	a->is.produced_s = now_ms / 1000;
	rc = sign_text(c, own->key, &data,
	    is != NULL &&
		ocsp_data(&data, &a->is, is->cert, buf_span(&own->spki)),
	    e);
	if (rc == E_OK) {
		memcpy(a->sig, c->sig.p, c->sig.len);
		a->sig_len = c->sig.len;
	}
	return rc;
}

/* ---- The loop ---- */

/* What comes in one packet, and is waited for. */
static enum code answer_call(
    struct child *c, struct span packet, struct msg_reply *out, struct err *e)
{
	switch (out->kind) {
	case MSG_HEAD: return answer_head(c, packet, out, e);
	case MSG_TREE_HEAD: return answer_tree_head(c, packet, out, e);
	case MSG_SHOW: return answer_show(c, packet, out, e);
	case MSG_NEXT_KEYS: return answer_next_keys(c, packet, out, e);
	case MSG_RESPONDER: return answer_responder(c, packet, out, e);
	case MSG_OCSP: return answer_ocsp(c, packet, out, e);
	case MSG_CHECK_HSM: return answer_hsm(c, packet, e);
	case MSG_KEY_COPY: return answer_key_copy(c, packet, out, e);
	case MSG_OPEN_SHARE:
	case MSG_SEAL_SHARE: return answer_share(c, packet, out, e);
	default: broken("kind");
	}
}

/* Returns the number of replies in out. */
static unsigned answer(
    struct child *c, struct span packet, struct msg_reply *out)
{
	struct err err = {0};
	uint32_t kind;
	enum code rc;

	if (packet.len < sizeof(kind))
		broken("packet");
	memcpy(&kind, packet.p, sizeof(kind));
	switch (kind) {
	case MSG_FEED: return answer_feed(c, packet, out);
	case MSG_LEAF: return answer_leaves(c, packet, out);
	case MSG_CRL: return answer_crl(c, packet, out);
	default: break;
	}
	reply_done(out, kind, E_OK, "");
	rc = answer_call(c, packet, out, &err);
	if ((rc = token_blame(&c->keys.token, rc, &err)) != E_OK)
		reply_done(out, kind, rc, err.text);
	return 1;
}

static void tell_until(const struct child *c, struct msg_reply *r)
{
	if (r->kind != MSG_LEAF)
		r->u.done.until_ms = head_until_ms(&c->newest);
}

/* One batch: what waits already, at least one packet. */
static void serve(struct child *c)
{
	unsigned replies = 0, more;
	bool closed = false;
	int n = recvmmsg(SANDBOX_FD, c->in, BATCH, MSG_WAITFORONE, NULL);

	if (n < 0 && errno != EINTR)
		_exit(0);
	for (int k = 0; k < n && !closed; k++) {
		struct span packet = span_of(c->packets[k], c->in[k].msg_len);

		closed = packet.len == 0;
		if ((c->in[k].msg_hdr.msg_flags & MSG_TRUNC) != 0)
			broken("length");
		if (replies + CA_PROOF_LEAVES > BATCH) {
			send_replies(c, replies);
			replies = 0;
		}
		more = closed ? 0 : answer(c, packet, &c->replies[replies]);
		for (; more > 0; more--)
			tell_until(c, &c->replies[replies++]);
	}
	send_replies(c, replies);
	head_keep(&c->newest);
	if (c->keys.token.gone) { /* only a new signer can start another */
		log_event(
		    EV_signer_token_gone, "why=\"%s\"", c->keys.token.why.text);
		_exit(1);
	}
	if (closed)
		_exit(0);
}

_Noreturn void child_main(
    int fd, pid_t parent, const struct signer_config *config)
{
	struct child *c = calloc(1, sizeof(*c));
	struct err err = {0};
	enum code rc;

	if (c == NULL)
		_exit(1);
	wire_up(c);
	rc = start(c, fd, parent, config, &err);
	reply_done(&c->replies[0], MSG_HELLO, rc, err.text);
	send_replies(c, 1);
	if (rc != E_OK)
		_exit(1);
	for (;;)
		serve(c);
}
