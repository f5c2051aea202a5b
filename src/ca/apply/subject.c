#include "ca/apply/subject.h"

#include <string.h>

#include "base/shown.h"
#include "ca/internal.h"
#include "ca/model/words.h"

#define SIGNING (CA_KU_SIGNATURE | CA_KU_NON_REPUDIATION)

/* ---- What a profile gives ---- */

bool ca_profile_needs_strict(const struct ca_profile *p)
{
	return p->subject_n + p->allowed_subject_n + p->emails_n > 0 ||
	       p->key_usages != 0 || (p->usages & CA_USAGES_STRICT) != 0;
}

uint32_t ca_profile_key_usages(const struct ca_profile *p)
{
	return p->key_usages != 0 ? p->key_usages
				  : CA_KU_SIGNATURE | CA_KU_KEY_ENCIPHERMENT;
}

/* RFC 3279 §2.3.1, RFC 8813 §3, RFC 9295 §3, RFC 9881 §5. */
uint32_t ca_key_usages_of(uint32_t kind)
{
	const struct ca_algorithm *a = ca_key_algorithm(kind);

	if (a == NULL || a->family == CA_FAMILY_PURE)
		return SIGNING;
	return a->family == CA_FAMILY_RSA
		   ? SIGNING | CA_KU_KEY_ENCIPHERMENT | CA_KU_DATA_ENCIPHERMENT
		   : SIGNING | CA_KU_KEY_AGREEMENT;
}

void ca_profile_add_fixed(
    struct buf *lines, const struct ca_profile *p, enum subject_type t)
{
	struct subject_field f;

	for (size_t i = 0; i < p->subject_n; i++)
		if (subject_field_read(p->subject[i], false, &f, NULL) ==
			E_OK &&
		    f.type == t)
			subject_add_line(lines, t, subject_value(&f));
}

static bool is_fixed(
    const struct ca_profile *p, enum subject_type t, struct span value)
{
	struct subject_field f;

	for (size_t i = 0; i < p->subject_n; i++)
		if (subject_field_read(p->subject[i], false, &f, NULL) ==
			E_OK &&
		    f.type == t && span_eq(subject_value(&f), value))
			return true;
	return false;
}

bool ca_profile_gives_field(
    const struct ca_profile *p, enum subject_type t, struct span value)
{
	struct subject_field f;

	for (size_t i = 0; i < p->allowed_subject_n; i++)
		if (subject_field_read(p->allowed_subject[i], true, &f, NULL) ==
			E_OK &&
		    f.type == t && subject_covers(subject_value(&f), value))
			return true;
	return is_fixed(p, t, value);
}

bool ca_profile_gives_email(const struct ca_profile *p, struct span address)
{
	for (size_t i = 0; i < p->emails_n; i++)
		if (email_covers(p->emails[i], address))
			return email_is_address(address);
	return false;
}

/* ---- The command ---- */

static bool read_setting(struct span text, bool pattern,
    struct subject_field *f, struct ca_result *out)
{
	const char *option = pattern ? "--allow-subject" : "--subject";
	struct subject_reader r = subject_reader_of(text);
	char shown[TEXT_SHOWN_MAX];
	struct err why = {0};
	struct span first;

	if (subject_field_read(text, pattern, f, &why) != E_OK)
		return forbid(out, CA_BAD_FORMAT, "%s: %s", option, why.text);
	if (subject_reader_next(&r, &first) && r.rest.len > 0)
		return forbid(out, CA_BAD_FORMAT,
		    "%s: \"%s\" reads as two fields; put a backslash before "
		    "the separator",
		    option, text_shown(shown, text));
	if (f->type == SUBJECT_EMAIL)
		return forbid(out, CA_BAD_FORMAT,
		    "%s takes " SUBJECT_TYPES_TEXT
		    "; allow email addresses with --email",
		    option);
	if (!pattern && memchr(f->bytes, '*', f->len) != NULL)
		return forbid(out, CA_BAD_FORMAT,
		    "--subject \"%s\" would be in every certificate as it is; "
		    "a pattern belongs in --allow-subject",
		    text_shown(shown, text));
	return true;
}

/* *types: a bit for each type that a certificate can have. */
static bool check_settings(
    const struct ca_profile *p, unsigned *types, struct ca_result *out)
{
	struct subject_field f;
	unsigned fixed = 0;

	if (p->subject_n > CA_SUBJECT_FIELDS_MAX / 2)
		return forbid(out, CA_BAD_FORMAT,
		    "--subject has more than %d fields",
		    CA_SUBJECT_FIELDS_MAX / 2);
	for (size_t i = 0; i < p->subject_n + p->allowed_subject_n; i++) {
		bool pattern = i >= p->subject_n;

		if (!read_setting(pattern ? p->allowed_subject[i - p->subject_n]
					  : p->subject[i],
			pattern, &f, out))
			return false;
		if ((fixed >> f.type & 1) != 0 && !subject_type_repeats(f.type))
			return forbid(out, CA_BAD_FORMAT,
			    "--subject fixes %s, and a subject has only one; "
			    "remove the other from %s",
			    subject_type_name(f.type),
			    pattern ? "--allow-subject" : "--subject");
		fixed |= pattern ? 0 : 1U << f.type;
		*types |= 1U << f.type;
	}
	return true;
}

