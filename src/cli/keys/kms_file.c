#include "cli/keys/kms_file.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "base/text_file.h"
#include "ca/model/root_keys.h"
#include "pki/pki.h"

bool kms_is_uri(struct span text)
{
	static const char *const schemes[] = {"awskms:", "azurekms:",
	    "cloudkms:", "tpmkms:", KMS_YUBIKEY, KMS_TRANSIT, "external:"};

	for (size_t i = 0; i < sizeof(schemes) / sizeof(schemes[0]); i++)
		if (span_skip(&text, schemes[i]))
			return true;
	return false;
}

#define IN_HOST "-"
#define IN_PATH "-_.:/@~,="

/* The program builds host names from some values, and sends credentials there.
 * No value has a character that its URL parser would take for something else.
 */
static const struct attribute {
	const char *scheme, *start;
	const char *marks; /* allowed besides letters and digits */
} attributes[] = {
    {"awskms:", "key-id=", IN_PATH},
    {"awskms:", "region=", IN_HOST},
    {"awskms:", "profile=", IN_PATH},
    {"azurekms:", "vault=", IN_HOST},
    {"azurekms:", "name=", IN_HOST},
    {"azurekms:", "version=", IN_HOST},
    {"azurekms:", "environment=", IN_HOST},
    {"azurekms:", "hsm=", IN_HOST},
    {"azurekms:", "client-id=", IN_HOST},
    {"azurekms:", "tenant-id=", "-."},
    {"cloudkms:", "projects/", IN_PATH},
    {"cloudkms:", "resource=", IN_PATH},
    {"tpmkms:", "name=", IN_PATH},
    {"tpmkms:", "path=", IN_PATH},
    {"tpmkms:", "device=", IN_PATH},
    {"tpmkms:", "storage-directory=", IN_PATH},
    {KMS_YUBIKEY, "slot-id=", IN_HOST},
    {KMS_YUBIKEY, "serial=", IN_HOST},
    {KMS_YUBIKEY, "pin-source=", IN_PATH},
    {KMS_YUBIKEY, "pin-prompt=", IN_PATH},
};

static enum code check_value(
    const struct attribute *a, struct span value, struct err *e)
{
	for (size_t i = 0; i < value.len; i++)
		if (!isalnum(value.p[i]) &&
		    strchr(a->marks, value.p[i]) == NULL)
			return err_set(e, E_INVAL,
			    "in a KMS URI, %s takes only letters, digits and "
			    "\"%s\"",
			    a->start, a->marks);
	return E_OK;
}

/* The program of a scheme without rows checks the URI itself. */
static enum code check_attribute(
    const char *uri, struct span one, struct err *e)
{
	char known[100] = "";

	for (size_t i = 0; i < sizeof(attributes) / sizeof(*attributes); i++) {
		const struct attribute *a = &attributes[i];
		size_t len = strlen(known);

		if (strncmp(uri, a->scheme, strlen(a->scheme)) != 0)
			continue;
		if (span_skip(&one, a->start))
			return check_value(a, one, e);
		(void)snprintf(
		    known + len, sizeof(known) - len, " %s", a->start);
	}
	if (known[0] == '\0' || one.len == 0)
		return E_OK;
	return err_set(e, E_INVAL,
	    "the KMS URI has an unsupported attribute; use only%s", known);
}

/* *one starts empty.  After the "?", only "&" separates attributes. */
static bool next_attribute(const char *uri, struct span *one)
{
	size_t at = one->p == NULL
			? strcspn(uri, ":")
			: (size_t)((const char *)one->p - uri) + one->len;

	if (uri[at] == '\0')
		return false;
	*one = span_of(uri + at + 1,
	    strcspn(uri + at + 1, at < strcspn(uri, "?") ? ";&?" : "&"));
	return true;
}

