/* Distinguished names, from text and back. */
#include "help.h"

#include "pki/dn.h"

/* In the encoded order, with each value's string type. */
static void is_encoded_as(const char *text, const char *expected)
{
	FREED struct buf der = {0};
	BIO *out = BIO_new(BIO_s_mem());
	const uint8_t *at;
	X509_NAME *name;
	char *got;

	MUST(pki_dn_parse(&der, span_str(text), &err));
	at = der.p;
	name = d2i_X509_NAME(NULL, &at, (long)der.len);
	assert_non_null(name);
	X509_NAME_print_ex(out, name, 0,
	    XN_FLAG_SEP_COMMA_PLUS | ASN1_STRFLGS_SHOW_TYPE |
		ASN1_STRFLGS_UTF8_CONVERT);
	BIO_write(out, "", 1);
	BIO_get_mem_data(out, &got);
	assert_string_equal(got, expected);
	X509_NAME_free(name);
	BIO_free(out);
	no_leftovers();
}

TEST(both_forms_give_the_same_order_and_string_types)
{
	static const char *const forms[] = {"CN=Mesh CA,O=Corp\\, Inc.,C=US",
	    " cn = Mesh CA , o = \"Corp, Inc.\" , c = US ",
	    "2.5.4.3=#0c074d657368204341,O=Corp\\2c Inc.,C=US",
	    "subject=C = US, O = \"Corp, Inc.\", CN = Mesh CA",
	    "subject=CN=Mesh CA,O=Corp\\, Inc.,C=US",
	    "/C=US/O=Corp, Inc./CN=Mesh CA",
	    "/C=US/O=Corp\\, Inc./CN=Mesh CA/"};

	for (size_t i = 0; i < ROWS(forms); i++)
		is_encoded_as(forms[i],
		    "C=PRINTABLESTRING:US,O=UTF8STRING:Corp, Inc.,"
		    "CN=UTF8STRING:Mesh CA");
}

TEST(special_values_and_attributes_survive)
{
	static const char *const rows[][2] = {
	    {"O=M\\C3\\BCller", "O=UTF8STRING:M\xc3\xbcller"},
	    {"/O=M\\xC3\\xBCller", "O=UTF8STRING:M\xc3\xbcller"},
	    {"O=M\xc3\xbcller", "O=UTF8STRING:M\xc3\xbcller"},
	    {"CN=\\ a\\ ", "CN=UTF8STRING: a "},
	    {"CN=\\#1", "CN=UTF8STRING:#1"},
	    {"OU=R/D", "OU=UTF8STRING:R/D"},
	    {"/OU=R\\/D \\+ QA", "OU=UTF8STRING:R/D + QA"},
	    {"CN=a,DC=corp,DC=example",
		"DC=IA5STRING:example,DC=IA5STRING:corp,CN=UTF8STRING:a"},
	    {"E=pki@corp.example,serialNumber=7",
		"serialNumber=PRINTABLESTRING:7,"
		"emailAddress=IA5STRING:pki@corp.example"},
	    {"CN=a+OU=b,O=c", "O=UTF8STRING:c,CN=UTF8STRING:a+OU=UTF8STRING:b"},
	    {"L=z,OU=b+CN=a,O=c",
		"O=UTF8STRING:c,CN=UTF8STRING:a+OU=UTF8STRING:b,"
		"L=UTF8STRING:z"},
	    {"/O=c/OU=b+CN=a",
		"O=UTF8STRING:c,CN=UTF8STRING:a+OU=UTF8STRING:b"},
	};

	for (size_t i = 0; i < ROWS(rows); i++)
		is_encoded_as(rows[i][0], rows[i][1]);
}

