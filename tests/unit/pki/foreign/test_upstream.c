/* A root under a corporate CA: what apply takes, and which chains follow.  The
 * keys are real, and OpenSSL verifies the chains. */
#include "../help.h"

#include "ca/state/mem.h"
#include "../domain.h"
#include "pki/chain.h"
#include "pki/issuer_keys.h"

#define DAY_S (24 * 3600L)
#define DAY_MS (DAY_S * 1000ULL)
#define T0_S ((time_t)(DOMAIN_T0 / 1000))
#define KEPT_MAX 256

static struct domain d;
static struct mem mem;
static struct ca *ca;
static uint64_t now_ms;
static char why[200];

/* ---- Other CAs ---- */

struct authority {
	EVP_PKEY *key;
	struct span cert;
};
static struct authority top, issuing, other_top, ours, next;

static struct buf kept[KEPT_MAX];
static size_t kept_n;

static struct buf *keep(void)
{
	assert_true(kept_n < KEPT_MAX);
	return &kept[kept_n++];
}

/* Frees der. */
static struct span keep_der(uint8_t *der, int len)
{
	struct buf *b = keep();

	assert_true(len > 0 && buf_add(b, der, (size_t)len));
	OPENSSL_free(der);
	return buf_span(b);
}

static X509 *parse(struct span der)
{
	X509 *x = d2i_X509(NULL, &der.p, (long)der.len);

	assert_non_null(x);
	return x;
}

static void add_ext(X509 *x, int nid, const char *value)
{
	X509_EXTENSION *ext = X509V3_EXT_conf_nid(NULL, NULL, nid, value);

	assert_int_equal(X509_add_ext(x, ext, -1), 1);
	X509_EXTENSION_free(ext);
}

struct terms {
	const char *name;        /* NULL: that of the CA's own certificate */
	const char *key_id;      /* NULL: the same */
	const char *constraints; /* NULL: no path length */
	long days;               /* 0: 3650 */
};

/* by NULL: it signs itself. */
static struct span certify(
    const struct authority *of, const struct authority *by, struct terms t)
{
	static long serial;
	X509 *x = X509_new(), *own = of->cert.len > 0 ? parse(of->cert) : NULL;
	X509 *above = by != NULL ? parse(by->cert) : NULL;
	uint8_t *der = NULL;
	int len;

	X509_set_version(x, X509_VERSION_3);
	ASN1_INTEGER_set(X509_get_serialNumber(x), ++serial);
	if (t.name != NULL)
		X509_NAME_add_entry_by_txt(X509_get_subject_name(x), "CN",
		    MBSTRING_ASC, (const uint8_t *)t.name, -1, -1, 0);
	else
		X509_set_subject_name(x, X509_get_subject_name(own));
	X509_set_issuer_name(x, X509_get_subject_name(by != NULL ? above : x));
	ASN1_TIME_set(X509_getm_notBefore(x), T0_S - 10 * DAY_S);
	ASN1_TIME_set(X509_getm_notAfter(x),
	    T0_S + (t.days != 0 ? t.days : 3650) * DAY_S);
	X509_set_pubkey(x, of->key);
	add_ext(x, NID_basic_constraints,
	    t.constraints != NULL ? t.constraints : "critical,CA:TRUE");
	add_ext(x, NID_key_usage, "critical,keyCertSign,cRLSign");
	if (t.key_id != NULL)
		add_ext(x, NID_subject_key_identifier, t.key_id);
	else if (own != NULL)
		X509_add1_ext_i2d(x, NID_subject_key_identifier,
		    (void *)X509_get0_subject_key_id(own), 0, 0);
	assert_true(
	    X509_sign(x, (by != NULL ? by : of)->key, EVP_sha256()) > 0);
	len = i2d_X509(x, &der);
	X509_free(x);
	X509_free(own);
	X509_free(above);
	return keep_der(der, len);
}

