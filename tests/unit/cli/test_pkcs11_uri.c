/* PKCS #11 URIs: what they select, what is refused, and that those which 1.0
 * read with p11-kit keep their meaning. */
#include "../test.h"

#include <p11-kit/uri.h>

#include "cli/keys/pkcs11_uri.h"

static struct pkcs11_uri uri;

static CK_TOKEN_INFO token_named(const char *label)
{
	CK_TOKEN_INFO t;

	memset(&t, ' ', sizeof(t));
	memcpy(t.label, label, strnlen(label, sizeof(t.label)));
	t.model[0] = 'a';
	return t;
}

TEST(values_are_decoded_and_line_breaks_dropped)
{
	MUST(pkcs11_uri_read("pkcs11:token=My%20HSM;id=%00%fF;\n type=private"
			     "?module-path=/a;b.so&x-vendor=1&pin-value=%26?\n",
	    &uri, &err));
	assert_true(span_eq_str(uri.token, "My HSM"));
	assert_true(span_eq(uri.id, span_of("\0\xff", 2)));
	assert_string_equal((const char *)uri.module_path.p, "/a;b.so");
	assert_string_equal((const char *)uri.pin_value.p, "&?");
	assert_null(uri.object.p);
}

TEST(a_label_matches_whole_and_not_as_a_prefix)
{
	CK_TOKEN_INFO ops = token_named("ops"), ops2 = token_named("ops2");

	MUST(pkcs11_uri_read("pkcs11:token=ops", &uri, &err));
	assert_true(pkcs11_uri_matches(&uri, &ops));
	assert_false(pkcs11_uri_matches(&uri, &ops2));
}

TEST(a_refusal_names_its_cause_and_no_value)
{
	static const char *const rows[][2] = {{"pkcs12:id=secret", "begin"},
	    {"pkcs11:secret", "NAME=VALUE"}, {"pkcs11:?=secret", "NAME=VALUE"},
	    {"pkcs11:label=secret", "unknown attribute"},
	    {"pkcs11:module-path=secret", "module-path belongs after"},
	    {"pkcs11:?pin-value=secret%4", "% in pin-value"},
	    {"pkcs11:id=secret%", "% in id"},
	    {"pkcs11:id=%zzsecret", "% in id"},
	    {"pkcs11:model=secret78901234567", "longer than 16"}};
	char longest[FAR_URI_MAX + 1] = "pkcs11:id=";

	for (size_t i = 0; i < ROWS(rows); i++) {
		REFUSED(pkcs11_uri_read(rows[i][0], &uri, &err), E_INVAL,
		    rows[i][1]);
		assert_null(strstr(err.text, "secret"));
	}
	memset(longest + 10, 'a', FAR_URI_MAX - 10);
	REFUSED(pkcs11_uri_read(longest, &uri, &err), E_INVAL, "too long");
	longest[FAR_URI_MAX - 1] = '\0';
	MUST(pkcs11_uri_read(longest, &uri, &err));
}

TEST(what_cannot_be_honored_is_read_and_marked)
{
	static const char *const rows[][2] = {{"pkcs11:object=My Key", "%20"},
	    {"pkcs11:slot-id=18446744073709551616", "decimal"},
	    {"pkcs11:slot-id=", "decimal"},
	    {"pkcs11:library-version=1.256", "MAJOR"},
	    {"pkcs11:library-version=1.", "MAJOR"},
	    {"pkcs11:?pin-value=1%002", "%00"},
	    {"pkcs11:pinfile=a?pin-value=b", "both"}};

	for (size_t i = 0; i < ROWS(rows); i++) {
		MUST(pkcs11_uri_read(rows[i][0], &uri, &err));
		assert_non_null(uri.flaw);
		assert_non_null(strstr(uri.flaw, rows[i][1]));
	}
	MUST(pkcs11_uri_read("pkcs11:id=%00 ;\n  type=private \n", &uri, &err));
	assert_null(uri.flaw);
}

TEST(a_slot_and_a_version_match_only_their_own_numbers)
{
	const CK_SLOT_INFO slot = {0};
	unsigned seed = 1;
	char text[80];

	for (int i = 0; i < 2000; i++) {
		CK_SLOT_ID id = (~0UL - (CK_ULONG)rand_r(&seed)) >> i % 64;
		CK_INFO is = {
		    .libraryVersion = {(uint8_t)rand_r(&seed), (uint8_t)i}};

		(void)snprintf(text, sizeof(text),
		    "pkcs11:slot-id=%lu;library-version=%d.%d", id,
		    is.libraryVersion.major, is.libraryVersion.minor);
		MUST(pkcs11_uri_read(text, &uri, &err));
		assert_true(pkcs11_uri_matches_slot(&uri, &is, id, &slot));
		assert_false(pkcs11_uri_matches_slot(&uri, &is, id + 1, &slot));
		is.libraryVersion.minor++;
		assert_false(pkcs11_uri_matches_slot(&uri, &is, id, &slot));
	}
}

