/* The log entry that replaces a corporate CRL, with real keys. */
#include "../company.h"

#include "ca/state/mem.h"
#include "ca/state/upstream_crl.h"
#include "../domain.h"
#include "pki/crl_overlay.h"

#define DAY_S 86400ULL
#define ISSUING_SERIAL 2
#define OUR_SERIAL 3

static struct domain d;
static struct mem mem;
static struct ca *ca;
static struct ca_view *v; /* after the last entry */
static struct company_ca root, issuing;
static struct buf ours, first[2], der;
static struct ca_result result;
static uint64_t now_s;

static void certify_ours(void)
{
	X509 *x = X509_dup(x509_of(&d.root));
	uint8_t *bytes = NULL;
	int len;

	ASN1_INTEGER_set(X509_get_serialNumber(x), OUR_SERIAL);
	X509_set_issuer_name(x, X509_get_subject_name(issuing.x509));
	X509_EXTENSION_free(X509_delete_ext(
	    x, X509_get_ext_by_NID(x, NID_authority_key_identifier, -1)));
	assert_true(X509_sign(x, issuing.key, EVP_sha256()) > 0);
	len = i2d_X509(x, &bytes);
	assert_true(len > 0 && buf_add(&ours, bytes, (size_t)len));
	OPENSSL_free(bytes);
	X509_free(x);
}

/* Of now, for a week; the time is its number.  lists: a serial, or 0. */
static struct span crl_now(const struct company_ca *by, long lists)
{
	company_crl_make(&der, by,
	    &(struct company_crl){.this_s = now_s,
		.next_s = now_s + 7 * DAY_S,
		.number = (long)now_s,
		.serials = &lists,
		.serials_n = lists != 0,
		.reason = CA_CRL_REASON_HOLD});
	return buf_span(&der);
}

static enum ca_outcome apply(const struct buf *raw)
{
	static struct ca_entry entry;
	struct wire_memory *m = NULL;

	MUST(wire_entry_decode(buf_span(raw), &entry, &m, &err));
	MUST(ca_apply(
	    ca, ca_applied(ca) + 1, &entry, buf_span(raw), &result, &err));
	wire_free(m);
	ca_view_unref(v);
	MUST(ca_view_load(ca, &v, &err));
	return result.outcome;
}

static void begin(enum ca_anchor anchor)
{
	FREED struct buf raw = {0};

	d.upstream = (struct ca_upstream){
	    .certs = {buf_span(&ours), buf_span(&issuing.cert),
		buf_span(&root.cert)},
	    .certs_n = 3,
	    .anchor = anchor,
	    .crls = {buf_span(&first[0]), buf_span(&first[1])}};
	domain_genesis(&d, &raw, SIGN_WELL);
	assert_int_equal(apply(&raw), CA_OK);
	now_s += 600;
}

static enum ca_outcome propose(struct span crl)
{
	struct ca_entry en = {.kind = CA_UPSTREAM_CRL, .u.upstream_crl = crl};
	FREED struct buf raw = {0};

	MUST(wire_entry_encode(&raw, now_s * 1000, 1, &en, &err));
	return apply(&raw);
}

static void refuses(struct span crl, enum ca_outcome outcome, const char *why)
{
	assert_int_equal(propose(crl), outcome);
	if (strstr(result.why, why) == NULL)
		fail_msg("the reason is: %s", result.why);
}

static bool is_cut_off(const struct ca_view *view)
{
	char why[200];

	return ca_issuer_cut_off(view, &view->issuers[0], why, sizeof(why));
}

/* As a node that signs whatever its state says. */
static enum ca_outcome issue(void)
{
	static struct ca_issue i;
	FREED struct buf sig = {0}, raw = {0};

	domain_issue(&d, &i, 0, now_s * 1000, ca_applied(ca));
	domain_leaf(&d, &i, 0, SIGN_WELL, &sig);
	MUST(wire_issue_encode(&raw, now_s * 1000, 1, &i, &err));
	return apply(&raw);
}

void before_each(void)
{
	domain_make(&d);
	d.level = (struct ca_level){CA_LEVEL_1_1, span_str("1.1.0")};
	mem_init(&mem);
	MUST(ca_open(&ca, mem_db(&mem), pki_ca_crypto(), &err));
	now_s = DOMAIN_T0 / 1000;
	company_ca_make(&root, EVP_EC_gen("P-256"), "Root", 1, NULL, NULL);
	company_ca_make(&issuing, EVP_EC_gen("P-256"), "Issuing",
	    ISSUING_SERIAL, &root, NULL);
	certify_ours();
	buf_add_span(&first[0], crl_now(&issuing, 0));
	buf_add_span(&first[1], crl_now(&root, 0));
}

/* As for a snapshot, which includes a replay of trust. */
void after_each(void)
{
	MUST(ca_check(mem_db(&mem), pki_ca_crypto(), &err));
	ca_view_unref(v);
	v = NULL;
	ca_close(ca);
	mem_free(&mem);
	domain_free(&d);
	company_ca_free(&root);
	company_ca_free(&issuing);
	buf_free(&ours);
	buf_free(&first[0]);
	buf_free(&first[1]);
	buf_free(&der);
}