static struct authority authority(const char *name, const struct authority *by)
{
	struct authority a = {0};

	MUST(pki_key_new(CA_KEY_P256, &a.key, &err));
	a.cert = certify(&a, by, (struct terms){.name = name});
	return a;
}

/* lists: a certificate, or empty. */
static struct span crl_by(
    const struct authority *by, long number, struct span lists)
{
	ASN1_TIME *from = ASN1_TIME_set(NULL, T0_S - DAY_S + number);
	ASN1_TIME *until = ASN1_TIME_set(NULL, T0_S + 30 * DAY_S);
	ASN1_INTEGER *n = ASN1_INTEGER_new();
	X509_CRL *crl = X509_CRL_new();
	X509 *x = parse(by->cert);
	uint8_t *der = NULL;
	int len;

	X509_CRL_set_version(crl, X509_CRL_VERSION_2);
	X509_CRL_set_issuer_name(crl, X509_get_subject_name(x));
	X509_CRL_set1_lastUpdate(crl, from);
	X509_CRL_set1_nextUpdate(crl, until);
	ASN1_INTEGER_set(n, number);
	X509_CRL_add1_ext_i2d(crl, NID_crl_number, n, 0, 0);
	if (lists.len > 0) {
		X509_REVOKED *row = X509_REVOKED_new();

		X509_free(x);
		x = parse(lists);
		X509_REVOKED_set_serialNumber(row, X509_get_serialNumber(x));
		X509_REVOKED_set_revocationDate(row, from);
		X509_CRL_add0_revoked(crl, row);
	}
	assert_true(X509_CRL_sign(crl, by->key, EVP_sha256()) > 0);
	len = i2d_X509_CRL(crl, &der);
	X509_CRL_free(crl);
	X509_free(x);
	ASN1_INTEGER_free(n);
	ASN1_TIME_free(from);
	ASN1_TIME_free(until);
	return keep_der(der, len);
}

static struct ca_upstream under_issuing(
    const struct authority *of, struct terms t)
{
	return (struct ca_upstream){
	    .certs = {certify(of, &issuing, t), issuing.cert, top.cert},
	    .certs_n = 3,
	    .crls = {
		crl_by(&issuing, 5, SPAN_EMPTY), crl_by(&top, 5, SPAN_EMPTY)}};
}

static struct ca_upstream under_other(const struct authority *of)
{
	return (struct ca_upstream){
	    .certs = {certify(of, &other_top, (struct terms){0}),
		other_top.cert},
	    .certs_n = 2,
	    .crls = {crl_by(&other_top, 5, SPAN_EMPTY)}};
}

/* ---- The log ---- */

static enum ca_outcome apply(const struct buf *raw)
{
	static struct ca_entry entry;
	struct wire_memory *m = NULL;
	struct ca_result r = {0};

	MUST(wire_entry_decode(buf_span(raw), &entry, &m, &err));
	MUST(ca_apply(ca, ca_applied(ca) + 1, &entry, buf_span(raw), &r, &err));
	wire_free(m);
	memcpy(why, r.why, sizeof(why));
	return r.outcome;
}

/* Valid until the next entry. */
static const struct ca_view *view(void)
{
	static struct ca_view *v;
	static const struct ca *of;

	if (v == NULL || of != ca || kept_n == 0 ||
	    v->applied != ca_applied(ca)) {
		ca_view_unref(v);
		v = NULL;
		of = ca;
		if (kept_n > 0)
			MUST(ca_view_load(ca, &v, &err));
	}
	return v;
}

/* Any refusal of it has the outcome that 1.0 would give. */
static enum ca_outcome genesis(struct ca_upstream u)
{
	FREED struct buf raw = {0};

	d.upstream = u;
	domain_genesis(&d, &raw, SIGN_WELL);
	return apply(&raw);
}

