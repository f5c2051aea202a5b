#include "cli/keys/pkcs11_uri.h"

#include <stddef.h>
#include <string.h>

#include "base/percent.h"
#include "base/text.h"

#define SCHEME "pkcs11:"
#define INVALID "not a valid PKCS#11 URI (RFC 7512): "
#define UNUSED SIZE_MAX
#define AT(field) offsetof(struct pkcs11_uri, field)
#define ROOM(field) sizeof(((CK_TOKEN_INFO *)NULL)->field)

enum part { PATH = 1, QUERY = 2 };

static const struct attribute {
	const char *name;
	unsigned parts; /* where it may be */
	size_t at;      /* of its span in struct pkcs11_uri, or UNUSED */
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
    {"type", PATH, UNUSED, 0},
    {"object-type", PATH, UNUSED, 0},
    {"objecttype", PATH, UNUSED, 0},
    {"library-description", PATH, UNUSED, 0},
    {"library-manufacturer", PATH, UNUSED, 0},
    {"library-version", PATH, UNUSED, 0},
    {"slot-description", PATH, UNUSED, 0},
    {"slot-id", PATH, UNUSED, 0},
    {"slot-manufacturer", PATH, UNUSED, 0},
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
	struct span decoded;

	if (value == NULL || value == name)
		return err_set(
		    e, E_INVAL, INVALID "write each attribute as NAME=VALUE");
	*value++ = '\0';
	a = find(name, part);
	if (a == NULL)
		return part == QUERY ? E_OK : unknown(name, e);
	if (!percent_decode_strict(value, &decoded))
		return err_set(e, E_INVAL,
		    INVALID "a %% in %s is not followed by two hexadecimal "
			    "digits; write %%25 for the character itself",
		    a->name);
	if (a->max != 0 && decoded.len > a->max)
		return err_set(e, E_INVAL,
		    INVALID "%s is longer than %zu bytes", a->name, a->max);
	if (a->at != UNUSED)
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

enum code pkcs11_uri_read(
    const char *text, struct pkcs11_uri *out, struct err *e)
{
	char *rest = out->decoded;
	enum code rc;

	*out = (struct pkcs11_uri){0};
	if (strlen(text) >= sizeof(out->decoded))
		return err_set(e, E_INVAL, "the PKCS#11 URI is too long");
	for (size_t n = 0; *text != '\0'; text++)
		if (strchr(" \n\r\v", *text) == NULL)
			out->decoded[n++] = *text;
	if (strncmp(rest, SCHEME, strlen(SCHEME)) != 0)
		return err_set(
		    e, E_INVAL, INVALID "it must begin with \"" SCHEME "\"");
	rest += strlen(SCHEME);
	rc = take_part(out, strsep(&rest, "?"), PATH, e);
	return rc == E_OK ? take_part(out, rest, QUERY, e) : rc;
}

/* A token's fields are padded with spaces. */
static bool field_is(const unsigned char *field, size_t room, struct span want)
{
	if (want.p == NULL)
		return true;
	for (size_t i = 0; i < room; i++)
		if (field[i] != (i < want.len ? want.p[i] : ' '))
			return false;
	return true;
}

bool pkcs11_uri_matches(const struct pkcs11_uri *u, const CK_TOKEN_INFO *token)
{
	return field_is(token->label, ROOM(label), u->token) &&
	       field_is(token->manufacturerID, ROOM(manufacturerID),
		   u->manufacturer) &&
	       field_is(token->model, ROOM(model), u->model) &&
	       field_is(token->serialNumber, ROOM(serialNumber), u->serial);
}

void pkcs11_uri_successor(struct buf *out, const char *text, uint64_t node)
{
	static const char name[] = "object=", after[] = "-after-";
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
