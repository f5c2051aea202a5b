#include "cli/keys/pkcs11_uri.h"

#include <ctype.h>
#include <limits.h>
#include <stddef.h>
#include <string.h>

#include "base/percent.h"
#include "base/scope.h"
#include "base/text.h"

#define SCHEME "pkcs11:"
#define AFTER "-after-"
#define BLANKS " \n\r\v"
#define INVALID "not a valid PKCS#11 URI (RFC 7512): "
#define AT(field) offsetof(struct pkcs11_uri, field)
#define ROOM(field) sizeof(((CK_TOKEN_INFO *)NULL)->field)

enum part { PATH = 1, QUERY = 2 };

static const struct attribute {
	const char *name;
	unsigned parts; /* where it may be */
	size_t at;      /* of its span in struct pkcs11_uri */
	size_t max;     /* bytes; 0: any number */
} attributes[] = {
    {"token", PATH, AT(token), ROOM(label)},
    {"manufacturer", PATH, AT(manufacturer), ROOM(manufacturerID)},
    {"model", PATH, AT(model), ROOM(model)},
    {"serial", PATH, AT(serial), ROOM(serialNumber)},
    {"object", PATH, AT(object), 0},
    {"id", PATH, AT(id), 0},
    {"pin-source", PATH | QUERY, AT(pin_source), 0},
    {"pinfile", PATH | QUERY, AT(pin_source), 0},
    {"pin-value", PATH | QUERY, AT(pin_value), 0},
    {"module-path", QUERY, AT(module_path), 0},
    {"module-name", QUERY, AT(module_name), 0},
    {"type", PATH, AT(type), 0},
    {"object-type", PATH, AT(type), 0},
    {"objecttype", PATH, AT(type), 0},
    {"library-description", PATH, AT(library_description), 0},
    {"library-manufacturer", PATH, AT(library_manufacturer), 0},
    {"library-version", PATH, AT(library_version), 0},
    {"slot-description", PATH, AT(slot_description), 0},
    {"slot-id", PATH, AT(slot_id), 0},
    {"slot-manufacturer", PATH, AT(slot_manufacturer), 0},
};

static const struct attribute *find(const char *name, unsigned parts)
{
	for (size_t i = 0; i < sizeof(attributes) / sizeof(*attributes); i++)
		if ((attributes[i].parts & parts) != 0 &&
		    strcmp(attributes[i].name, name) == 0)
			return &attributes[i];
	return NULL;
}

static enum code unknown(const char *name, struct err *e)
{
	if (find(name, QUERY) != NULL)
		return err_set(
		    e, E_INVAL, INVALID "%s belongs after the \"?\"", name);
	return err_set(e, E_INVAL,
	    INVALID "it has an unknown attribute; select the HSM with token= "
		    "and the key with object= or id=");
}

static enum code take_attribute(
    struct pkcs11_uri *u, char *name, enum part part, struct err *e)
{
	char *value = strchr(name, '=');
	const struct attribute *a;
	struct span decoded, had;

	if (value == NULL || value == name)
		return err_set(
		    e, E_INVAL, INVALID "write each attribute as NAME=VALUE");
	*value++ = '\0';
	a = find(name, part);
	if (a == NULL && part == PATH)
		return unknown(name, e);
	if (a == NULL) {
		/* To ignore token= would choose another HSM. */
		if (find(name, PATH) != NULL)
			u->flaw = "an attribute that selects the HSM or the "
				  "key belongs before the \"?\"";
		u->unknown = name;
		return E_OK;
	}
	/* A stored URI may have any module-name. */
	if (a->at == AT(module_name)) {
		percent_decode_text(value, strlen(value) + 1, span_str(value));
		decoded = span_str(value);
	} else if (!percent_decode_strict(value, &decoded))
		return err_set(e, E_INVAL,
		    INVALID "a %% in %s is not followed by two hexadecimal "
			    "digits; write %%25 for the character itself",
		    a->name);
	if (a->max != 0 && decoded.len > a->max)
		return err_set(e, E_INVAL,
		    INVALID "%s is longer than %zu bytes", a->name, a->max);
	memcpy(&had, (char *)u + a->at, sizeof(had));
	if (had.p != NULL)
		u->flaw = "it has an attribute twice; remove one";
	if (a->parts != PATH && strlen(value) != decoded.len)
		u->flaw = "a PIN or a path contains %00; remove it";
	memcpy((char *)u + a->at, &decoded, sizeof(decoded));
	return E_OK;
}