static enum ca_outcome order(const struct ca_admin *c)
{
	struct domain_envelope env = {.commands = c,
	    .n = 1,
	    .time_ms = now_ms,
	    .proposer = 1,
	    .expires_ms = now_ms + 60000,
	    .chain = span_of(view()->chain, SHA256_LEN),
	    .operators = 1};
	FREED struct buf raw = {0};

	put_u64be(env.nonce, view()->applied);
	domain_admin(&d, &raw, &env);
	return apply(&raw);
}

static struct span signature(EVP_PKEY *by, const struct buf *input)
{
	struct buf *sig = keep();

	MUST(pki_sign(sig, by, buf_span(input), &err));
	return buf_span(sig);
}

static struct ca_admin *command(struct ca_upstream u, EVP_PKEY *by)
{
	static struct ca_admin c;
	FREED struct buf input = {0};

	c = (struct ca_admin){.kind = CA_ADMIN_SET_UPSTREAM};
	assert_true(ca_upstream_input(&input, view(), &u));
	c.u.set_upstream.to = u;
	c.u.set_upstream.root_sig = signature(by, &input);
	return &c;
}

static enum ca_outcome set(struct ca_upstream u)
{
	return order(command(u, ours.key));
}

static enum ca_outcome anchor_at(enum ca_anchor anchor)
{
	struct ca_upstream u = view()->upstream;

	u.anchor = anchor;
	return set(u);
}

#define REFUSES(call, outcome, words)                                          \
	do {                                                                   \
		assert_int_equal(call, outcome);                               \
		if (strstr(why, words) == NULL)                                \
			fail_msg("the reason is: %s", why);                    \
	} while (0)

void before_each(void)
{
	domain_make(&d);
	d.level = (struct ca_level){CA_LEVEL_1_1, span_str("1.1.0")};
	mem_init(&mem);
	now_ms = DOMAIN_T0;
	MUST(ca_open(&ca, mem_db(&mem), pki_ca_crypto(), &err));
	top = authority("Root", NULL);
	other_top = authority("Other Root", NULL);
	issuing = authority("Issuing", &top);
	ours = (struct authority){d.key[KEY_ROOT], buf_span(&d.root)};
	MUST(pki_key_new(CA_KEY_P256, &next.key, &err));
	MUST(pki_root_make(
	    keep(), next.key, span_str(DOMAIN), DOMAIN_T0 / 1000, &err));
	next.cert = buf_span(&kept[kept_n - 1]);
}

/* Every state that a test reaches must pass the check of a snapshot, which
 * includes a replay of trust. */
void after_each(void)
{
	MUST(ca_check(mem_db(&mem), pki_ca_crypto(), &err));
	EVP_PKEY_free(top.key);
	EVP_PKEY_free(other_top.key);
	EVP_PKEY_free(issuing.key);
	EVP_PKEY_free(next.key);
	while (kept_n > 0)
		buf_free(&kept[--kept_n]);
	(void)view();
	ca_close(ca);
	mem_free(&mem);
	domain_free(&d);
}

/* ---- Installing and renewing ---- */

TEST(genesis_brings_the_chain_its_limits_and_its_crls)
{
	struct ca_upstream u = under_issuing(&ours,
	    (struct terms){.constraints = "CA:TRUE,pathlen:1", .days = 100});
	const struct ca_upstream *got;

	assert_int_equal(genesis(u), CA_OK);
	got = &view()->upstream;
	assert_int_equal(got->certs_n, 3);
	assert_int_equal(got->cas_below, 1);
	assert_int_equal(got->not_after_s, T0_S + 100 * DAY_S);
	assert_int_equal(
	    ca_issuer_end_s(view(), &view()->issuers[0]), got->not_after_s);
	for (size_t i = 0; i < 3; i++)
		assert_true(
		    span_eq(ca_view_upstream_crl(view(), got, i), u.crls[i]));
}