/* ---- Against p11-kit ---- */

static const char *draw(unsigned *seed, const char *const *from, size_t n)
{
	return from[(size_t)rand_r(seed) % n];
}

static void draw_uri(unsigned seed, struct buf *out)
{
	static const char *const path[] = {"token=", "model=", "serial=",
	    "manufacturer=", "object=", "id=", "pin-source=", "pinfile=",
	    "pin-value=", "slot-description=", "module-path=", "label="};
	static const char *const query[] = {"pin-source=", "pin-value=",
	    "module-path=", "module-name=", "token=", "x-vendor="};
	static const char *const bits[] = {"a", "a", "", "%20", " ", "\n",
	    "%3b", "=", "/", "%41", "\t", "\xc3\xa9", "123456789", "%"};
	int paths = rand_r(&seed) % 4, queries = rand_r(&seed) % 3;

	buf_add_str(out, "pkcs11:");
	for (int i = 0; i < paths + queries; i++) {
		if (i == paths)
			buf_add_str(out, "?");
		else if (i > 0)
			buf_add_str(out, i < paths ? ";" : "&");
		buf_add_str(out, i < paths ? draw(&seed, path, ROWS(path))
					   : draw(&seed, query, ROWS(query)));
		for (int n = rand_r(&seed) % 3; n > 0; n--)
			buf_add_str(out, draw(&seed, bits, ROWS(bits)));
	}
	assert_true(buf_add_u8(out, 0));
}

static bool same_text(const char *theirs, struct span ours)
{
	return theirs == NULL ? ours.p == NULL
			      : ours.p != NULL && span_eq_str(ours, theirs);
}

static bool same_value(const CK_ATTRIBUTE *a, struct span ours)
{
	if (a == NULL || ours.p == NULL)
		return a == NULL && ours.p == NULL;
	return span_eq(ours, span_of(a->pValue, a->ulValueLen));
}

static bool same_meaning(P11KitUri *p)
{
	static const char *const labels[] = {"", "a", "aa", "A", "a a"};

	for (size_t i = 0; i < ROWS(labels); i++) {
		CK_TOKEN_INFO t = token_named(labels[i]);

		if (pkcs11_uri_matches(&uri, &t) !=
		    (p11_kit_uri_match_token_info(p, &t) == 1))
			return false;
	}
	return same_value(
		   p11_kit_uri_get_attribute(p, CKA_LABEL), uri.object) &&
	       same_value(p11_kit_uri_get_attribute(p, CKA_ID), uri.id) &&
	       same_text(p11_kit_uri_get_pin_source(p), uri.pin_source) &&
	       same_text(p11_kit_uri_get_pin_value(p), uri.pin_value) &&
	       same_text(p11_kit_uri_get_module_path(p), uri.module_path);
}

TEST(a_uri_that_p11_kit_accepts_means_the_same)
{
	unsigned accepted = 0;

	for (unsigned seed = 0; seed < 20000; seed++) {
		P11KitUri *p = p11_kit_uri_new();
		struct buf drawn = {0};
		const char *text;

		draw_uri(seed, &drawn);
		text = (const char *)drawn.p;
		if (p11_kit_uri_parse(text, P11_KIT_URI_FOR_ANY, p) == 0 &&
		    !p11_kit_uri_any_unrecognized(p)) {
			accepted++;
			if (pkcs11_uri_read(text, &uri, &err) != E_OK ||
			    !same_meaning(p))
				fail_msg("seed %u: %s", seed, text);
		}
		p11_kit_uri_free(p);
		buf_free(&drawn);
	}
	assert_true(accepted > 5000);
}

TEST(a_successor_gets_another_label_and_keeps_the_rest)
{
	static const char *const rows[][2] = {
	    {"pkcs11:object=k;token=t", "pkcs11:object=k-after-7;token=t"},
	    {"pkcs11:object=k-after-2", "pkcs11:object=k-after-7"},
	    {"pkcs11:object=k?pin-source=/a-after-1",
		"pkcs11:object=k-after-7?pin-source=/a-after-1"},
	    {"pkcs11:id=%01?x=;object=k",
		"pkcs11:id=%01;object=issuer-after-7?x=;object=k"}};

	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
		struct buf next = {0};

		pkcs11_uri_successor(&next, rows[i][0], 7);
		assert_string_equal((const char *)next.p, rows[i][1]);
		buf_free(&next);
	}
}
