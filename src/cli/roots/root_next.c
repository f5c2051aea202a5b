/* root_next.c -- Makes, keeps and checks the next root of a rotation. */
#include "cli/roots/root_next.h"

#include <string.h>

#include "ca/apply/upgrade.h"
#include "cli/change/precheck.h"
#include "cli/keys/ca_key.h"
#include "cli/roots/new_root.h"
#include "cli/session/root_key.h"
#include "datadir/datadir.h"
#include "pki/foreign/upstream.h"
#include "pki/root.h"

#define NEXT_OPTIONS "next-root.options" /* counts only beside NEXT_CSR */
#define AFTER_STEP_1 "after step 1, which made the new root"

void root_next_free(struct root_next *n)
{
	buf_free(&n->cert);
	EVP_PKEY_free(n->key);
	corporate_free(&n->corporate);
	buf_free(&n->subject);
	kept_options_free(&n->options);
}

static bool given(const struct cli_args *a, const char *option)
{
	return cli_value(a, option) != NULL;
}

/* ---- What the directory has ---- */

enum code root_next_read(struct root_next *n, const struct cli_args *a,
    struct session *s, struct err *e)
{
	CLEANUP(buf_free) struct buf pem = {0};
	enum code rc = root_key_catch_up(a, s, e);

	if (rc == E_OK)
		rc = datadir_get(root_key_dir(a, s), NEXT_CERT, &pem, e);
	if (rc == E_OK)
		rc = pki_pem_first(buf_span(&pem), "CERTIFICATE", &n->cert, e);
	else if (rc == E_NOTFOUND)
		rc = E_OK;
	return rc;
}

/* The index of the first trust entry with those bytes; or 0. */
static uint64_t first_with(const struct session *s, struct span der)
{
	struct ca_trust_entry t = {0};

	while (
	    ca_trust_next(ca_replay_state(s->trust), t.index, &t, NULL) == E_OK)
		if (memmem(t.raw.p, t.raw.len, der.p, der.len) != NULL)
			return t.index;
	return 0;
}

bool root_has_new_key(struct session *s)
{
	const struct ca_view *v;
	uint64_t index;

	return session_seen(s, &v, NULL) == E_OK &&
	       (index = first_with(s, v->root.spki)) != 0 &&
	       index == first_with(s, v->root_cert);
}

/* A next root that stands in the log, and is known no more, was withdrawn: by
 * an order, or from another folder, and maybe for its key leaked.  One that
 * never got there stays, for an order may still name it. */
static enum code forget_withdrawn(
    const struct session *s, struct buf *der, struct err *e)
{
	const struct ca *log = ca_replay_state(s->trust);
	struct ca_trust_entry t = {0};
	enum code rc = E_OK;

	while (
	    der->len > 0 && (rc = ca_trust_next(log, t.index, &t, e)) == E_OK)
		if (memmem(t.raw.p, t.raw.len, der->p, der->len) != NULL)
			buf_clear(der);
	return rc == E_NOTFOUND ? E_OK : rc;
}

/* Has the key of the stored CSR been announced?  E_NOTFOUND: there is no CSR.
 */
static enum code csr_is_used(const struct session *s, bool *used, struct err *e)
{
	CLEANUP(buf_free) struct buf pem = {0};
	struct pki_csr csr = {0};
	enum code rc = datadir_get(s->key_dir, NEXT_CSR, &pem, e);

	if (rc == E_OK && (rc = pki_csr_parse(buf_span(&pem), &csr, e)) != E_OK)
		(void)err_wrap(e, rc, "%s/" NEXT_CSR, s->key_dir);
	if (rc == E_OK)
		rc = forget_withdrawn(s, &csr.spki, e);
	*used = csr.spki.len == 0;
	pki_csr_free(&csr);
	return rc;
}

static enum code drop_request(const struct session *s, struct err *e)
{
	enum code rc = datadir_drop(s->key_dir, NEXT_OPTIONS, e);

	return rc == E_OK ? datadir_drop(s->key_dir, NEXT_CSR, e) : rc;
}

enum code root_next_drop_csr(const struct session *s, struct err *e)
{
	struct err ignored = {0};
	bool used;

	return csr_is_used(s, &used, &ignored) == E_OK && used
		   ? drop_request(s, e)
		   : E_OK;
}