TEST(level_6_takes_no_chain)
{
	struct ca_upstream u = under_issuing(&ours, (struct terms){0});

	d.level = (struct ca_level){0};
	REFUSES(genesis(u), CA_BAD_FORMAT, "feature level 7");
	assert_int_equal(genesis((struct ca_upstream){0}), CA_OK);
	u.anchor = CA_ANCHOR_OWN;
	REFUSES(set(u), CA_BAD_FORMAT, "feature level 7");
}

TEST(a_chain_under_which_the_issuers_would_not_verify_is_refused)
{
	static const struct {
		struct terms terms;
		const char *reason;
	} rows[] = {
	    {{.name = "Renamed"}, "subject differs"},
	    {{.key_id = "01:02:03:04"}, "key identifier differs"},
	    {{.constraints = "CA:FALSE"}, "not a CA certificate"},
	    {{.constraints = "CA:TRUE,pathlen:0"}, "must be at least 1"},
	};
	struct ca_upstream u;

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		REFUSES(genesis(under_issuing(&ours, rows[i].terms)),
		    CA_BAD_FORMAT, rows[i].reason);
	REFUSES(genesis(under_issuing(&next, (struct terms){0})), CA_BAD_FORMAT,
	    "not for the root's key");
	REFUSES(genesis(under_issuing(&ours, (struct terms){.days = -1})),
	    CA_BAD_FORMAT, "has expired");
	u = under_issuing(&ours, (struct terms){0});
	u.certs[1] = certify(&issuing, &top,
	    (struct terms){.name = "Issuing",
		.key_id = "01",
		.constraints = "CA:TRUE,pathlen:1"});
	REFUSES(genesis(u), CA_BAD_FORMAT, "must be at least 2");
	u.certs[1] = issuing.cert;
	u.certs[2] = other_top.cert;
	REFUSES(genesis(u), CA_BAD_FORMAT, "certificate 2 of the chain");
	u.certs_n = 2;
	u.crls[1] = SPAN_EMPTY;
	REFUSES(genesis(u), CA_BAD_FORMAT, "no root");
}

TEST(each_ca_above_must_have_a_crl_that_does_not_revoke_the_chain)
{
	struct ca_upstream u = under_issuing(&ours, (struct terms){0});

	u.crls[1] = SPAN_EMPTY;
	REFUSES(genesis(u), CA_BAD_FORMAT, "is missing");
	u.crls[1] = u.crls[0];
	REFUSES(genesis(u), CA_BAD_FORMAT, "the CRL for certificate 2");
	u.crls[1] = crl_by(&top, 6, issuing.cert);
	REFUSES(genesis(u), CA_BAD_FORMAT, "2 of the chain is revoked");
}

TEST(a_renewal_needs_the_root_key_and_never_brings_an_older_crl_back)
{
	struct ca_upstream first =
	    under_issuing(&ours, (struct terms){.days = 100});
	struct ca_upstream u =
	    under_issuing(&ours, (struct terms){.days = 700});
	struct ca_admin *c;

	assert_int_equal(genesis(first), CA_OK);
	REFUSES(order(command(u, next.key)), CA_BAD_SIGNATURE, "root key");
	c = command(u, ours.key);
	c->u.set_upstream.to.urls[0] = span_str("http://other.test/ca.crl");
	REFUSES(order(c), CA_BAD_SIGNATURE, "root key");
	u.crls[0] = crl_by(&issuing, 4, SPAN_EMPTY);
	u.crls[1] = crl_by(&top, 6, SPAN_EMPTY);
	assert_int_equal(set(u), CA_OK);
	assert_int_equal(view()->upstream.not_after_s, T0_S + 700 * DAY_S);
	assert_true(span_eq(
	    ca_view_upstream_crl(view(), &view()->upstream, 0), first.crls[0]));
	assert_true(span_eq(
	    ca_view_upstream_crl(view(), &view()->upstream, 1), u.crls[1]));
}

