/* The names that the profile istiod gives istiod's serving certificate. */
#include "../../test.h"
#include "ca/model/istiod_names.h"

#include <stdio.h>

static size_t split(const char *text, struct span out[CA_LIST_MAX])
{
	size_t n = 0;

	for (struct span rest = span_str(text); rest.len > 0;)
		out[n++] = name_next_part(&rest, ',');
	return n;
}

TEST(wildcards_give_the_names_that_istiod_uses)
{
	static const struct {
		const char *accounts, *dns, *names, *missing;
	} rows[] = {
	    {"n/istiod", "istiod.n.svc,a.example", "istiod.n.svc a.example ",
		""},
	    {"n/istiod", "*.n.svc",
		"istiod.n.svc istiod-remote.n.svc istio-pilot.n.svc ", ""},
	    {"n/istiod-b,n/istiod-b", "**.svc,istio-pilot.n.svc",
		"istio-pilot.n.svc istiod.n.svc istiod-remote.n.svc "
		"istiod-b.n.svc ",
		""},
	    {"n/istiod", "*.other.svc,*.svc", "", ""},
	    {"n/istiod,n/istiod-b", "istiod.n.svc", "istiod.n.svc ",
		"istiod-b.n.svc"},
	    /* None of these accounts is a revision that mounts the Secret. */
	    {"n/istiod-service-account,m/istiod-b,n/cart,n/istiod-a.b",
		"istiod.n.svc", "istiod.n.svc ", ""},
	    {"no-account", "*.n.svc", "", ""},
	};

	for (size_t i = 0; i < ROWS(rows); i++) {
		struct ca_profile p = {0};
		struct istiod_names names;
		char all[200] = "";
		size_t len = 0;

		p.accounts_n = split(rows[i].accounts, p.accounts);
		p.dns_n = split(rows[i].dns, p.dns);
		istiod_names_of(&names, &p);
		for (size_t k = 0; k < names.dns_n; k++)
			len += (size_t)snprintf(all + len, sizeof(all) - len,
			    "%.*s ", SPAN_ARG(names.dns[k]));
		assert_string_equal(all, rows[i].names);
		assert_string_equal(names.missing, rows[i].missing);
	}
}

TEST(a_revision_that_finds_no_room_is_missing)
{
	struct ca_profile p = {.dns_n = CA_LIST_MAX};
	struct istiod_names names;

	p.accounts_n = split("n/istiod-b", p.accounts);
	p.dns[0] = span_str("*.n.svc");
	for (size_t i = 1; i < CA_LIST_MAX; i++)
		p.dns[i] = span_str("a.example");
	istiod_names_of(&names, &p);
	assert_int_equal(names.dns_n, CA_LIST_MAX);
	assert_true(span_eq_str(names.dns[CA_LIST_MAX - 1], "istiod.n.svc"));
	assert_string_equal(names.missing, "istiod-b.n.svc");
}