/* Verifiers take a usage only with a key usage that serves it (RFC 5280
 * §4.2.1.12). */
static bool check_served(
    uint32_t usages, uint32_t key_usages, struct ca_result *out)
{
	static const struct {
		uint32_t usage, any_of;
	} needs[] = {
	    {CA_USAGE_SERVER,
		CA_KU_SIGNATURE | CA_KU_KEY_ENCIPHERMENT | CA_KU_KEY_AGREEMENT},
	    {CA_USAGE_CLIENT, CA_KU_SIGNATURE | CA_KU_KEY_AGREEMENT},
	    {CA_USAGE_EMAIL,
		SIGNING | CA_KU_KEY_ENCIPHERMENT | CA_KU_KEY_AGREEMENT},
	    {CA_USAGE_OCSP, SIGNING},
	};
	char usage[WORDS_MAX], words[WORDS_MAX];

	for (size_t i = 0; i < sizeof(needs) / sizeof(needs[0]); i++)
		if ((usages & needs[i].usage) != 0 &&
		    (key_usages & needs[i].any_of) == 0)
			return forbid(out, CA_NOT_ALLOWED,
			    "the usage %s needs one of these key usages: %s",
			    words_text(usage_words, needs[i].usage, usage),
			    words_text(
				key_usage_words, needs[i].any_of, words));
	return true;
}

static bool check_usages(const struct ca_profile *p, struct ca_result *out)
{
	if ((p->key_usages & ~words_all(key_usage_words)) != 0)
		return forbid(out, CA_BAD_FORMAT, "unknown key usage");
	if ((p->usages & CA_USAGE_CA) != 0)
		return forbid(out, CA_BAD_FORMAT,
		    "a profile with --usage ca cannot be strict, or have "
		    "subject fields, email addresses or key usages");
	if ((p->usages & CA_USAGE_OCSP) != 0 &&
	    (p->usages != CA_USAGE_OCSP || p->identities_n > 0))
		return forbid(out, CA_BAD_FORMAT,
		    "a profile with --usage ocsp-signing cannot have other "
		    "usages or --workload");
	return check_served(
	    ca_profile_usages(p), ca_profile_key_usages(p), out);
}

bool subject_check_profile(
    const struct ca_view *v, const struct ca_profile *p, struct ca_result *out)
{
	char shown[TEXT_SHOWN_MAX];
	unsigned types = 0;

	if (!p->strict)
		return !ca_profile_needs_strict(p) ||
		       forbid(out, CA_BAD_FORMAT,
			   "a profile with subject fields, email addresses, "
			   "key "
			   "usages or the usage email or ocsp-signing must be "
			   "strict; remove --strict no");
	if (!check_level(v->level, CA_LEVEL_1_1, "a strict profile",
		CA_BAD_FORMAT, out) ||
	    !check_usages(p, out) || !check_settings(p, &types, out))
		return false;
	for (size_t i = 0; i < p->emails_n; i++)
		if (!email_is_pattern(p->emails[i]))
			return forbid(out, CA_BAD_FORMAT,
			    "--email \"%s\" is neither an address nor "
			    "*@DOMAIN, "
			    "with the domain in lower case",
			    text_shown(shown, p->emails[i]));
	return p->dns_n + p->networks_n + p->identities_n + p->emails_n > 0 ||
	       (types >> SUBJECT_CN & 1) != 0 ||
	       forbid(out, CA_BAD_FORMAT,
		   "the profile allows no name (--dns, --ip, --workload, "
		   "--email, --allow-subject CN=...)");
}

/* ---- Certificates ---- */

static bool contains(struct span s, const char *text)
{
	return s.len > 0 && memmem(s.p, s.len, text, strlen(text)) != NULL;
}

/* Some clients compare a server's common name with the host that they dialed,
 * and most do so if it has no DNS name (RFC 6125 §6.4.4). */
static bool may_pass_for_host(const struct ca_issue *i, struct span name)
{
	if ((i->usages & CA_USAGE_SERVER) == 0)
		return false;
	for (size_t k = 0; k < i->dns_n; k++)
		if (span_eq(i->dns[k], name))
			return false;
	for (size_t k = 0; k < name.len; k++)
		if (name.p[k] == ' ' || name.p[k] == '@' || name.p[k] == '/')
			return false;
	return i->dns_n == 0 || contains(name, ".") || contains(name, ":");
}

static bool check_field(const struct ca_profile *p, const struct ca_issue *i,
    enum subject_type t, struct span value, struct ca_result *out)
{
	char shown[TEXT_SHOWN_MAX];