static enum ca_outcome issue_until(uint64_t not_after_s, uint64_t salt)
{
	FREED struct buf sig = {0}, raw = {0};
	static struct ca_issue i;

	domain_issue(&d, &i, 0, now_ms, salt);
	i.not_after_s = not_after_s;
	domain_leaf(&d, &i, 0, SIGN_WELL, &sig);
	MUST(wire_issue_encode(&raw, now_ms, 1, &i, &err));
	return apply(&raw);
}

TEST(no_leaf_outlives_the_chain_even_if_its_issuer_does)
{
	const uint64_t end_s = T0_S + 2 * DAY_S;

	assert_int_equal(
	    genesis(under_issuing(&ours, (struct terms){.days = 2})), CA_OK);
	now_ms = (end_s - 600) * 1000;
	REFUSES(issue_until(end_s + 1, 1), CA_NOT_ALLOWED, "corporate chain");
	assert_int_equal(issue_until(end_s, 2), CA_OK);
}

/* ---- Chains ---- */

/* As a TLS peer with only these anchors, who is sent the issuer and above. */
static bool verifies(struct span issuer, struct pki_chain above,
    const struct span *anchors, size_t n)
{
	STACK_OF(X509) *sent = sk_X509_new_null();
	X509_STORE_CTX *ctx = X509_STORE_CTX_new();
	X509_STORE *store = X509_STORE_new();
	X509 *x;
	bool ok;

	for (size_t i = 0; i < n; i++) {
		X509_STORE_add_cert(store, x = parse(anchors[i]));
		X509_free(x);
	}
	for (size_t i = 0; i < above.n; i++)
		sk_X509_push(sent, parse(above.certs[i]));
	X509_STORE_CTX_init(ctx, store, x = parse(issuer), sent);
	X509_STORE_CTX_set_time(ctx, 0, (time_t)(now_ms / 1000));
	ok = X509_verify_cert(ctx) == 1;
	X509_STORE_CTX_free(ctx);
	X509_STORE_free(store);
	sk_X509_pop_free(sent, X509_free);
	X509_free(x);
	return ok;
}

static struct span copy(struct span s)
{
	struct buf *b = keep();

	assert_true(buf_add_span(b, s));
	return buf_span(b);
}

/* What a workload has that renews now. */
struct workload {
	struct span issuer, anchors[PKI_ANCHORS_MAX];
	size_t anchors_n;
	struct pki_chain above;
};

static struct workload renewed(void)
{
	struct workload w = {.issuer = copy(view()->issuers[0].cert)};
	struct pki_chain path = pki_chain_to_anchor(view(), w.issuer);
	bool anchored = false;

	w.above = pki_chain_above(view(), w.issuer);
	w.anchors_n = pki_anchors(view(), w.anchors);
	for (size_t i = 0; i < w.above.n; i++)
		w.above.certs[i] = copy(w.above.certs[i]);
	for (size_t i = 0; i < w.anchors_n; i++) {
		w.anchors[i] = copy(w.anchors[i]);
		anchored |= span_eq(w.anchors[i], path.certs[path.n - 1]);
	}
	assert_true(anchored);
	assert_true(verifies(w.issuer, path, &path.certs[path.n - 1], 1));
	return w;
}

/* Workloads from before and after a change accept each other and the node. */
static void assert_goes_on(struct workload *before)
{
	struct workload now = renewed();
	struct pki_chain node = pki_chain_above_node(view(), now.issuer);
	const struct workload *both[] = {before, &now};

	for (size_t by = 0; by < 2; by++) {
		const struct workload *w = both[by];

		for (size_t of = 0; of < 2; of++)
			assert_true(verifies(both[of]->issuer, both[of]->above,
			    w->anchors, w->anchors_n));
		assert_true(
		    verifies(now.issuer, node, w->anchors, w->anchors_n));
	}
	*before = now;
}

