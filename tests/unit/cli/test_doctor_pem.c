/* How quorate doctor reads ConfigMaps, and compares them with the CA's. */
#include "cli/kube/mesh_trust.h"
#include "cli/mesh/doctor/pem_compare.h"
#include "cli/term/output.h"
#include "doctor_ca.h"

#define HOST "istiod.istio-system.svc"
#define HOUR_S 3600

static struct doctor_ca ours, second, foreign;

void before_each(void)
{
	doctor_ca_new(&ours);
	doctor_ca_new(&second);
	doctor_ca_new(&foreign);
}

void after_each(void)
{
	doctor_ca_free(&ours);
	doctor_ca_free(&second);
	doctor_ca_free(&foreign);
}

TEST(roots_must_be_those_that_the_ca_publishes)
{
	struct span one = buf_span(&ours.pem);
	struct buf two FREED = {0};

	buf_add_span(&two, buf_span(&second.pem));
	buf_add_span(&two, one);
	assert_int_equal(pem_compare_roots(one, one), PEM_CURRENT);
	assert_int_equal(
	    pem_compare_roots(one, buf_span(&two)), PEM_INCOMPLETE);
	assert_int_equal(pem_compare_roots(buf_span(&two), one), PEM_BEHIND);
	assert_int_equal(
	    pem_compare_roots(buf_span(&foreign.pem), one), PEM_FOREIGN);
	assert_int_equal(pem_compare_roots(SPAN_EMPTY, one), PEM_MISSING);
	assert_int_equal(pem_compare_roots(span_str("x"), one), PEM_MALFORMED);
	assert_int_equal(pem_compare_roots(one, SPAN_EMPTY), PEM_UNCOMPARED);
}

TEST(a_crl_is_judged_by_its_entries_and_dates)
{
	static const struct {
		uint64_t age_s, revoked, published_age_s, published;
		enum pem_state state;
	} rows[] = {
	    {HOUR_S, 2, HOUR_S, 2, PEM_CURRENT},
	    {HOUR_S, 1, 600, 2, PEM_BEHIND},
	    {600, 1, 600, 2, PEM_BEHIND},     /* within one second */
	    {HOUR_S, 2, 610, 2, PEM_CURRENT}, /* it was just replaced */
	    {2 * HOUR_S, 2, HOUR_S, 2, PEM_OLD},
	    {600, 1, HOUR_S, 2, PEM_CURRENT}, /* newer than what was read */
	    {DOCTOR_DAY_S + 1, 2, 600, 2, PEM_EXPIRED},
	};

	for (size_t i = 0; i < ROWS(rows); i++) {
		struct buf have FREED = {0}, want FREED = {0};

		doctor_ca_crl(&have, &ours, rows[i].age_s, rows[i].revoked);
		doctor_ca_crl(
		    &want, &ours, rows[i].published_age_s, rows[i].published);
		if (pem_compare_crls(buf_span(&have), buf_span(&want),
			DOCTOR_NOW_S) != rows[i].state)
			fail_msg("row %zu", i);
	}
}

static enum pem_state crls(const struct buf *have, const struct buf *want)
{
	return pem_compare_crls(buf_span(have), buf_span(want), DOCTOR_NOW_S);
}

TEST(an_expired_corporate_crl_counts_only_under_the_corporate_anchor)
{
	struct buf have FREED = {0}, want FREED = {0}, sub FREED = {0};
	struct ca_view v = {.root_cert = buf_span(&ours.der)};

	MUST(pki_cross_make(
	    &sub, foreign.key, buf_span(&foreign.der), v.root_cert, &err));
	v.upstream = (struct ca_upstream){
	    .certs = {buf_span(&sub), buf_span(&foreign.der)}, .certs_n = 2};
	v.links[v.links_n++] = (struct ca_crl_link){.chain = &v.upstream,
	    .cert = v.upstream.certs[0],
	    .ca_cert = v.upstream.certs[1]};
	doctor_ca_crl(&have, &ours, HOUR_S, 0);
	doctor_ca_crl(&have, &foreign, DOCTOR_DAY_S + 1, 0);
	buf_add_span(&want, buf_span(&have));
	MUST(pem_drop_unused_crls(&want, &v, &err));
	assert_int_equal(crls(&have, &want), PEM_EXPIRED);
	v.upstream.anchor = CA_ANCHOR_OWN;
	MUST(pem_drop_unused_crls(&want, &v, &err));
	assert_int_equal(crls(&have, &want), PEM_CURRENT);
}