bool kms_uri_value(const char *uri, const char *start, char out[KMS_URI_MAX])
{
	for (struct span one = {0}; next_attribute(uri, &one);)
		if (span_skip(&one, start))
			return span_copy(out, KMS_URI_MAX, one);
	return false;
}

bool kms_uri_names_pin(const char *uri)
{
	char value[KMS_URI_MAX];

	return kms_uri_value(uri, "pin-", value) ||
	       kms_uri_value(uri, "pinfile=", value);
}

/* The program skips an attribute without a value. */
void kms_uri_without_pin(struct buf *out, const char *uri)
{
	const char *gap = "";

	buf_add_str(out, KMS_YUBIKEY);
	for (struct span one = {0}; next_attribute(uri, &one);) {
		struct span rest = one;

		if (one.len == 0 || one.p[one.len - 1] == '=' ||
		    span_skip(&rest, "pin-"))
			continue;
		buf_printf(out, "%s%.*s", gap, (int)one.len, one.p);
		gap = ";";
	}
}

enum code kms_uri_read(struct span text, char uri[KMS_URI_MAX], struct err *e)
{
	static const struct {
		const char *text, *why;
	} refused[] = {
	    {"pin-value=", "other users could see it; use pin-source=FILE"},
	    {"management-key=", "other users could see it; leave it out"},
	    {"aad-endpoint=",
		"that host would get your credentials; use environment="},
	    {"client-secret=",
		"other users could see it; set AZURE_CLIENT_SECRET"},
	    {"credentials-file=",
		"that file can name a command to run; set AWS_CONFIG_FILE or "
		"GOOGLE_APPLICATION_CREDENTIALS"},
	    {"%", "it could hide an attribute; write the character itself"},
	};

	if (!kms_is_uri(text) || !text_is_word(text) ||
	    !span_copy(uri, KMS_URI_MAX, text))
		return err_set(e, E_INVAL,
		    "a KMS URI must have a known scheme and fewer than %d "
		    "ASCII characters, without spaces",
		    KMS_URI_MAX);
	for (size_t i = 0; i < sizeof(refused) / sizeof(refused[0]); i++)
		if (strstr(uri, refused[i].text) != NULL)
			return err_set(e, E_INVAL,
			    "a KMS URI may not contain \"%s\", because %s",
			    refused[i].text, refused[i].why);
	for (struct span one = {0}; next_attribute(uri, &one);)
		if (check_attribute(uri, one, e) != E_OK)
			return E_INVAL;
	return E_OK;
}

enum code kms_public_key_read(struct span pem, struct buf *spki, struct err *e)
{
	if (pem.len > KMS_TEXT_MAX ||
	    pki_pem_first(pem, "PUBLIC KEY", spki, NULL) != E_OK)
		return err_set(e, E_INVAL,
		    "expected a public key in PEM; see "
		    "docs/how-to/hsm-and-kms.md");
	if ((ca_key_kind(buf_span(spki)) & CA_ROOT_KINDS) == 0)
		return err_set(e, E_INVAL,
		    "the key is not P-256, P-384 or RSA of 2048, 3072 or 4096 "
		    "bits; create another");
	return E_OK;
}

enum code kms_file_read(
    struct span file, char uri[KMS_URI_MAX], struct buf *spki, struct err *e)
{
	struct span line;
	enum code rc;

	if (!span_line(&file, &line))
		line = file;
	rc = kms_uri_read(text_trim(line), uri, e);
	if (rc == E_OK && (rc = kms_public_key_read(file, spki, e)) != E_OK)
		return err_wrap(e, rc, "after the line with the KMS URI");
	return rc;
}

enum code kms_file_write(
    struct buf *file, const char *uri, struct span spki, struct err *e)
{
	enum code rc;

	buf_printf(file, "%s\n", uri);
	rc = pki_pem_add(file, "PUBLIC KEY", spki, e);
	buf_add_u8(file, 0);
	return rc == E_OK ? buf_check(file, e) : rc;
}
