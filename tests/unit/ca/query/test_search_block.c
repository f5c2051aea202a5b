/* test_search_block.c -- A block's summary admits every search that one of its
 * certificates matches, and few others. */
#include <ctype.h>
#include <stdio.h>

#include "../../test.h"
#include "ca/query/search_block.h"

static uint64_t seed;

static uint64_t draw(uint64_t n)
{
	seed = seed * 6364136223846793005ULL + 1442695040888963407ULL;
	return (seed >> 33) % n;
}

enum {
	NS,
	ACCOUNT,
	CLUSTER,
	PROFILE,
	POD,
	UID,
	AGENT,
	AGENT_UID,
	MACHINE,
	DNS,
	COMMON,
	EMAIL,
	SUBJECT,
	WORDS
};

struct cert {
	char words[WORDS][16], uri[80], address[20];
	uint8_t octets[4];
	struct ca_issue issue;
};

static struct span draw_word(char word[16])
{
	size_t len = 1 + draw(15);

	for (size_t i = 0; i < len; i++)
		word[i] = "abcdefghijklmnopqrstuvwxyzAZ019-.@"[draw(34)];
	word[len] = '\0';
	return span_str(word);
}

static void draw_workload(struct cert *c)
{
	struct ca_issue *i = &c->issue;

	*i = (struct ca_issue){.not_after_s = 1000 + draw(1000)};
	draw_word(c->words[NS]);
	draw_word(c->words[ACCOUNT]);
	snprintf(c->uri, sizeof(c->uri), "spiffe://td/ns/%s/sa/%s",
	    c->words[NS], c->words[ACCOUNT]);
	i->uri = span_str(c->uri);
	i->cluster = draw_word(c->words[CLUSTER]);
	i->pod_name = draw_word(c->words[POD]);
	i->pod_uid = draw_word(c->words[UID]);
	i->issuer[0] = (uint8_t)draw(256);
}

static void draw_every_field(struct cert *c)
{
	struct ca_issue *i = &c->issue;

	draw_workload(c);
	i->profile_name = draw_word(c->words[PROFILE]);
	i->agent_name = draw_word(c->words[AGENT]);
	i->agent_uid = draw_word(c->words[AGENT_UID]);
	i->machine = draw_word(c->words[MACHINE]);
	i->dns[i->dns_n++] = span_str("first.example");
	i->dns[i->dns_n++] = draw_word(c->words[DNS]);
	i->common_name = draw_word(c->words[COMMON]);
	i->emails = draw_word(c->words[EMAIL]);
	i->subject = draw_word(c->words[SUBJECT]);
	put_u32be(c->octets, 0x0a000000 + (uint32_t)draw(256));
	snprintf(c->address, sizeof(c->address), "10.0.0.%u", c->octets[3]);
	i->ip[i->ip_n++] = span_of(c->octets, 4);
}

static struct span maybe(const char *word)
{
	return draw(3) == 0 ? span_str(word) : SPAN_EMPTY;
}

/* A part of one of its names, in any case; or its address. */
static struct span draw_name(const struct cert *c, char out[80])
{
	const char *name =
	    draw(3) == 0 ? c->uri : c->words[DNS + draw(WORDS - DNS)];
	size_t from = draw(strlen(name)), len = 1 + draw(strlen(name) - from);

	for (size_t i = 0; i < len; i++)
		out[i] = (char)(draw(2) == 0 ? toupper(name[from + i])
					     : tolower(name[from + i]));
	return draw(8) == 0 ? span_str(c->address)
			    : span_of((const uint8_t *)out, len);
}

