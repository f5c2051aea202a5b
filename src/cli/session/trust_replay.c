/* trust_replay.c -- who is trusted, as this machine computed it.
 *
 * No node's word is taken for it: the signed entries are fetched and replayed,
 * from the root that the operator's folder holds.  What was verified is kept
 * there, so that no server can bring back an older state. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/fs.h"
#include "cli/session/newest_head.h"
#include "cli/term/output.h"
#include "cli/session/root_key.h"
#include "cli/session/servers_expected.h"
#include "cli/session/servers_file.h"
#include "cli/session/session.h"
#include "cli/session/standing.h"
#include "datadir/datadir.h"
#include "json/json.h"
#include "pki/certfile.h"
#include "cli/answers/log_answers.h"

/* ---- What is kept ---- */

/* The nth from the end, 1 being the newest.  Its json is NULL if there are not
 * so many. */
static struct entry_answer kept_last(const struct session *s, size_t nth)
{
	const struct entries_answer kept = entries_answer_read(s->kept);

	return entry_answer_at(
	    kept.entries, kept.n < nth ? kept.n : kept.n - nth);
}

/* Each entry vouches for the place of those before it, and nothing yet for that
 * of the newest: a node may have shown what it never had logged.  So that one
 * has to come again, from whoever is asked now, unless it is Genesis. */
static enum code take_kept(struct session *s, struct err *e)
{
	json_t *settled;
	enum code rc;

	if (kept_last(s, 1).base64[0] == '\0')
		return err_set(e, E_CORRUPT,
		    "it does not contain a list of trust entries");
	if ((settled = json_copy(entries_answer_read(s->kept).entries)) == NULL)
		return err_nomem(e);
	if (json_array_size(settled) > 1)
		(void)json_array_remove(settled, json_array_size(settled) - 1);
	rc = json_trust_take(s->trust, settled, e);
	json_decref(settled);
	return rc;
}

void session_take_newest(struct session *s)
{
	const struct entry_answer newest = kept_last(s, 1);
	json_auto_t *one = json_pack("[O]", newest.json);

	if (one != NULL && newest.index > ca_applied(ca_replay_state(s->trust)))
		(void)!json_trust_take(s->trust, one, NULL);
}

static void forget(struct session *s)
{
	ca_replay_close(s->trust);
	s->trust = NULL;
	json_decref(s->kept);
	s->kept = NULL;
}

/* How many of the newest entries only session_follow has seen. */
static size_t count_followed(const struct session *s)
{
	size_t n = entries_answer_read(s->kept).n;
	uint64_t followed = entries_answer_read(s->kept).followed;

	return followed < n ? (size_t)followed : n;
}

/* Begins again without those. */
static enum code unfollow(struct session *s, struct err *e)
{
	json_t *kept = json_pack("{s:o}", "entries",
	    json_copy(entries_answer_read(s->kept).entries));
	json_t *entries = entries_answer_read(kept).entries;
	enum code rc;

	for (size_t n = count_followed(s); n > 0; n--)
		(void)json_array_remove(entries, json_array_size(entries) - 1);
	forget(s);
	s->kept = kept;
	if (kept == NULL)
		return err_nomem(e);
	rc = ca_replay_open(&s->trust, pki_ca_crypto(), e);
	return rc == E_OK && json_array_size(entries) > 0 ? take_kept(s, e)
							  : rc;
}

static enum code load(struct session *s, struct err *e)
{
	char path[PATH_MAX];
	CLEANUP(buf_free) struct buf text = {0};
	enum code rc = fs_join(path, sizeof(path), s->dir, SESSION_TRUST, e);

	if (rc == E_OK)
		rc = fs_read(path, CLIENT_BODY_MAX, &text, e);
	if (rc == E_OK) {
		s->kept = json_loadb((const char *)text.p, text.len, 0, NULL);
		rc = take_kept(s, e);
		if (rc != E_OK && rc != E_UNSUPPORTED)
			err_wrap(e, rc,
			    "%s is corrupt (delete it, and it will be fetched "
			    "again), or was written by quorate 0.x",
			    path);
	}
	return rc == E_NOTFOUND ? E_OK : rc;
}

void session_recall(struct session *s)
{
	const struct ca_view *v;

	if (ca_replay_open(&s->trust, pki_ca_crypto(), NULL) != E_OK ||
	    load(s, NULL) != E_OK ||
	    ca_replay_view(s->trust, &v, NULL) != E_OK) {
		forget(s);
		return;
	}
	session_know_keys(s, v);
}