TEST(every_ca_needs_its_own_crl_though_names_are_equal)
{
	struct buf have FREED = {0}, want FREED = {0};

	doctor_ca_crl(&want, &ours, HOUR_S, 0);
	doctor_ca_crl(&want, &second, HOUR_S, 0);
	doctor_ca_crl(&have, &foreign, HOUR_S, 0);
	assert_int_equal(crls(&have, &want), PEM_FOREIGN);
	doctor_ca_crl(&have, &second, HOUR_S, 0);
	assert_int_equal(crls(&have, &want), PEM_INCOMPLETE);
	doctor_ca_crl(&have, &ours, HOUR_S, 0);
	assert_int_equal(crls(&have, &want), PEM_CURRENT);
}

TEST(an_expired_crl_is_found_without_the_ca)
{
	struct buf have FREED = {0}, none = {0};

	doctor_ca_crl(&have, &ours, HOUR_S, 0);
	assert_int_equal(crls(&have, &none), PEM_UNCOMPARED);
	doctor_ca_crl(&have, &second, 2 * DOCTOR_DAY_S, 0);
	assert_int_equal(crls(&have, &none), PEM_EXPIRED);
}

TEST(no_shortened_list_of_crls_is_current)
{
	struct buf want FREED = {0};

	doctor_ca_crl(&want, &ours, HOUR_S, 1);
	doctor_ca_crl(&want, &second, HOUR_S, 1);
	/* The last line feed is optional. */
	for (size_t len = 0; len + 1 < want.len; len++)
		if (pem_compare_crls(span_of(want.p, len), buf_span(&want),
			DOCTOR_NOW_S) >= PEM_UNCOMPARED)
			fail_msg("%zu of %zu bytes", len, want.len);
}

static enum pem_state serving(
    const struct doctor_ca *ca, uint64_t age_s, const char *host)
{
	struct buf pem FREED = {0};

	doctor_ca_server(&pem, ca, age_s, host);
	return pem_compare_serving(
	    buf_span(&pem), buf_span(&ours.pem), HOST, DOCTOR_NOW_S);
}

TEST(istiods_certificate_needs_its_name_our_root_and_time)
{
	assert_int_equal(serving(&ours, HOUR_S, HOST), PEM_CURRENT);
	assert_int_equal(serving(&ours, HOUR_S, "other.svc"), PEM_INCOMPLETE);
	assert_int_equal(serving(&ours, 2 * DOCTOR_DAY_S, HOST), PEM_EXPIRED);
	assert_int_equal(serving(&foreign, HOUR_S, HOST), PEM_FOREIGN);
}

/* ---- kubectl's output ---- */

static const char *text_of(const json_t *maps, const char *ns)
{
	return output_string(json_object_get(maps, ns), "text");
}

TEST(any_sequence_of_config_maps_is_read_as_it_was_printed)
{
	static const char *const texts[] = {"", "a", "b", "c"};

	for (unsigned round = 1; round <= 200; round++) {
		size_t chosen[30], last = 0, before = 0;
		struct buf lines FREED = {0};
		unsigned seed = round;
		json_t *maps;
		char ns[16];

		for (size_t i = 0; i < ROWS(chosen); i++) {
			size_t n = chosen[i] = (size_t)rand_r(&seed) % 4;

			buf_printf(&lines, "n%zu T ", i);
			if (n == last || n == before) {
				buf_printf(&lines, "%d\n", n != last);
				continue;
			}
			buf_printf(&lines, "\"%s\"\n", texts[n]);
			before = last;
			last = n;
		}
		maps = map_copies_parse(buf_span(&lines));
		assert_int_equal(json_object_size(maps), ROWS(chosen));
		for (size_t i = 0; i < ROWS(chosen); i++) {
			snprintf(ns, sizeof(ns), "n%zu", i);
			assert_string_equal(
			    text_of(maps, ns), texts[chosen[i]]);
		}
		json_decref(maps);
	}
}

TEST(one_namespaces_binary_text_does_not_hide_the_others)
{
	json_t *maps = map_copies_parse(span_str("a T \"\\x01\"\nb T \"x\"\n"));

	assert_string_equal(text_of(maps, "a"), "?");
	assert_string_equal(text_of(maps, "b"), "x");
	json_decref(maps);
	assert_null(map_copies_parse(span_str("a T\n")));
	assert_null(map_copies_parse(span_str("a T \"x\"")));
}
