/* What a strict profile may say of subjects and key usages, and what it gives.
 */
#include "../scene.h"
#include "ca/apply/subject.h"

#define P (&c.u.set_profile)
#define STRICT(change, want, why)                                              \
	COMMAND(cmd_door(), (P->strict = true, change), want, why)
#define MALFORMED(change, why) STRICT(change, CA_BAD_FORMAT, why)
#define ALLOW(change) STRICT(change, CA_OK, "")
#define LEAF(change, want, why)                                                \
	ENTRY(door_leaf(), (i->key_usages = CA_KU_SIGNATURE, change), want, why)
#define GIVEN(change) LEAF(change, CA_OK, "")
#define DENIED(change, why) LEAF(change, CA_NOT_ALLOWED, why)

void before_each(void)
{
	world_started(&w);
	scene_start();
}

static void fix(const char *field)
{
	P->subject[P->subject_n++] = S(field);
}

static void permit(const char *pattern)
{
	P->allowed_subject[P->allowed_subject_n++] = S(pattern);
}

static void without_names(void)
{
	P->dns_n = P->networks_n = 0;
}

TEST(only_a_strict_profile_has_subject_fields_and_key_usages)
{
	COMMAND(cmd_door(), fix("O=Acme"), CA_BAD_FORMAT, "must be strict");
	COMMAND(cmd_door(), P->key_usages = CA_KU_SIGNATURE, CA_BAD_FORMAT,
	    "must be strict");
	ORDER(cmd_door());
	DENIED(0, "only a strict profile");
}

TEST(each_setting_is_one_field_and_only_patterns_have_a_star)
{
	MALFORMED(fix("Acme"), "\"Acme\" is not TYPE=VALUE");
	MALFORMED(fix("O=Acme,C=DE"), "reads as two fields");
	MALFORMED(permit("emailAddress=a@example.org"), "with --email");
	MALFORMED(fix("O=*"), "belongs in --allow-subject");
	MALFORMED(
	    P->emails[P->emails_n++] = S("example.org"), "neither an address");
}

TEST(a_type_that_a_subject_has_once_is_fixed_once)
{
	MALFORMED((fix("C=DE"), fix("C=FR")), "fixes C");
	MALFORMED((fix("CN=a b"), permit("CN=*")), "fixes CN");
	ALLOW((permit("CN=a *"), permit("CN=b *")));
	ALLOW((fix("OU=a"), fix("OU=b")));
	while (P->subject_n <= CA_SUBJECT_FIELDS_MAX / 2)
		fix("OU=more");
	EXPECT(world_do(&w, c), CA_BAD_FORMAT, "more than 8 fields");
}

TEST(a_strict_profile_allows_some_name)
{
	MALFORMED(without_names(), "allows no name");
	ALLOW((without_names(), permit("CN=*")));
}

TEST(a_strict_profiles_usages_go_together)
{
	MALFORMED(P->key_usages = 1U << 9, "unknown key usage");
	MALFORMED(P->usages = CA_USAGE_CA, "cannot be strict");
	MALFORMED(P->usages = CA_USAGE_OCSP | CA_USAGE_SERVER, "ocsp-signing");
	MALFORMED((P->usages = CA_USAGE_OCSP,
		      P->identities[P->identities_n++] = S("*/*")),
	    "ocsp-signing");
	ALLOW(P->usages = CA_USAGE_OCSP);
	ALLOW((P->usages = CA_USAGE_SERVER,
	    P->key_usages = CA_KU_KEY_ENCIPHERMENT));
	STRICT(P->key_usages = CA_KU_KEY_ENCIPHERMENT, CA_NOT_ALLOWED,
	    "the usage client needs");
}