static void assert_anchor(struct span cert)
{
	struct span all[PKI_ANCHORS_MAX];

	assert_int_equal(pki_anchors(view(), all), 1);
	assert_true(span_eq(all[0], cert));
}

TEST(the_anchor_changes_in_either_direction_without_a_failed_handshake)
{
	struct workload w;

	assert_int_equal(
	    genesis(under_issuing(&ours, (struct terms){0})), CA_OK);
	assert_anchor(top.cert);
	w = renewed();
	assert_int_equal(anchor_at(CA_ANCHOR_OWN), CA_OK);
	assert_anchor(ours.cert);
	assert_goes_on(&w);
	now_ms += DAY_MS;
	assert_int_equal(anchor_at(CA_ANCHOR_CORPORATE), CA_OK);
	assert_anchor(top.cert);
	assert_goes_on(&w);
}

TEST(another_corporate_root_comes_only_by_way_of_the_own_anchor)
{
	struct ca_upstream u = under_other(&ours);
	struct workload w;

	assert_int_equal(
	    genesis(under_issuing(&ours, (struct terms){0})), CA_OK);
	w = renewed();
	REFUSES(set(u), CA_CONFLICT, "do not trust this chain");
	u.anchor = CA_ANCHOR_OWN;
	REFUSES(set(u), CA_CONFLICT, "do not trust this chain");
	assert_int_equal(anchor_at(CA_ANCHOR_OWN), CA_OK);
	assert_goes_on(&w);
	REFUSES(set(u), CA_CONFLICT, "have not renewed");
	now_ms += DAY_MS;
	assert_int_equal(set(u), CA_OK);
	assert_goes_on(&w);
	assert_int_equal(view()->upstream_crls_n, 1);
	REFUSES(
	    anchor_at(CA_ANCHOR_CORPORATE), CA_CONFLICT, "have not renewed");
	now_ms += DAY_MS;
	assert_int_equal(anchor_at(CA_ANCHOR_CORPORATE), CA_OK);
	assert_goes_on(&w);
	assert_anchor(other_top.cert);
}

TEST(force_installs_another_corporate_root_at_once)
{
	struct ca_admin *c;

	assert_int_equal(
	    genesis(under_issuing(&ours, (struct terms){0})), CA_OK);
	c = command(under_other(&ours), ours.key);
	c->force = true;
	assert_int_equal(order(c), CA_OK);
	assert_anchor(other_top.cert);
}

/* ---- Rotation ---- */

static struct span next_crl(void)
{
	FREED struct buf tbs = {0};
	struct buf *der = keep();

	MUST(pki_crl_tbs(
	    &tbs, next.cert, 1, T0_S, T0_S + 10 * DAY_S, NULL, 0, &err));
	MUST(pki_crl_der(der, buf_span(&tbs), signature(next.key, &tbs), &err));
	return buf_span(der);
}

static struct ca_admin *bundle_command(struct ca_bundle b, EVP_PKEY *by)
{
	const struct ca_bundle *had = ca_view_bundle(view(), span_str(DOMAIN));
	static struct ca_admin c = {.kind = CA_ADMIN_SET_TRUST_BUNDLE};
	FREED struct buf input = {0};

	b.trust_domain = span_str(DOMAIN);
	b.sequence = had == NULL ? 1 : had->sequence + 1;
	assert_true(ca_bundle_input(&input, &b));
	b.root_sig = signature(by, &input);
	c.u.set_trust_bundle = b;
	return &c;
}

static struct ca_admin *announcement(struct ca_upstream u)
{
	struct buf *cross = keep();

	MUST(pki_cross_make(cross, ours.key, ours.cert, next.cert, &err));
	return bundle_command((struct ca_bundle){.certs = {next.cert},
				  .certs_n = 1,
				  .crls = {next_crl()},
				  .crls_n = 1,
				  .cross = buf_span(cross),
				  .of = CA_BUNDLE_NEXT,
				  .upstream = u},
	    ours.key);
}