/* Does the next key wait for the answer to a CSR? */
static enum code is_waiting(const struct session *s, bool *waits, struct err *e)
{
	bool used = true;
	enum code rc =
	    datadir_has(s->key_dir, NEXT_KEY) ? csr_is_used(s, &used, e) : E_OK;

	*waits = !used;
	return rc == E_NOTFOUND ? E_OK : rc;
}

static enum code survey(struct root_next *n, const struct cli_args *a,
    struct session *s, const struct ca_view **v, bool *waits, struct err *e)
{
	enum code rc = session_seen(s, v, e);

	if (rc == E_OK && (given(a, "--csr") || given(a, "--chain")))
		rc = ca_level_check(
		    (*v)->level, CA_LEVEL_1_1, "a subordinate CA", e);
	if (rc == E_OK)
		rc = is_waiting(s, waits, e);
	if (rc == E_OK)
		rc = kept_options_take(&n->options, a, s->key_dir, NEXT_OPTIONS,
		    *waits ? KEPT_OPEN : KEPT_NOTHING, e);
	if (rc == E_OK)
		rc = new_root_subject(
		    &n->subject, ROOT_SPEC(&n->options.args), e);
	return rc == E_OK ? forget_withdrawn(s, &n->cert, e) : rc;
}

/* The current root's type.  An adopted key may be one that is no longer made.
 */
static uint32_t kind_after(const struct ca_view *v)
{
	uint32_t kind = ca_key_kind(v->root.spki);

	if ((kind & CA_ROOT_KINDS_NEW) != 0)
		return kind;
	return kind == CA_KEY_RSA2048 ? CA_KEY_RSA3072 : CA_KEY_P256;
}

static void warn_other_key(const struct cli_args *a, const struct session *s,
    const struct ca_view *v, const struct operator_token_key *key)
{
	enum key_place place =
	    ca_key_place_in(s->key_dir, ROOT_KEY, CA_LEVEL_1_2);

	if (!given(a, "--key") &&
	    pki_key_kind(key->key) != ca_key_kind(v->root.spki))
		fputs("Warning: the new root's key is of another type than the "
		      "current one's; --key chooses it.\n",
		    a->err);
	if (key->uri == NULL && (place == PLACE_HSM || place == PLACE_KMS))
		fputs("Warning: the new root's key goes into a file, unlike "
		      "the current one; --root-key names an HSM or KMS.\n",
		    a->err);
}

/* An HSM or KMS gives the key that it has under that name. */
static enum code warn_used_key(
    const struct session *s, EVP_PKEY *key, struct err *e)
{
	CLEANUP(buf_free) struct buf spki = {0};
	enum code rc = pki_key_spki(&spki, key, e);

	if (rc == E_OK)
		rc = forget_withdrawn(s, &spki, e);
	if (rc == E_OK && spki.len == 0)
		fputs("Warning: this key is or was in use in the trust domain, "
		      "so the rotation brings no new key, and this one must "
		      "not be destroyed. For a new one, give --root-key "
		      "another name.\n",
		    s->err);
	return rc;
}

static enum code make_key(struct root_next *n, const struct cli_args *a,
    struct session *s, const struct ca_view *v, struct err *e)
{
	struct operator_token_key key = {0};
	CLEANUP(pki_wipe) struct buf phrase = {0};
	/* The next key goes beside the current one.  Only a request can be made
	 * in an operator directory that lacks it. */
	enum code rc = !given(a, "--csr") ? root_key_need(a, s, e) : E_OK;

	if (rc == E_OK)
		rc = ca_key_take(
		    ROOT_SPEC(a), v->level, kind_after(v), &key, NULL, e);
	n->key = key.key;
	if (rc == E_OK && (rc = warn_used_key(s, key.key, e)) == E_OK)
		warn_other_key(a, s, v, &key);
	if (rc == E_OK && key.uri == NULL) {
		fputs(
		    given(a, "--passphrase-file")
			? "The new root's key gets the passphrase in "
			  "--passphrase-file. To give it another, run quorate "
			  "root change-passphrase after step 2.\n"
			: "The new root gets its own key and its own "
			  "passphrase.\n",
		    a->err);
		rc = passphrase_get(
		    a, root_key_name(NEXT_KEY), true, &phrase, e);
	}
	if (rc == E_OK)
		rc = datadir_drop(s->key_dir, NEXT_CERT, e);
	if (rc == E_OK)
		rc = drop_request(s, e);
	if (rc == E_OK)
		rc = key.uri != NULL ? datadir_put(s->key_dir, NEXT_KEY,
					   span_str(key.uri), 0600, e)
				     : root_key_put(s->key_dir, NEXT_KEY,
					   n->key, buf_span(&phrase), false, e);
	return rc;
}