TEST(a_key_gets_only_the_key_usages_of_its_algorithm)
{
	static const struct {
		uint32_t kind, usage;
		bool given;
	} rows[] = {
	    {CA_KEY_RSA2048, CA_KU_KEY_ENCIPHERMENT, true},
	    {CA_KEY_RSA2048, CA_KU_KEY_AGREEMENT, false},
	    {CA_KEY_P256, CA_KU_KEY_ENCIPHERMENT, false},
	    {CA_KEY_P256, CA_KU_KEY_AGREEMENT, true},
	    {CA_KEY_ED25519, CA_KU_KEY_AGREEMENT, false},
	};

	ALLOW((P->key_usages = CA_KU_KEY_ENCIPHERMENT | CA_KU_KEY_AGREEMENT,
	    P->keys = CA_KEY_P256 | CA_KEY_RSA2048 | CA_KEY_ED25519));
	for (size_t k = 0; k < ROWS(rows); k++)
		LEAF((i->spki = key_of_kind(rows[k].kind),
			 i->key_usages = rows[k].usage),
		    rows[k].given ? CA_OK : CA_NOT_ALLOWED,
		    rows[k].given ? "" : "cannot have the key usage");
}

TEST(a_field_is_fixed_or_matches_a_pattern_of_its_type)
{
	ALLOW((fix("O=Acme"), permit("OU=team *")));
	GIVEN((i->subject = S("O=Acme\nOU=team a\n"),
	    i->common_name = S("a.example")));
	DENIED(i->subject = S("O=Acme\nOU=board\n"), "subject field OU");
	DENIED(i->subject = S("O=Acme\nOU=Acme\n"), "subject field OU");
}

static void with_names(const char *subject)
{
	i->emails = S("a@example.org");
	i->uri = S(WEB);
	i->subject = S(subject);
}

TEST(only_the_common_name_and_the_email_field_repeat_an_alternative_name)
{
	ALLOW((P->emails[P->emails_n++] = S("*@example.org"),
	    P->identities[P->identities_n++] = S("*/*")));
	GIVEN(with_names("CN=a@example.org\n"));
	GIVEN(with_names("emailAddress=a@example.org\n"));
	GIVEN(with_names("CN=" WEB "\n"));
	DENIED(with_names("O=a@example.org\n"), "subject field O");
	DENIED(with_names("O=" WEB "\n"), "subject field O");
}

TEST(no_field_can_pass_for_a_spiffe_id)
{
	ALLOW(permit("O=*"));
	DENIED(i->subject = S("O=spiffe:td\n"), "pass for a SPIFFE ID");
	DENIED(i->subject = S("O=x/ns/app\n"), "pass for a SPIFFE ID");
	DENIED(i->subject = S("O=x/sa/web\n"), "pass for a SPIFFE ID");
}

TEST(no_servers_common_name_can_pass_for_a_host_that_it_lacks)
{
	static const char *const harmless[] = {"CN=a.example\n",
	    "CN=a@b.example\n", "CN=a/b.example\n", "CN=db\n"};

	ALLOW(permit("CN=*"));
	for (size_t k = 0; k < ROWS(harmless); k++)
		GIVEN(i->subject = S(harmless[k]));
	DENIED(i->subject = S("CN=b.example\n"), "pass for a host");
	DENIED(i->subject = S("CN=2001:db8::7\n"), "pass for a host");
	DENIED((i->subject = S("CN=db\n"), i->dns_n = 0), "pass for a host");
	GIVEN((i->subject = S("CN=b.example\n"), i->usages = CA_USAGE_CLIENT));
}

TEST(a_renewal_adds_no_key_usage_to_a_certificate_that_had_some)
{
	struct ca_entry *plain, *signing;

	ORDER(cmd_door());
	ENTRY(door_leaf(), i->door = CA_DOOR_EST, CA_OK, "");
	plain = en;
	ALLOW(P->key_usages = CA_KU_SIGNATURE | CA_KU_NON_REPUDIATION);
	ENTRY(door_renewal(plain), i->key_usages = CA_KU_SIGNATURE, CA_OK, "");
	signing = en;
	ENTRY(door_renewal(signing), i->key_usages |= CA_KU_NON_REPUDIATION,
	    CA_NOT_ALLOWED, "no additional usage");
}