TEST(a_search_that_a_certificate_matches_is_admitted)
{
	static struct cert c;

	for (uint64_t round = 0; round < 20000; round++) {
		struct search_block b = {.salt = round};
		struct search q = {0};
		char name[80];

		seed = round;
		for (uint64_t n = 1 + draw(2); n > 0; n--) {
			draw_every_field(&c);
			search_block_add(&b, &c.issue);
		}
		q.select.ns = maybe(c.words[NS]);
		q.select.cluster = maybe(c.words[CLUSTER]);
		q.select.profile = maybe(c.words[PROFILE]);
		q.account = maybe(c.words[ACCOUNT]);
		q.pod = maybe(c.words[POD + draw(4)]);
		q.machine = maybe(c.words[MACHINE]);
		q.name = draw_name(&c, name);
		q.select.issuers_n = 2 * draw(2);
		q.select.issuers[1][0] = c.issue.issuer[0];
		q.expires_after_s = draw(2) * c.issue.not_after_s;
		q.expires_before_s = draw(2) * c.issue.not_after_s;
		assert_true(search_matches(&q, &c.issue, 0));
		assert_true(search_block_may_match(&b, &q));
	}
}

TEST(a_block_of_all_different_workloads_admits_few_other_values)
{
	static struct cert c;
	struct search_block b = {0};
	unsigned namespaces = 0, names = 0;

	seed = 82;
	for (int n = 0; n < SEARCH_BLOCK_LEN; n++) {
		draw_workload(&c);
		search_block_add(&b, &c.issue);
	}
	for (int n = 0; n < 1000; n++) {
		char word[16];
		struct span other = SPAN_EMPTY;

		while (other.len < 6)
			other = draw_word(word);
		namespaces += search_block_may_match(
		    &b, &(struct search){.select.ns = other});
		names +=
		    search_block_may_match(&b, &(struct search){.name = other});
	}
	assert_in_range(namespaces, 0, 150);
	assert_in_range(names, 0, 50);
}

TEST(every_spelling_of_a_subject_passes_every_stage)
{
	static const char *const same[][3] = {{"ß", "SS", "ss"},
	    {"ü", "Ü", "u\xcc\x88"}, {"a b", "A  B", "a\xc2\xa0\x62"},
	    {"и", "И", "и\xc2\xad"}, {"ﬁ", "FI", "ｆｉ"}, {"+", "+", "＋"},
	    {",", ",", ","}, {"’", "'", "ʼ"}, {"İ", "i", "ı"}};
	static struct ca_issue i;

	for (uint64_t round = 0; round < 2000; round++) {
		struct buf subject = {0}, typed = {0};
		struct search_block b = {.salt = round};
		struct search q = {0};

		seed = round;
		buf_add_str(&subject, "O=x");
		for (uint64_t n = 1 + draw(4); n > 0; n--) {
			uint64_t row = draw(sizeof(same) / sizeof(*same));

			buf_add_str(&subject, same[row][draw(3)]);
			buf_add_str(&typed, same[row][draw(3)]);
		}
		buf_add_str(&subject, "\n");
		i.subject = buf_span(&subject);
		q.name = buf_span(&typed);
		search_block_add(&b, &i);
		assert_true(search_block_may_match(&b, &q));
		assert_true(search_may_match(&q, i.subject));
		assert_true(search_matches(&q, &i, 0));
		buf_add_str(&typed, "z");
		q.name = buf_span(&typed);
		assert_false(search_matches(&q, &i, 0));
		buf_free(&subject);
		buf_free(&typed);
	}
}

TEST(a_pasted_host_passes_every_stage)
{
	static const char *const rows[][2] = {
	    {"www.corp.test.", "www.corp.test"},
	    {"DNS:www.corp.test", "www.corp.test"},
	    {"https://www.corp.test:8443/a", "www.corp.test"},
	    {"straße", "xn--strae-oqa.test"}, {"пример", "xn--e1afmkfd.test"},
	    {"例え-テスト", "xn----87tuqvbl9538b.test"},
	    {"BÜCH", "xn--bcher-kva.test"},
	    {"xn--bcher-kva.test.", "xn--bcher-kva.test"}};
	static struct ca_issue i = {.dns_n = 1};

	for (size_t k = 0; k < sizeof(rows) / sizeof(*rows); k++) {
		const struct search q = {.name = span_str(rows[k][0])};
		struct search_block b = {0};

		i.dns[0] = span_str(rows[k][1]);
		search_block_add(&b, &i);
		assert_true(search_block_may_match(&b, &q));
		assert_true(search_may_match(&q, i.dns[0]));
		assert_true(search_matches(&q, &i, 0));
	}
}