static enum code store_cert(
    const struct root_next *n, const struct session *s, struct err *e)
{
	CLEANUP(buf_free) struct buf pem = {0};
	enum code rc = pki_pem_add(&pem, "CERTIFICATE", buf_span(&n->cert), e);

	if (rc == E_OK)
		rc =
		    datadir_put(s->key_dir, NEXT_CERT, buf_span(&pem), 0644, e);
	return rc;
}

static void warn_same_name(
    const struct cli_args *a, const struct ca_view *v, struct span subject)
{
	struct chain_identity root;

	if (chain_identity_of(v->root_cert, &root) &&
	    span_eq(root.subject, subject))
		fputs("Warning: the new CA has the subject of the current one. "
		      "ztunnel (ambient mode) picks CRLs by name, and may "
		      "refuse connections during the rotation; prefer another "
		      "subject, such as one that ends in G2.\n",
		    a->err);
}

/* ---- Before step 1 ---- */

enum code root_next_request(struct root_next *n, const struct cli_args *a,
    struct session *s, struct err *e)
{
	const struct ca_view *v;
	bool waits = false;
	enum code rc = survey(n, a, s, &v, &waits, e);

	if (rc == E_OK)
		rc = waits || n->cert.len > 0
			 ? new_root_reopen(
			       ROOT_SPEC(a), s->key_dir, NEXT_KEY, &n->key, e)
			 : make_key(n, a, s, v, e);
	if (rc == E_OK)
		rc = datadir_put(s->key_dir, NEXT_OPTIONS,
		    span_str(n->options.text), 0600, e);
	if (rc != E_OK)
		return rc;
	warn_same_name(a, v, buf_span(&n->subject));
	return csr_write(a,
	    &(struct csr_request){.key = n->key,
		.subject = buf_span(&n->subject),
		.dir = s->key_dir,
		.admin = s->dir,
		.key_file = NEXT_KEY,
		.copy = NEXT_CSR,
		.command = "quorate root rotate"},
	    e);
}

/* ---- Step 1 ---- */

static enum code check_chain(struct root_next *n, const struct cli_args *a,
    struct session *s, const struct ca_view *v, struct err *e)
{
	CLEANUP(buf_free) struct buf spki = {0};
	enum code rc = corporate_read(&n->corporate, ROOT_SPEC(a), e);

	if (rc == E_OK)
		rc = corporate_recall(&n->corporate, s, &v->upstream, false, e);
	if (rc == E_OK)
		rc = new_root_reopen(
		    ROOT_SPEC(a), s->key_dir, NEXT_KEY, &n->key, e);
	if (rc == E_OK)
		rc = pki_key_spki(&spki, n->key, e);
	if (rc == E_OK)
		rc = corporate_check(&n->corporate, ROOT_SPEC(a),
		    &(struct corporate_for){.spki = buf_span(&spki),
			.trust_domain = v->trust_domain,
			.view = v,
			.before = &v->upstream},
		    e);
	return rc;
}

/* A stored certificate that fits the chain stays: an order may name it. */
static enum code prepare_subordinate(struct root_next *n,
    const struct cli_args *a, struct session *s, const struct ca_view *v,
    struct err *e)
{
	struct chain_identity cert;
	struct err why = {0};
	enum code rc = check_chain(n, a, s, v, e);

	if (rc != E_OK || pki_upstream_links(
			      buf_span(&n->cert), &n->corporate.upstream, &why))
		return rc;
	buf_clear(&n->cert);
	rc = corporate_root(&n->cert, &n->corporate, ROOT_SPEC(a), n->key,
	    buf_span(&n->subject), e);
	if (rc == E_OK && chain_identity_of(buf_span(&n->cert), &cert))
		warn_same_name(a, v, cert.subject);
	return rc == E_OK ? store_cert(n, s, e) : rc;
}