TEST(a_newer_crl_replaces_that_of_its_ca_and_changes_no_trust)
{
	begin(CA_ANCHOR_CORPORATE);
	assert_int_equal(propose(crl_now(&root, 0)), CA_OK);
	assert_true(result.view_changed);
	assert_true(span_eq(v->links[0].crl, buf_span(&first[0])));
	assert_true(span_eq(v->links[1].crl, buf_span(&der)));
	assert_int_equal(v->trust_index, 1);
	assert_int_equal(v->links[1].row->ages_s[0], 0);
	assert_int_equal(propose(buf_span(&der)), CA_REPEATED);
	refuses(buf_span(&first[1]), CA_CONFLICT, "not newer");
}

TEST(level_8_keeps_the_ages_of_crls_that_were_replaced_in_time)
{
	d.level.level = CA_LEVEL_1_2;
	begin(CA_ANCHOR_CORPORATE);
	assert_int_equal(propose(crl_now(&root, 0)), CA_OK);
	now_s += 8 * DAY_S;
	assert_int_equal(propose(crl_now(&root, 0)), CA_OK);
	now_s += DAY_S;
	assert_int_equal(propose(crl_now(&root, 0)), CA_OK);
	assert_int_equal(v->links[1].row->ages_s[0], DAY_S);
	assert_int_equal(v->links[1].row->ages_s[1], 600);
	assert_true(span_eq(v->links[1].crl, buf_span(&der)));
}

TEST(a_crl_must_be_valid_at_the_time_of_the_log)
{
	begin(CA_ANCHOR_CORPORATE);
	crl_now(&issuing, 0);
	now_s--;
	refuses(buf_span(&der), CA_CONFLICT, "not valid before");
	now_s += 8 * DAY_S;
	refuses(buf_span(&der), CA_EXPIRED, "expired at");
}

TEST(a_node_cannot_forge_a_crl)
{
	struct company_ca twin;

	begin(CA_ANCHOR_CORPORATE);
	company_ca_make(&twin, EVP_EC_gen("P-256"), "Issuing", 9, NULL, NULL);
	refuses(crl_now(&twin, OUR_SERIAL), CA_NOT_FOUND, "another key");
	company_ca_free(&twin);
	crl_now(&issuing, 0);
	der.p[der.len - 1] ^= 1;
	refuses(buf_span(&der), CA_NOT_FOUND, "signature");
	refuses(span_str("junk"), CA_BAD_FORMAT, "not a CRL");
}

TEST(level_6_takes_no_corporate_crl)
{
	FREED struct buf raw = {0};

	d.level = (struct ca_level){0};
	domain_genesis(&d, &raw, SIGN_WELL);
	assert_int_equal(apply(&raw), CA_OK);
	refuses(crl_now(&root, 0), CA_BAD_FORMAT, "feature level 7");
}

TEST(the_log_takes_no_certificate_while_the_chain_is_revoked)
{
	begin(CA_ANCHOR_CORPORATE);
	assert_int_equal(issue(), CA_OK);
	assert_int_equal(propose(crl_now(&root, ISSUING_SERIAL)), CA_OK);
	assert_int_equal(issue(), CA_ISSUER_NOT_ACTIVE);
	assert_non_null(strstr(result.why, "revoked a CA above"));
	now_s++;
	assert_int_equal(propose(crl_now(&root, 0)), CA_OK);
	assert_int_equal(issue(), CA_OK);
}

static struct span crl_that_stops_envoy(void)
{
	company_crl_make(&der, &issuing,
	    &(struct company_crl){.this_s = now_s,
		.next_s = now_s + DAY_S,
		.extension = {"authorityKeyIdentifier", "DER:3003820108"}});
	return buf_span(&der);
}

TEST(a_crl_that_would_stop_envoy_is_refused_under_the_corporate_anchor)
{
	begin(CA_ANCHOR_CORPORATE);
	refuses(crl_that_stops_envoy(), CA_BAD_FORMAT, "Envoy");
}

TEST(under_the_own_anchor_no_crl_stops_anything)
{
	begin(CA_ANCHOR_OWN);
	assert_int_equal(propose(crl_that_stops_envoy()), CA_OK);
	now_s++;
	assert_int_equal(propose(crl_now(&issuing, OUR_SERIAL)), CA_OK);
	assert_true(v->links[0].facts.revoked);
	assert_int_equal(issue(), CA_OK);
}

TEST(an_overlay_has_only_what_is_newer_than_the_log)
{
	FREED struct buf held = {0};
	struct crl_overlay o;

	begin(CA_ANCHOR_CORPORATE);
	buf_add_span(&held, crl_now(&issuing, 0));
	now_s++;
	buf_add_span(&held, crl_now(&issuing, OUR_SERIAL));
	buf_add_span(&held, buf_span(&first[0]));
	buf_add_str(&held, "damage");
	crl_overlay_make(&o, v, buf_span(&held));
	assert_int_equal(o.newer_n, 1);
	assert_true(span_eq(o.newer[0], buf_span(&der)));
	assert_true(is_cut_off(&o.view) && !is_cut_off(v));
	now_s++;
	assert_int_equal(propose(crl_now(&issuing, 0)), CA_OK);
	crl_overlay_make(&o, v, buf_span(&held));
	assert_int_equal(o.newer_n, 0);
	assert_false(is_cut_off(&o.view));
}