void session_know_keys(struct session *s, const struct ca_view *v)
{
	buf_clear(&s->known_keys);
	for (size_t i = 0; i < v->nodes_n; i++)
		if (!v->nodes[i].removed)
			buf_add_span(&s->known_keys, v->nodes[i].api_spki);
}

bool session_is_behind(const struct session *s)
{
	return s->local != NULL && s->local->applied < kept_last(s, 1).index;
}

/* Is what was newest then still there? */
static enum code check_kept(struct session *s, struct err *e)
{
	const struct entry_answer newest = kept_last(s, 1);
	uint64_t before = kept_last(s, 2).index;
	json_t *now = NULL;
	bool same;
	enum code rc;

	if (newest.json == NULL || session_is_behind(s))
		return E_OK;
	rc = json_trust(ca_replay_state(s->trust), before, 1, &now, e);
	if (rc != E_OK)
		return rc;
	same = newest.base64[0] != '\0' &&
	       strcmp(newest.base64, entry_answer_at(now, 0).base64) == 0;
	json_decref(now);
	return same ? E_OK
		    : err_set(e, E_CONFLICT,
			  "one node showed a trust change that another does "
			  "not have, so one of them may be compromised. Query "
			  "each node (--server); if only one has the change, "
			  "distrust that node, delete %s/" SESSION_TRUST
			  " and run the command again",
			  s->dir);
}

static bool vouches(
    const json_t *head, const struct ca_view *v, struct ca_signed_head *is)
{
	return json_signed_head_take(head, is, NULL) == E_OK &&
	       pki_head_check(v, is, NULL) == E_OK;
}

/* head: as a server showed it.  One that does not vouch for v leaves the last
 * that did. */
static enum code save(
    struct session *s, const struct ca_view *v, json_t *head, struct err *e)
{
	json_t *entries, *all;
	size_t settled = entries_answer_read(s->kept).n - count_followed(s);
	size_t followed = 0;
	char *text = NULL;
	enum code rc =
	    json_trust(ca_replay_state(s->trust), 0, SIZE_MAX, &entries, e);

	if (rc != E_OK)
		return rc;
	if (!vouches(head, v, &(struct ca_signed_head){0}))
		head = entries_answer_read(s->kept).signed_head;
	if (s->following && json_array_size(entries) > settled)
		followed = json_array_size(entries) - settled;
	all = json_pack("{s:o, s:O?, s:o*}", "entries", entries, "signed", head,
	    "followed", followed > 0 ? json_u64(followed) : NULL);
	if (all == NULL)
		return err_nomem(e);
	if (!json_equal(all, s->kept)) {
		text = json_dumps(all, JSON_COMPACT);
		rc = text == NULL ? err_nomem(e)
				  : datadir_put(s->dir, SESSION_TRUST,
					span_str(text), 0644, e);
	}
	s->learned |= rc == E_OK &&
		      json_array_size(entries) > entries_answer_read(s->kept).n;
	free(text);
	json_decref(s->kept);
	s->kept = all;
	return rc;
}

/* ---- What the servers have ---- */

static uint64_t newest(struct session *s)
{
	return ca_applied(ca_replay_state(s->trust));
}

static enum code fetch_part(struct session *s, json_t **out, struct err *e)
{
	char path[100];
	enum code rc;

	snprintf(path, sizeof(path), "/v1/trust?after=%llu&consistency=%s",
	    (unsigned long long)newest(s), session_consistency(s));
	rc = session_why(s, client_get_json(s->client, path, out, e), e);
	s->shown_by = client_answered(s->client);
	return rc;
}

/* Until a server has no more; everything acknowledged is among it.  *head: the
 * newest that was signed, as it says; the caller drops it. */
static enum code fetch(struct session *s, json_t **head, struct err *e)
{
	struct entries_answer page;
	json_t *o;
	enum code rc;

	do {
		if ((rc = fetch_part(s, &o, e)) != E_OK)
			return rc;
		page = entries_answer_read(o);
		rc = json_trust_take(s->trust, page.entries, e);
		json_decref(*head);
		*head = json_incref(page.signed_head);
		json_decref(o);
	} while (rc == E_OK && page.n > 0);
	return rc == E_OK || rc == E_UNSUPPORTED
		   ? rc
		   : err_wrap(e, rc,
			 "a server sent a trust entry without an authorized "
			 "signature (or " SESSION_TRUST
			 " holds such an entry from another server)");
}

static enum code check_root_der(
    const struct ca_view *v, struct span der, struct err *e)
{
	uint8_t sum[SHA256_LEN];

	sha256_of(sum, der);
	if (ca_view_had_root(v, sum))
		return E_OK;
	return err_set(e, E_DENIED,
	    "the trust entries belong to a different root; for a log from "
	    "before a root rotation, use a copy of the operator directory from "
	    "that time, or one with that root as root.pem (--identity)");
}