/* An earlier run made the next root, and an order may name it. */
static enum code check_stored(struct root_next *n, const struct cli_args *a,
    const struct session *s, struct err *e)
{
	struct chain_identity next;

	if (n->subject.len > 0 &&
	    chain_identity_of(buf_span(&n->cert), &next) &&
	    !span_eq(next.subject, buf_span(&n->subject)))
		return err_set(e, E_CONFLICT,
		    "%s/" NEXT_CERT " already holds the root of an earlier "
		    "command, with another subject. Leave out --subject; or, "
		    "to give up that root, remove the file",
		    s->key_dir);
	return given(a, "--key") || given(a, "--root-key")
		   ? new_root_reopen(
			 ROOT_SPEC(a), s->key_dir, NEXT_KEY, &n->key, e)
		   : E_OK;
}

static enum code prepare_self_signed(struct root_next *n,
    const struct cli_args *a, struct session *s, const struct ca_view *v,
    struct err *e)
{
	enum code rc;

	if (v->upstream.certs_n > 0 && !cli_flag(a, "--self-signed"))
		return err_set(e, E_CONFLICT,
		    "the root is under a corporate CA; give --subject DN --csr "
		    "FILE to request a certificate for a new key, or "
		    "--self-signed to leave that CA. To keep the key, run "
		    "quorate root renew");
	if (n->cert.len > 0 && datadir_has(s->key_dir, NEXT_KEY))
		return check_stored(n, a, s, e);
	buf_clear(&n->cert);
	rc = make_key(n, a, s, v, e);
	if (rc == E_OK)
		rc = new_root_self_signed(&n->cert, n->key,
		    buf_span(&n->subject), v->trust_domain, e);
	if (rc == E_OK)
		warn_same_name(a, v, buf_span(&n->subject));
	return rc == E_OK ? store_cert(n, s, e) : rc;
}

enum code root_next_prepare(struct root_next *n, const struct cli_args *a,
    struct session *s, struct err *e)
{
	const struct ca_view *v;
	bool waits = false;
	enum code rc = survey(n, a, s, &v, &waits, e);

	if (rc != E_OK)
		return rc;
	if (waits && !given(a, "--chain"))
		return err_set(e, E_CONFLICT,
		    "%s/" NEXT_KEY " waits for its certificate; give --chain "
		    "FILE --crl FILE, or remove that file to give up the "
		    "request",
		    s->key_dir);
	if (!waits && given(a, "--chain"))
		return err_set(e, E_NOTFOUND,
		    "%s holds no new key that waits for a certificate; start "
		    "with quorate root rotate --subject DN --csr FILE. A "
		    "certificate for the current key goes to quorate root "
		    "renew",
		    s->key_dir);
	return waits ? prepare_subordinate(n, &n->options.args, s, v, e)
		     : prepare_self_signed(n, a, s, v, e);
}

/* ---- Later steps ---- */

enum code root_next_request_again(struct root_next *n, const struct cli_args *a,
    struct session *s, struct span announced, struct err *e)
{
	struct chain_identity next;
	enum code rc = csr_place_check(a, e);

	if (rc != E_OK)
		return rc;
	if (!span_eq(buf_span(&n->cert), announced) ||
	    !chain_identity_of(announced, &next))
		return err_set(e, E_NOTFOUND,
		    "%s lacks the announced root: give the directory that "
		    "has " NEXT_KEY " and " NEXT_CERT " with --root-key-dir",
		    s->key_dir);
	if ((rc = new_root_reopen(
		 ROOT_SPEC(a), s->key_dir, NEXT_KEY, &n->key, e)) != E_OK)
		return rc;
	return csr_write(a,
	    &(struct csr_request){.key = n->key,
		.subject = next.subject,
		.key_id = next.key_id,
		.dir = s->key_dir,
		.admin = s->dir,
		.key_file = NEXT_KEY,
		.command = "quorate root rotate"},
	    e);
}