static enum code take_part(
    struct pkcs11_uri *u, char *text, enum part part, struct err *e)
{
	enum code rc = E_OK;

	while (text != NULL && rc == E_OK) {
		char *one = strsep(&text, part == PATH ? ";" : "&");

		if (*one != '\0')
			rc = take_attribute(u, one, part, e);
	}
	return rc;
}

/* Reads the decimal number at the start of *s, and skips it. */
static bool skip_number(struct span *s, CK_ULONG max, CK_ULONG *out)
{
	size_t len = s->len;

	for (*out = 0; s->len > 0 && *s->p >= '0' && *s->p <= '9'; s->len--) {
		CK_ULONG digit = *s->p++ - (CK_ULONG)'0';

		if (*out > (max - digit) / 10)
			return false;
		*out = *out * 10 + digit;
	}
	return s->len < len;
}

static bool read_slot(struct span s, CK_SLOT_ID *out)
{
	return skip_number(&s, ULONG_MAX, out) && s.len == 0;
}

/* "2" means 2.0 (RFC 7512 §2.3). */
static bool read_version(struct span s, CK_ULONG out[2])
{
	out[1] = 0;
	return skip_number(&s, UINT8_MAX, &out[0]) &&
	       (!span_skip(&s, ".") || skip_number(&s, UINT8_MAX, &out[1])) &&
	       s.len == 0;
}

static const char *flaw_of(const struct pkcs11_uri *u)
{
	CK_ULONG n[2];

	if (u->slot_id.p != NULL && !read_slot(u->slot_id, n))
		return "slot-id must be a decimal number";
	if (u->library_version.p != NULL &&
	    !read_version(u->library_version, n))
		return "library-version must be MAJOR or MAJOR.MINOR";
	if (u->type.p != NULL && !span_eq_str(u->type, "private"))
		return "it must name a private key; write type=private";
	if (u->pin_source.p != NULL && u->pin_value.p != NULL)
		return "it has both pin-source and pin-value; remove one";
	return u->flaw;
}

static void drop_blanks(struct pkcs11_uri *u, const char *text)
{
	for (size_t n = 0; *text != '\0'; text++)
		if (strchr(BLANKS, *text) == NULL)
			u->decoded[n++] = *text;
		else if (*text == ' ' && n > 0 &&
			 strchr(":;?&=", u->decoded[n - 1]) == NULL &&
			 strchr(";?&=" BLANKS, text[1]) == NULL)
			u->flaw = "a value contains a space; write %20";
}

enum code pkcs11_uri_read(
    const char *text, struct pkcs11_uri *out, struct err *e)
{
	char *rest = out->decoded;
	enum code rc;

	*out = (struct pkcs11_uri){0};
	if (strlen(text) >= sizeof(out->decoded))
		return err_set(e, E_INVAL, "the PKCS#11 URI is too long");
	drop_blanks(out, text);
	if (strncmp(rest, SCHEME, strlen(SCHEME)) != 0)
		return err_set(
		    e, E_INVAL, INVALID "it must begin with \"" SCHEME "\"");
	rest += strlen(SCHEME);
	rc = take_part(out, strsep(&rest, "?"), PATH, e);
	if (rc == E_OK)
		rc = take_part(out, rest, QUERY, e);
	out->flaw = flaw_of(out);
	return rc;
}

/* A token's fields are padded with spaces, or by some modules with NULs. */
static bool field_is(const unsigned char *field, size_t room, struct span want)
{
	if (want.p == NULL)
		return true;
	for (size_t i = 0; i < room; i++)
		/* cppcheck-suppress arrayIndexThenCheck ; room limits field */
		if (field[i] != (i < want.len ? want.p[i] : ' ') &&
		    (i < want.len || field[i] != 0))
			return false;
	return want.len <= room;
}

#define FIELD_IS(field, want) field_is(field, sizeof(field), want)

