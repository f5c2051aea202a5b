/* dn_text.c -- See dn_text.h. */
#include "ca/model/dn_text.h"

#include <string.h>

#include "base/text.h"
#include "base/text_file.h"
#include "base/unicode.h"
#include "ca/model/names.h"
#include "ca/model/subject.h"

static bool take_hex_pair(struct span *text, uint8_t *out)
{
	struct span s = *text;
	char digits[3];

	(void)span_skip(&s, "x");
	if (s.len < 2 || !span_copy(digits, sizeof(digits), span_of(s.p, 2)) ||
	    hex_decode(out, 1, digits, NULL) != E_OK)
		return false;
	*text = span_of(s.p + 2, s.len - 2);
	return true;
}

void dn_text_fold(struct buf *out, struct span text)
{
	struct buf plain = {0};
	uint8_t c;

	while (text.len > 0) {
		buf_add_span(&plain, name_next_part(&text, '\\'));
		if (span_skip(&text, "\\"))
			buf_add_u8(&plain, '\\');
		else if (take_hex_pair(&text, &c))
			buf_add_u8(&plain, c);
	}
	unicode_fold(out, buf_span(&plain));
	out->failed = out->failed || plain.failed;
	buf_free(&plain);
}

/* OpenSSL's short name, then what it, Java, Go and Windows also print. */
static const char *const types[][5] = {
    {"CN", "2.5.4.3", "commonName"},
    {"O", "2.5.4.10", "organizationName"},
    {"OU", "2.5.4.11", "organizationalUnitName"},
    {"C", "2.5.4.6", "countryName"},
    {"L", "2.5.4.7", "localityName"},
    {"ST", "2.5.4.8", "stateOrProvinceName", "S"},
    {"DC", "0.9.2342.19200300.100.1.25", "domainComponent"},
    {"emailAddress", "1.2.840.113549.1.9.1", "email", "E"},
    {"UID", "0.9.2342.19200300.100.1.1", "userId"},
    {"SN", "2.5.4.4", "surname"},
    {"serialNumber", "2.5.4.5"},
    {"street", "2.5.4.9", "streetAddress"},
    {"title", "2.5.4.12", "T"},
    {"description", "2.5.4.13"},
    {"businessCategory", "2.5.4.15"},
    {"postalCode", "2.5.4.17"},
    {"name", "2.5.4.41"},
    {"GN", "2.5.4.42", "givenName", "G"},
    {"initials", "2.5.4.43", "I"},
    {"generationQualifier", "2.5.4.44", "generation"},
    {"dnQualifier", "2.5.4.46", "DNQ"},
    {"pseudonym", "2.5.4.65"},
    {"organizationIdentifier", "2.5.4.97"},
    {"unstructuredName", "1.2.840.113549.1.9.2"},
    {"jurisdictionL", "1.3.6.1.4.1.311.60.2.1.1", "jurisdictionLocalityName"},
    {"jurisdictionST", "1.3.6.1.4.1.311.60.2.1.2",
	"jurisdictionStateOrProvinceName"},
    {"jurisdictionC", "1.3.6.1.4.1.311.60.2.1.3", "jurisdictionCountryName"},
};

static struct span usual_type(struct span type)
{
	(void)(span_skip(&type, "OID.") || span_skip(&type, "oid."));
	for (size_t i = 0; i < sizeof(types) / sizeof(*types); i++)
		for (size_t k = 0; types[i][k] != NULL; k++)
			if (text_is(type, types[i][k]))
				return span_str(types[i][0]);
	return type;
}

/* RFC 4514 §2.4: "#" and the DER of a UTF8String, PrintableString, T61String or
 * IA5String, here of at most 255 bytes. */
static bool fold_encoded(struct buf *out, struct span v)
{
	uint8_t tag, len, text[UINT8_MAX];

	if (!span_skip(&v, "#") || !take_hex_pair(&v, &tag) ||
	    (tag != 0x0c && tag != 0x13 && tag != 0x14 && tag != 0x16))
		return false;
	(void)span_skip(&v, "81");
	if (!take_hex_pair(&v, &len) || v.len != 2 * (size_t)len)
		return false;
	for (size_t i = 0; i < len; i++)
		if (!take_hex_pair(&v, &text[i]))
			return false;
	unicode_fold(out, span_of(text, len));
	return true;
}

struct span dn_text_unquoted(struct span s)
{
	return s.len >= 2 && s.p[0] == '"' && s.p[s.len - 1] == '"'
		   ? span_of(s.p + 1, s.len - 2)
		   : s;
}

void dn_text_key(struct buf *out, struct span name)
{
	struct subject_reader r = subject_reader_of(name);
	struct span v;

	while (subject_reader_next(&r, &v)) {
		unicode_fold(
		    out, usual_type(text_trim(name_next_part(&v, '='))));
		buf_add_u8(out, '=');
		v = text_trim(v);
		if (!fold_encoded(out, v))
			dn_text_fold(out, dn_text_unquoted(v));
		buf_add_u8(out, '\n');
	}
}

struct span dn_text_unlabeled(struct span text)
{
	static const char *const labels[] = {
	    "subject=", "subject:", "issuer=", "issuer:", "owner:"};
	struct span s = text_trim(text);

	for (size_t i = 0; i < sizeof(labels) / sizeof(*labels); i++) {
		size_t len = strlen(labels[i]);

		if (s.len > len && text_is(span_of(s.p, len), labels[i]))
			return span_of(s.p + len, s.len - len);
	}
	return text;
}