	if ((t == SUBJECT_CN || t == SUBJECT_EMAIL) &&
	    email_is_listed(i->emails, value))
		return true;
	if (t == SUBJECT_CN && span_eq(value, i->uri))
		return true;
	if (!ca_profile_gives_field(p, t, value))
		return forbid(out, CA_NOT_ALLOWED,
		    "profile %.*s does not allow the subject field %s=\"%s\" "
		    "(quorate profile set --allow-subject)",
		    SPAN_ARG(p->name), subject_type_name(t),
		    text_shown(shown, value));
	/* Envoy also matches Istio's authorization rules against the subject.
	 */
	if (contains(value, "spiffe:") || contains(value, "/ns/") ||
	    contains(value, "/sa/"))
		return forbid(out, CA_NOT_ALLOWED,
		    "the subject field %s=\"%s\" could pass for a SPIFFE ID",
		    subject_type_name(t), text_shown(shown, value));
	if (t == SUBJECT_CN && may_pass_for_host(i, value))
		return forbid(out, CA_NOT_ALLOWED,
		    "the common name \"%s\" of a server could pass for a host "
		    "name; allow it with --dns, or request only the usage "
		    "client",
		    text_shown(shown, value));
	return true;
}

static bool check_fields(
    const struct ca_profile *p, const struct ca_issue *i, struct ca_result *out)
{
	struct span lines = i->subject, value;
	struct subject_field f;
	struct err why = {0};
	enum subject_type t;

	while (subject_next_line(&lines, &t, &value))
		if (!check_field(p, i, t, value, out))
			return false;
	if (subject_lines_check(i->subject, &why) != E_OK)
		return forbid(out, CA_BAD_FORMAT, "%s", why.text);
	if (i->common_name.len > 0 &&
	    subject_find(i->subject, SUBJECT_CN).len > 0)
		return forbid(
		    out, CA_BAD_FORMAT, "the subject has more than one CN");
	for (size_t k = 0; k < p->subject_n; k++)
		if (subject_field_read(p->subject[k], false, &f, NULL) !=
			E_OK ||
		    !subject_has(i->subject, f.type, subject_value(&f)))
			return forbid(out, CA_POLICY_CHANGED,
			    "the subject lacks a field that profile %.*s "
			    "fixes; retry",
			    SPAN_ARG(p->name));
	return true;
}

static bool check_emails(
    const struct ca_profile *p, struct span list, struct ca_result *out)
{
	char shown[TEXT_SHOWN_MAX];

	while (list.len > 0) {
		struct span address = name_next_part(&list, ',');

		if (!email_is_address(address))
			return forbid(out, CA_NOT_ALLOWED,
			    "\"%s\" is not a supported email address: write "
			    "NAME@DOMAIN in ASCII, without quotes",
			    text_shown(shown, address));
		if (!ca_profile_gives_email(p, address))
			return forbid(out, CA_NOT_ALLOWED,
			    "profile %.*s does not allow the email address %s "
			    "(quorate profile set --email)",
			    SPAN_ARG(p->name), text_shown(shown, address));
	}
	return true;
}

static bool check_key_usages(
    const struct ca_profile *p, const struct ca_issue *i, struct ca_result *out)
{
	uint32_t kind = ca_key_kind(i->spki);
	uint32_t beyond = i->key_usages & ~ca_profile_key_usages(p);
	uint32_t impossible = i->key_usages & ~ca_key_usages_of(kind);
	char words[WORDS_MAX], key[WORDS_MAX];

	if (beyond != 0)
		return forbid(out, CA_NOT_ALLOWED,
		    "profile %.*s does not allow the key usage %s (quorate "
		    "profile set --key-usage)",
		    SPAN_ARG(p->name),
		    words_text(key_usage_words, beyond, words));
	if (impossible != 0)
		return forbid(out, CA_NOT_ALLOWED,
		    "a %s key cannot have the key usage %s",
		    words_text(key_words, kind, key),
		    words_text(key_usage_words, impossible, words));
	return check_served(i->usages, i->key_usages, out);
}

bool subject_check_issue(
    const struct ca_profile *p, const struct ca_issue *i, struct ca_result *out)
{
	if (p == NULL || !p->strict)
		return (i->subject.len + i->emails.len == 0 &&
			   i->key_usages == 0) ||
		       forbid(out, CA_NOT_ALLOWED,
			   "only a strict profile allows subject fields, email "
			   "addresses and key usages");
	return check_emails(p, i->emails, out) && check_fields(p, i, out) &&
	       check_key_usages(p, i, out);
}

bool subject_is_renewed(const struct ca_profile *p, const struct ca_issue *had,
    const struct ca_issue *i)
{
	struct span lines = i->subject, value;
	enum subject_type t;

	while (subject_next_line(&lines, &t, &value))
		if (!subject_has(had->subject, t, value) &&
		    (p == NULL || !is_fixed(p, t, value)))
			return false;
	return had->key_usages == 0 || (i->key_usages & ~had->key_usages) == 0;
}