enum code trust_check_root(
    const struct ca_view *v, struct span root_pem, struct err *e)
{
	CLEANUP(buf_free) struct buf der = {0};
	enum code rc = pki_pem_first(root_pem, "CERTIFICATE", &der, e);

	return rc == E_OK ? check_root_der(v, buf_span(&der), e) : rc;
}

enum code trust_check_root_file(
    const struct ca_view *v, const char *path, struct err *e)
{
	const struct certfile_item *it = NULL;
	CLEANUP(certfile_free) struct certfile f = {0};
	enum code rc = certfile_read(&f, path, CERTFILE_SMALL, e);

	if (rc == E_OK && (rc = certfile_need(&f, CERTFILE_CERT, e)) == E_OK) {
		while ((it = certfile_next(&f, CERTFILE_CERT, it)) != NULL &&
		       (rc = check_root_der(v, it->der, e)) != E_OK)
			err_wrap(e, rc, "%s", path);
	}
	return rc;
}

static bool has_root(const struct session *s, const struct ca_view *v)
{
	CLEANUP(buf_free) struct buf der = {0};

	return pki_pem_first(
		   buf_span(&s->root_pem), "CERTIFICATE", &der, NULL) == E_OK &&
	       span_eq(buf_span(&der), v->root_cert);
}

/* The folder trusts the root that took over, as the one before says.  What else
 * is in the file stays: a proxy's, say. */
static enum code keep_root(
    struct session *s, const struct ca_view *v, struct err *e)
{
	static const char end[] = "-----END CERTIFICATE-----\n";
	struct span had = buf_span(&s->root_pem);
	struct buf pem = {0};
	const uint8_t *rest;
	enum code rc;

	if (has_root(s, v) || s->key == NULL)
		return E_OK;
	rest = memmem(had.p, had.len, end, sizeof(end) - 1);
	rc = pki_pem_add(&pem, "CERTIFICATE", v->root_cert, e);
	if (rc == E_OK && rest != NULL) {
		rest += sizeof(end) - 1;
		buf_add(&pem, rest, had.len - (size_t)(rest - had.p));
		rc = buf_check(&pem, e);
	}
	if (rc == E_OK)
		rc = datadir_put(s->dir, "root.pem", buf_span(&pem), 0644, e);
	buf_free(&s->root_pem);
	s->root_pem = pem;
	return rc;
}

static enum code keep(
    struct session *s, const struct ca_view *v, json_t *head, struct err *e)
{
	enum code rc = save(s, v, head, e);

	if (rc != E_OK && (s->urgent || access(s->dir, W_OK) != 0))
		s->unkept = true;
	/* On a full disk every read tries again, because this command may yet
	 * activate a new root, and that must not go unrecorded. */
	if (rc != E_OK &&
	    (s->unkept || (rc == E_EXHAUSTED && has_root(s, v)))) {
		if (!s->unsaved)
			(void)fprintf(s->err,
			    "quorate: warning: " SESSION_TRUST
			    " cannot be saved in the operator directory, which "
			    "is full or read-only.\n");
		s->unsaved = true;
		return E_OK;
	}
	if (rc == E_OK && s->key != NULL)
		rc = root_key_follow(s->dir, v->root_cert, e);
	return rc == E_OK ? keep_root(s, v, e) : rc;
}

static enum code catch_up(struct session *s, json_t **head, struct err *e)
{
	enum code rc = fetch(s, head, e);

	s->asked = rc == E_OK;
	return rc == E_OK ? check_kept(s, e) : rc;
}

static enum code read_trust(
    struct session *s, const struct ca_view **out, struct err *e)
{
	struct ca_signed_head is;
	json_auto_t *head = NULL;
	enum code rc = E_OK;
	bool vouched, is_first = !s->asked;

