/* Subject fields, email addresses and key usages: their syntax, and what apply
 * takes from a node that lies. */
#include <fnmatch.h>

#include "ca/apply/subject.h"
#include "one.h"

/* The lines of a name as people write it. */
static enum code lines_of(struct buf *out, struct span name)
{
	struct subject_reader r = subject_reader_of(name);
	struct subject_field f;
	struct span text;

	while (subject_reader_next(&r, &text)) {
		if (subject_field_read(text, false, &f, &err) != E_OK)
			return E_INVAL;
		subject_add_line(out, f.type, subject_value(&f));
	}
	return E_OK;
}

TEST(the_usual_spellings_of_a_name_mean_the_same)
{
	static const char *const names[] = {"O=M\xc3\xbcller, Inc.,ST=BY",
	    "O=M\\C3\\BCller\\, Inc.,ST=BY",
	    " O = \"M\xc3\xbcller, Inc.\", S = BY ",
	    "/O=M\xc3\xbcller, Inc./ST=BY",
	    "organizationName=M\xc3\xbcller\\2c Inc.;st=BY",
	    "o=M\xc3\xbcller, Inc.+ST=BY"};

	for (size_t i = 0; i < ROWS(names); i++) {
		FREED struct buf lines = {0};

		MUST(lines_of(&lines, span_str(names[i])));
		assert_true(span_eq_str(
		    buf_span(&lines), "O=M\xc3\xbcller, Inc.\nST=BY\n"));
	}
}

TEST(a_field_that_is_not_text_is_refused_by_name)
{
	static const struct {
		const char *name, *reason;
	} rows[] = {
	    {"Acme", "\"Acme\" is not TYPE=VALUE"},
	    {"O=Acme,2.5.4.9=Main", "\"2.5.4.9=Main\" is not TYPE=VALUE"},
	    {"O=", "is empty"},
	    {"C=de", "country code"},
	    {"O=a\\00b", "O=\"a\\x00b\" contains a control"},
	    {"O=a\\0Ab", "control"},
	    {"O=a\xc2\x9b", "control"},
	    {"O=a\\E2\\80\\AEb", "control"},
	    {"O=M\xfcller", "UTF-8"},
	    {"O=\xc0\xaf", "UTF-8"},
	    {"O=\xed\xa0\x80", "UTF-8"},
	    {"O=a\xe2\x82", "UTF-8"},
	    {"O=\\ a", "space"},
	    {"O=a\\", "backslash"},
	    {"O=\"a,C=DE", "quote"},
	    {"E=ann", "not an email address"},
	};

	for (size_t i = 0; i < ROWS(rows); i++) {
		FREED struct buf lines = {0};

		REFUSED(lines_of(&lines, span_str(rows[i].name)), E_INVAL,
		    rows[i].reason);
	}
}

TEST(the_length_of_a_value_counts_characters)
{
	FREED struct buf value = {0};

	for (int i = 0; i < 64; i++)
		buf_add_str(&value, "\xe6\x97\xa5");
	MUST(subject_value_check(SUBJECT_CN, buf_span(&value), &err));
	buf_add_str(&value, "a");
	REFUSED(subject_value_check(SUBJECT_CN, buf_span(&value), &err),
	    E_INVAL, "longer than 64");
	MUST(subject_value_check(SUBJECT_L, buf_span(&value), &err));
}

static const char *draw_text(uint64_t *seed, const char *letters, char out[8])
{
	size_t len = 0;

	for (; len < 7; len++) {
		*seed = *seed * 6364136223846793005ULL + 1442695040888963407ULL;
		if (*seed >> 61 == 0)
			break;
		out[len] = letters[(*seed >> 33) % strlen(letters)];
	}
	out[len] = '\0';
	return out;
}

TEST(patterns_match_as_fnmatch_does)
{
	uint64_t seed = 1;
	char pattern[8], value[8];

	for (int i = 0; i < 20000; i++) {
		draw_text(&seed, "ab**", pattern);
		draw_text(&seed, "ab", value);
		if (subject_covers(span_str(pattern), span_str(value)) !=
		    (fnmatch(pattern, value, 0) == 0))
			fail_msg("\"%s\" and \"%s\"", pattern, value);
	}
}

TEST(a_subject_that_we_print_reads_back_the_same)
{
	uint64_t seed = 1;
	char value[8];

	for (int k = 0; k < 20000; k++) {
		FREED struct buf lines = {0}, text = {0}, again = {0};
		struct ca_issue i = {0};

		draw_text(&seed, "O=,+;\"\\/# 4", value);
		if (subject_value_check(SUBJECT_O, span_str(value), NULL) !=
		    E_OK)
			continue;
		subject_add_line(&lines, SUBJECT_O, span_str(value));
		subject_add_line(&lines, SUBJECT_O, span_str(value));
		i.subject = buf_span(&lines);
		subject_add_text(&text, &i);
		if (lines_of(&again, buf_span(&text)) != E_OK ||
		    !span_eq(buf_span(&again), i.subject))
			fail_msg("%.*s", SPAN_ARG(text));
	}
}

/* ---- Apply ---- */

static struct ca_admin profile(void)
{
	struct ca_admin c = cmd_profile("web", "app/web", "*.example");
	struct ca_profile *p = &c.u.set_profile;

	p->doors = CA_DOOR_VAULT | CA_DOOR_EST;
	p->usages = CA_USAGE_SERVER | CA_USAGE_EMAIL;
	p->strict = true;
	p->subject[p->subject_n++] = span_str("O=Acme");
	p->allowed_subject[p->allowed_subject_n++] = span_str("OU=Team *");
	p->allowed_subject[p->allowed_subject_n++] = span_str("CN=*");
	p->emails[p->emails_n++] = span_str("*@corp.example");
	p->clients[p->clients_n++] =
	    (struct ca_client){.name = span_str("robot"),
		.via = CA_VIA_KEY,
		.check = span_of(world_get(&w, SHA256_LEN), SHA256_LEN)};
	return c;
}