/* The announced root's upstream, with what the options change. */
static enum code check_announced(struct corporate *c, const struct cli_args *a,
    struct session *s, const struct ca_view *v, bool quiet, struct err *e)
{
	const struct ca_bundle *b = ca_view_bundle(v, v->trust_domain);
	struct chain_identity next;
	enum code rc =
	    corporate_recall(c, s, &b->upstream, c->offer.certs_n == 0, e);

	if (rc != E_OK)
		return rc;
	if (!chain_identity_of(b->certs[0], &next))
		return err_set(e, E_INTERNAL, "the next root is malformed");
	rc = corporate_check(c, ROOT_SPEC(a),
	    &(struct corporate_for){.spki = next.spki,
		.trust_domain = v->trust_domain,
		.view = v,
		.before = &b->upstream,
		.quiet = quiet},
	    e);
	return rc != E_OK || pki_upstream_links(b->certs[0], &c->upstream, e)
		   ? rc
		   : E_INVAL;
}

static bool offers(const struct corporate *c, struct span cert)
{
	for (size_t i = 0; i < c->offer.certs_n; i++)
		if (span_eq(c->offer.certs[i], cert))
			return true;
	return false;
}

static bool has_der(const struct certfile *f, struct span der)
{
	for (size_t i = 0; i < f->n; i++)
		if (span_eq(f->items[i].der, der))
			return true;
	return false;
}

/* May one of the offered CRLs be new to the nodes? */
static bool brings_crl(struct session *s, const struct chain_offer *o)
{
	CLEANUP(certfile_free) struct certfile published = {0};
	bool known = precheck_fetch_crls(s, &published, NULL) == E_OK;

	for (size_t i = 0; known && i < o->crls_n; i++)
		known = has_der(&published, o->crls[i]);
	return !known;
}

enum code root_next_compare(struct root_next *n, const struct cli_args *a,
    struct session *s, bool *newer, struct err *e)
{
	const struct ca_view *v;
	const struct ca_bundle *b;
	const struct ca_upstream *u;
	struct ca_upstream wanted;
	enum code rc = session_seen(s, &v, e);

	*newer = false;
	if (rc != E_OK)
		return rc;
	b = ca_view_bundle(v, v->trust_domain);
	u = b->of == CA_BUNDLE_NEXT ? &b->upstream : &v->upstream;
	if (given(a, "--csr") || (u->certs_n > 0 ? cli_flag(a, "--self-signed")
						 : given(a, "--chain")))
		return err_set(e, E_CONFLICT,
		    "another root rotation is in progress; continue it with "
		    "quorate root rotate alone%s",
		    b->of == CA_BUNDLE_NEXT
			? ", or cancel it with quorate root withdraw"
			: "");
	option_warn_unused(a, "--key", AFTER_STEP_1);
	option_warn_unused(a, "--root-key", AFTER_STEP_1);
	option_warn_unused(a, "--subject", AFTER_STEP_1);
	if (!given(a, "--chain"))
		return E_OK;
	wanted = *u;
	if ((rc = corporate_read(&n->corporate, ROOT_SPEC(a), e)) != E_OK ||
	    (rc = corporate_settings(&wanted, ROOT_SPEC(a), e)) != E_OK)
		return rc;
	if (offers(&n->corporate, u->certs[0]) && corporate_same(&wanted, u)) {
		if (brings_crl(s, &n->corporate.offer))
			option_warn_unused(a, "--crl",
			    "once its chain is installed; give a newer CRL to "
			    "quorate "
			    "crl upload");
		return E_OK;
	}
	if (b->of != CA_BUNDLE_NEXT)
		return err_set(e, E_CONFLICT,
		    "the new root is already active, with another certificate "
		    "or other settings; change them with quorate root renew, "
		    "and continue with quorate root rotate alone");
	*newer = true;
	return check_announced(&n->corporate, a, s, v, false, e);
}

enum code root_next_recheck(
    const struct cli_args *a, struct session *s, struct err *e)
{
	struct corporate c = {0};
	const struct ca_view *v;
	enum code rc = session_seen(s, &v, e);

	if (rc != E_OK ||
	    ca_view_bundle(v, v->trust_domain)->upstream.certs_n == 0)
		return rc;
	rc = check_announced(&c, a, s, v, true, e);
	corporate_free(&c);
	return rc == E_OK
		   ? rc
		   : err_wrap(e, rc, "the new root cannot take over now");
}