static enum ca_outcome take_over(void)
{
	struct ca_admin c = {.kind = CA_ADMIN_SET_ROOT};
	FREED struct buf input = {0};

	assert_true(ca_root_input(&input, view(), next.cert));
	c.u.set_root =
	    (struct ca_next_root){next_crl(), signature(next.key, &input)};
	return order(&c);
}

static enum ca_outcome certify_issuer(void)
{
	struct ca_admin c = {.kind = CA_ADMIN_ADD_ISSUER};
	FREED struct buf again = {0};

	MUST(issuer_cert_again(&again,
	    &(struct issuer_plan){.root_key = next.key, .root_cert = next.cert},
	    buf_span(&d.issuer[0]), &err));
	c.u.add_issuer.cert = buf_span(&again);
	c.u.add_issuer.node = 1;
	return order(&c);
}

static void rotate(struct ca_upstream from, struct ca_upstream to)
{
	struct workload w, waiting;

	assert_int_equal(genesis(from), CA_OK);
	w = renewed();
	assert_int_equal(order(announcement(to)), CA_OK);
	assert_goes_on(&w);
	now_ms += DAY_MS;
	assert_int_equal(take_over(), CA_OK);
	waiting = w;
	assert_goes_on(&waiting);
	assert_int_equal(
	    ca_issuer_upstream(view(), view()->issuers)->certs_n, from.certs_n);
	assert_int_equal(certify_issuer(), CA_OK);
	assert_goes_on(&w);
	assert_int_equal(
	    ca_issuer_upstream(view(), view()->issuers)->certs_n, to.certs_n);
	now_ms += DAY_MS;
	assert_int_equal(
	    order(bundle_command((struct ca_bundle){0}, next.key)), CA_OK);
	assert_goes_on(&w);
	assert_anchor(ca_upstream_anchor(&to, next.cert));
	assert_int_equal(
	    view()->upstream_crls_n, to.certs_n > 0 ? to.certs_n - 1 : 0);
}

static const struct terms tight = {.constraints = "CA:TRUE,pathlen:1"};

TEST(a_self_signed_root_rotates_to_a_corporate_one)
{
	rotate((struct ca_upstream){0}, under_issuing(&next, tight));
}

TEST(a_self_signed_root_rotates_to_a_subordinate_with_its_own_anchor)
{
	struct ca_upstream to = under_issuing(&next, tight);

	to.anchor = CA_ANCHOR_OWN;
	rotate((struct ca_upstream){0}, to);
}

TEST(a_subordinate_rotates_under_the_same_corporate_root)
{
	rotate(under_issuing(&ours, tight), under_issuing(&next, tight));
}

TEST(a_subordinate_rotates_to_another_corporate_root)
{
	rotate(under_issuing(&ours, tight), under_other(&next));
}

TEST(a_subordinate_rotates_to_a_self_signed_root)
{
	rotate(under_issuing(&ours, tight), (struct ca_upstream){0});
}

TEST(the_root_key_signs_the_chain_of_the_next_root)
{
	struct ca_admin *c;

	assert_int_equal(genesis((struct ca_upstream){0}), CA_OK);
	c = announcement(under_issuing(&next, tight));
	c->u.set_trust_bundle.upstream = under_other(&next);
	REFUSES(order(c), CA_BAD_SIGNATURE, "root key");
	REFUSES(order(announcement(under_other(&ours))), CA_BAD_FORMAT,
	    "not for the root's key");
}

TEST(a_next_root_whose_chain_has_expired_does_not_take_over)
{
	assert_int_equal(genesis((struct ca_upstream){0}), CA_OK);
	assert_int_equal(order(announcement(
			     under_issuing(&next, (struct terms){.days = 2}))),
	    CA_OK);
	now_ms += 3 * DAY_MS;
	REFUSES(take_over(), CA_EXPIRED, "has expired");
}