	if (s->supposed != NULL)
		return session_keep_view(s, s->supposed, out, e);
	if (s->trust == NULL) {
		rc = ca_replay_open(&s->trust, pki_ca_crypto(), e);
		if (rc == E_OK)
			rc = load(s, e);
	}
	if (rc == E_OK)
		rc = catch_up(s, &head, e);
	/* A majority has also signed the side of a split brain that loses. */
	if ((rc == E_CONFLICT || rc == E_DENIED) && is_first && !s->following &&
	    count_followed(s) > 0 && (rc = unfollow(s, e)) == E_OK)
		rc = catch_up(s, &head, e);
	if (rc == E_OK)
		rc = session_keep_view(s, s->trust, out, e);
	if (rc == E_OK) {
		rc = trust_check_root(*out, buf_span(&s->root_pem), e);
		if (rc != E_OK)
			err_wrap(e, rc, "%s/root.pem", s->dir);
	}
	s->verified = rc == E_OK;
	vouched = rc == E_OK && !s->unkept && vouches(head, *out, &is);
	if (vouched)
		newest_head_note(s, &is.head);
	if (rc == E_OK && !s->unkept && !s->following)
		rc = keep(s, *out, head, e);
	/* A mere look at a copy, as in a drill, must not redirect the
	 * directory. */
	if (rc == E_OK && !s->unkept && s->key != NULL &&
	    (!s->following || s->listed ||
		!servers_file_is_of_removed(s, *out))) {
		servers_file_follow(s, *out, s->proved || vouched);
		servers_expected_prune(s, *out);
		/* It has asked one node, perhaps a stolen one, for its own
		 * state, and nobody would see a conflict. */
		if (s->following && vouched)
			rc = keep(s, *out, head, e);
	}
	return rc;
}

/* A revocation or a read goes on if the node does not say who is suspended.
 * Before a change of trust, checks_run asks again and insists. */
enum code session_trust(
    struct session *s, const struct ca_view **out, struct err *e)
{
	bool is_first = !s->asked;
	enum code rc = read_trust(s, out, e);

	if (rc != E_OK)
		return rc;
	if (is_first && s->key != NULL && !s->urgent && !s->following)
		(void)!standing_ask(s, &(struct err){0});
	*out = standing_view(s, *out);
	return E_OK;
}

void session_follow(struct session *s)
{
	const struct ca_view *v;

	if (s->key == NULL || s->unkept || (s->asked && !s->proved) ||
	    !(s->answered || client_was_answered(s->client)))
		return;
	s->following = true;
	(void)!session_trust(s, &v, NULL);
	s->following = false;
}

enum code session_known(
    struct session *s, const struct ca_view **out, struct err *e)
{
	enum code rc;

	s->unkept = true;
	rc = session_trust(s, out, e);
	return rc != E_OK && s->trust != NULL &&
		       session_keep_view(s, s->trust, out, NULL) == E_OK
		   ? E_OK
		   : rc;
}

/* ---- Is it the newest? (session_confirm) ---- */

enum code session_check_mark(struct session *s, const json_t *o,
    uint64_t number, const char *server, struct err *e)
{
	struct ca_signed_head head;
	const struct ca_view *v;
	enum code rc = s->supposed != NULL ? ca_replay_view(s->trust, &v, e)
					   : session_seen(s, &v, e);

	if (rc != E_OK)
		return rc;
	rc = json_signed_head_take(o, &head, e);
	if (rc == E_OK && head.head.mark != number)
		rc = err_set(
		    e, E_DENIED, "it does not contain the requested nonce");
	if (rc == E_OK)
		rc = pki_head_check(v, &head, e);
	if (rc == E_OK)
		s->confirmed_ms = head.head.time_ms;
	if (rc == E_STALE)
		return err_set(e, rc,
		    "a majority signed a different trust configuration than %s "
		    "shows: either it is changing right now, or that server is "
		    "hiding recent changes; retry, or try another node "
		    "(--server)",
		    s->shown_by);
	return rc == E_OK ? rc
			  : err_wrap(e, rc,
				"%s returned a tree head that is not freshly "
				"signed by a majority, so it may be "
				"compromised; try another node (--server)",
				server);
}

enum code session_confirm(struct session *s, json_t **head, struct err *e)
{
	uint64_t number = random_u64() | 1; /* 0 is none */
	char body[60];
	struct client_request r = {
	    .method = "POST", .path = "/v1/mark", .type = "application/json"};
	CLEANUP(client_answer_free) struct client_answer answer = {0};
	enum code rc;

	snprintf(body, sizeof(body), "{\"number\":\"%llu\"}",
	    (unsigned long long)number);
	r.body = span_str(body);
	*head = NULL;
	if ((rc = session_call(s, &r, &answer, e)) == E_OK)
		rc = client_answer_json(&answer, head, e);
	if (rc == E_UNAVAILABLE)
		err_wrap(e, rc,
		    "a majority of the nodes must confirm the current trust "
		    "configuration and log position; start them first");
	if (rc == E_OK)
		rc = session_keep(s, *head, e);
	return rc == E_OK ? session_check_mark(
				s, *head, number, client_answered(s->client), e)
			  : rc;
}