static struct ca_entry *honest(void)
{
	struct ca_entry *en = world_issue(&w, "spiffe://td/ns/app/sa/web");
	struct ca_issue *i = &en->u.issue;

	i->profile = CA_PROFILE_DOOR;
	i->profile_name = span_str("web");
	i->door = CA_DOOR_EST;
	i->usages = CA_USAGE_SERVER;
	i->key_usages = CA_KU_SIGNATURE;
	i->via = CA_VIA_KEY;
	i->requester = span_str("robot");
	i->uri = i->cluster = SPAN_EMPTY;
	i->subject = span_str("O=Acme\nOU=Team A\nCN=Ann Lee\n");
	world_bind(en);
	return en;
}

#define LIE(change, outcome, why)                                              \
	do {                                                                   \
		struct ca_entry *en = honest();                                \
		struct ca_issue *i = &en->u.issue;                             \
		change;                                                        \
		expect(world_apply(&w, en), outcome, why);                     \
	} while (0)
#define SUBJECT(lines) i->subject = span_str(lines)

TEST(apply_takes_only_what_the_profile_allows)
{
	start_at_level_7();
	must(profile());
	expect(world_apply(&w, honest()), CA_OK, "");
	LIE(SUBJECT("CN=Ann Lee\n"), CA_POLICY_CHANGED, "lacks a field");
	LIE(SUBJECT("O=Acme\nO=Evil\nCN=A B\n"), CA_NOT_ALLOWED, "O=\"Evil\"");
	LIE(SUBJECT("CN=A B\nO=Acme\n"), CA_BAD_FORMAT, "malformed");
	LIE(SUBJECT("O=Acme\nCN=A B\nX"), CA_BAD_FORMAT, "malformed");
	LIE(SUBJECT("O=Acme\nCN=A \x1b\n"), CA_BAD_FORMAT, "control");
	LIE(SUBJECT("O=Acme\nCN=bank.test\n"), CA_NOT_ALLOWED, "host name");
	LIE(SUBJECT("O=Acme\n"), CA_BAD_FORMAT, "no name");
	LIE(SUBJECT("O=Acme\nemailAddress=a@corp.example\n"), CA_NOT_ALLOWED,
	    "emailAddress=");
	LIE(i->common_name = span_str("a.example"), CA_BAD_FORMAT, "one CN");
	LIE(i->emails = span_str("a@corp.example,b@evil.example"),
	    CA_NOT_ALLOWED, "b@evil.example");
	LIE(i->emails = span_str("a%evil.test@corp.example"), CA_NOT_ALLOWED,
	    "not a supported email");
	LIE(i->key_usages = 0, CA_NOT_ALLOWED, "needs one of these key usages");
	LIE(i->key_usages = 32, CA_NOT_ALLOWED, "not allow the key usage");
	LIE(i->key_usages = CA_KU_KEY_ENCIPHERMENT, CA_NOT_ALLOWED,
	    "key cannot have");
	LIE(i->usages = CA_USAGE_OCSP, CA_NOT_ALLOWED, "only these usages");
}

TEST(a_workload_and_a_profile_that_is_not_strict_get_no_subject)
{
	struct ca_admin c;
	struct ca_profile *p = &c.u.set_profile;
	struct ca_entry *en;

	start_at_level_7();
	c = profile();
	en = world_issue(&w, "spiffe://td/ns/app/sa/web");
	en->u.issue.subject = span_str("O=Acme\n");
	expect(world_apply(&w, en), CA_NOT_ALLOWED, "only a strict profile");
	p->strict = false;
	expect(world_do(&w, c), CA_BAD_FORMAT, "must be strict");
	p->subject_n = p->allowed_subject_n = p->emails_n = 0;
	p->usages = 0;
	must(c);
	expect(world_apply(&w, honest()), CA_NOT_ALLOWED, "only a strict");
}

TEST(level_6_refuses_strict_profiles_and_the_new_usages)
{
	struct ca_admin c = profile();
	struct ca_profile *p = &c.u.set_profile;

	expect(world_do(&w, c), CA_BAD_FORMAT, "upgrade finalize");
	p->strict = false;
	p->subject_n = p->allowed_subject_n = p->emails_n = 0;
	expect(world_do(&w, c), CA_BAD_FORMAT, "must be strict");
}

static enum ca_outcome renew(const struct ca_entry *parent, const char *lines)
{
	struct ca_entry *en = honest();

	en->u.issue.via = CA_VIA_CERT;
	en->u.issue.has_parent = true;
	memcpy(en->u.issue.parent, parent->u.issue.serial, CA_SERIAL_LEN);
	en->u.issue.subject = span_str(lines);
	world_bind(en);
	return world_apply(&w, en);
}

TEST(a_renewal_keeps_its_subject_and_follows_the_fixed_fields)
{
	struct ca_admin c;
	struct ca_entry *first;

	start_at_level_7();
	must(c = profile());
	expect(world_apply(&w, first = honest()), CA_OK, "");
	expect(renew(first, "O=Acme\nOU=Team A\nCN=Bob Lee\n"), CA_NOT_ALLOWED,
	    "same names");
	expect(renew(first, "O=Acme\nOU=Team B\nCN=Ann Lee\n"), CA_NOT_ALLOWED,
	    "same names");
	c.u.set_profile.subject[c.u.set_profile.subject_n++] = span_str("C=DE");
	must(c);
	world_reopen(&w);
	expect(
	    renew(first, "C=DE\nO=Acme\nOU=Team A\nCN=Ann Lee\n"), CA_OK, "");
}