TEST(a_malformed_or_ambiguous_name_is_refused_with_its_cause)
{
	static const char *const rows[][2] = {
	    {"", "is not TYPE=VALUE"},
	    {"Mesh CA", "(\"Mesh\") is not TYPE=VALUE"},
	    {"CN=a,O=Corp, Inc.", "attribute 3 (\"Inc.\")"},
	    {"CN=a,", "attribute 2"},
	    {"CN=", "CN has no value"},
	    {"SN=7", "\"SN\" is not a known attribute"},
	    {"1.40.1=a", "not a known attribute"},
	    {"C=USA", "two capital letters"},
	    {"C=us", "two capital letters"},
	    {"CN=a\\", "escapes nothing"},
	    {"/CN=a\\41", "escapes nothing"},
	    {"CN=a\\00b", "control character"},
	    {"CN=a\x1b[2J", "control character"},
	    {"CN=a\xc2\x9b", "control character"},
	    {"O=M\xfcller", "not UTF-8"},
	    {"DC=m\xc3\xbcller", "does not allow in it"},
	    {"CN=\"a", "closing quote"},
	    {"CN=\"a\"b", "followed by text"},
	    {"CN=#1", "write \\#"},
	    {"O=Corp/CN=a", "seems to hold another attribute"},
	    {"/O=Corp, CN=a", "seems to hold another attribute"},
	    {"CN=a;O=Corp", "seems to hold another attribute"},
	    {"C=US, CN=a, emailAddress=a@b.example", "order is ambiguous"},
	    {"serialNumber=7, ST=Ohio, OU=a", "order is ambiguous"},
	    {"C = US, O = Corp, CN = a", "order is ambiguous"},
	};

	for (size_t i = 0; i < ROWS(rows); i++) {
		FREED struct buf der = {0};

		REFUSED(pki_dn_parse(&der, span_str(rows[i][0]), &err), E_INVAL,
		    rows[i][1]);
		no_leftovers();
	}
}

static enum code repeated(const char *first, const char *then, size_t n)
{
	FREED struct buf text = {0}, der = {0};

	buf_add_str(&text, first);
	for (size_t i = 0; i < n; i++)
		buf_add_str(&text, then);
	return pki_dn_parse(&der, buf_span(&text), &err);
}

TEST(limits_count_characters_attributes_and_bytes)
{
	MUST(repeated("CN=", "\xc3\xbc", 64));
	REFUSED(repeated("CN=", "\xc3\xbc", 65), E_INVAL, "65 characters");
	MUST(repeated("", "/OU=a", PKI_DN_ATTRIBUTES_MAX));
	REFUSED(repeated("", "/OU=a", PKI_DN_ATTRIBUTES_MAX + 1), E_INVAL,
	    "more than 16");
	MUST(repeated("O=a", " ", PKI_DN_TEXT_MAX - 3));
	REFUSED(
	    repeated("O=a", " ", PKI_DN_TEXT_MAX - 2), E_INVAL, "1025 bytes");
}

static unsigned draw(uint64_t *seed, size_t below)
{
	*seed = *seed * 6364136223846793005ULL + 1442695040888963407ULL;
	return (unsigned)((*seed >> 33) % below);
}

/* OpenSSL builds and prints the names, so the parser is not its own oracle. */
TEST(any_name_that_openssl_prints_is_read_back_to_the_same_bytes)
{
	static const char *const types[] = {"CN", "OU", "L", "ST", "title"};
	static const char *const pieces[] = {"a", "Z", "7", " ", ",", "+", "\"",
	    "\\", "<", ">", ";", "#", "=", "/", "\xc3\xbc", "\xe6\x97\xa5",
	    "\xf0\x9f\x94\x91"};

	for (uint64_t round = 1; round <= 2000; round++) {
		FREED struct buf text = {0}, back = {0};
		X509_NAME *name = X509_NAME_new();
		uint64_t seed = round;
		struct span der;

		for (unsigned n = 1 + draw(&seed, 5); n > 0; n--) {
			FREED struct buf v = {0};

			for (unsigned k = 2 + draw(&seed, 8); k > 0; k--)
				buf_add_str(
				    &v, pieces[draw(&seed, ROWS(pieces))]);
			assert_int_equal(X509_NAME_add_entry_by_txt(name,
					     types[draw(&seed, ROWS(types))],
					     MBSTRING_UTF8, v.p, (int)v.len, -1,
					     draw(&seed, 4) == 0 ? -1 : 0),
			    1);
		}
		assert_int_equal(X509_NAME_get0_der(name, &der.p, &der.len), 1);
		MUST(pki_dn_text(&text, der, &err));
		MUST(pki_dn_parse(&back, buf_span(&text), &err));
		if (!span_eq(buf_span(&back), der))
			fail_msg("seed %d: %.*s", (int)round,
			    SPAN_ARG(buf_span(&text)));
		X509_NAME_free(name);
	}
}