bool pkcs11_uri_matches_slot(const struct pkcs11_uri *u, const CK_INFO *library,
    CK_SLOT_ID id, const CK_SLOT_INFO *slot)
{
	CK_ULONG n[2];

	if (u->slot_id.p != NULL && (!read_slot(u->slot_id, n) || n[0] != id))
		return false;
	if (u->library_version.p != NULL &&
	    (!read_version(u->library_version, n) ||
		n[0] != library->libraryVersion.major ||
		n[1] != library->libraryVersion.minor))
		return false;
	return FIELD_IS(slot->slotDescription, u->slot_description) &&
	       FIELD_IS(slot->manufacturerID, u->slot_manufacturer) &&
	       FIELD_IS(library->libraryDescription, u->library_description) &&
	       FIELD_IS(library->manufacturerID, u->library_manufacturer);
}

bool pkcs11_uri_matches(const struct pkcs11_uri *u, const CK_TOKEN_INFO *token)
{
	return field_is(token->label, ROOM(label), u->token) &&
	       field_is(token->manufacturerID, ROOM(manufacturerID),
		   u->manufacturer) &&
	       field_is(token->model, ROOM(model), u->model) &&
	       field_is(token->serialNumber, ROOM(serialNumber), u->serial);
}

static void add_field(
    struct buf *out, const char *name, const unsigned char *field, size_t len)
{
	while (len > 0 && (field[len - 1] == ' ' || field[len - 1] == 0))
		len--;
	if (len == 0)
		return;
	buf_printf(out, SCHEME "%s=", name);
	for (size_t i = 0; i < len; i++)
		buf_printf(out,
		    field[i] < 0x80 && isalnum(field[i]) ? "%c" : "%%%02X",
		    field[i]);
}

enum code pkcs11_uri_bind(char text[FAR_URI_MAX], const struct pkcs11_uri *u,
    const CK_TOKEN_INFO *token, struct err *e)
{
	size_t by_slot = u->slot_id.len + u->slot_description.len +
			 u->slot_manufacturer.len + u->library_description.len +
			 u->library_manufacturer.len + u->library_version.len +
			 u->module_name.len;
	CLEANUP(buf_free) struct buf bound = {0};
	enum code rc;

	if (by_slot == 0 || u->token.p != NULL || u->serial.p != NULL)
		return E_OK;
	add_field(&bound, "serial", token->serialNumber, ROOM(serialNumber));
	if (bound.len == 0)
		add_field(&bound, "token", token->label, ROOM(label));
	if (bound.len > 0)
		buf_printf(&bound, ";%s", text + strcspn(text, ":") + 1);
	rc = buf_check(&bound, e);
	if (rc == E_OK && bound.len > 0 &&
	    !span_copy(text, FAR_URI_MAX, buf_span(&bound)))
		rc = err_set(e, E_INVAL, "the PKCS#11 URI is too long");
	return rc;
}

bool pkcs11_uri_is_bound(struct span stored, const char *text)
{
	struct span typed = span_str(text);

	if (!span_skip(&typed, SCHEME) ||
	    (!span_skip(&stored, SCHEME "serial=") &&
		!span_skip(&stored, SCHEME "token=")))
		return false;
	while (stored.len > 0 && !span_skip(&stored, ";"))
		stored = span_of(stored.p + 1, stored.len - 1);
	return span_eq(stored, typed);
}

void pkcs11_uri_successor(struct buf *out, const char *text, uint64_t node)
{
	static const char name[] = "object=", after[] = AFTER;
	const char *end = text + strcspn(text, "?"), *label = NULL, *kept;

	for (const char *p = text; p < end; p++)
		if ((*p == ':' || *p == ';') &&
		    strncmp(p + 1, name, strlen(name)) == 0)
			label = p + 1;
	if (label != NULL)
		end = label + strcspn(label, ";?");
	kept = label != NULL ? strstr(label, after) : NULL;
	if (kept == NULL || kept > end)
		kept = end;
	buf_printf(out, "%.*s%s%s%llu%s", (int)(kept - text), text,
	    label != NULL ? "" : ";object=issuer", after,
	    (unsigned long long)node, end);
	buf_add(out, "", 1);
}

bool pkcs11_uri_is_successor(const struct pkcs11_uri *u)
{
	return u->object.p != NULL &&
	       strstr((const char *)u->object.p, AFTER) != NULL;
}
