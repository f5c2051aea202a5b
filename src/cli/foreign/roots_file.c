#include "cli/foreign/roots_file.h"

#include <string.h>

#include "base/fs.h"
#include "base/scope.h"
#include "base/shown.h"
#include "base/text.h"
#include "base/text_file.h"
#include "json/join_request.h"
#include "pki/pki.h"

static enum code take_key(
    struct certfile *f, const char *name, const json_t *key, struct err *e)
{
	const json_t *x5c = json_object_get(key, "x5c");
	const json_t *text = json_array_get(x5c, 0);
	CLEANUP(buf_free) struct buf der = {0};
	enum code rc;

	if (json_array_size(x5c) != 1 || !json_is_string(text))
		return err_set(
		    e, E_INVAL, "%s: x5c is not one certificate", name);
	rc = base64_decode(&der,
	    span_of(json_string_value(text), json_string_length(text)),
	    BASE64_STD, e);
	return rc == E_OK ? certfile_parse(f, name, buf_span(&der), e)
			  : err_wrap(e, rc, "%s", name);
}

/* Keys for other uses, such as tokens, are not for us (SPIFFE Trust Domain and
 * Bundle, 4.2.2). */
static enum code take_bundle(struct certfile *f, const char *file,
    const json_t *bundle, size_t *other_keys, struct err *e)
{
	const json_t *key;
	size_t i;

	json_array_foreach(json_object_get(bundle, "keys"), i, key)
	{
		const json_t *use = json_object_get(key, "use");
		char name[CERTFILE_TEXT_MAX];
		enum code rc;

		if (!json_is_string(use) ||
		    strcmp(json_string_value(use), "x509-svid") != 0) {
			(*other_keys)++;
			continue;
		}
		text_fit(name, sizeof(name), "%s: keys[%zu]", file, i);
		if ((rc = take_key(f, name, key, e)) != E_OK)
			return rc;
	}
	if (f->n == 0)
		return err_set(e, E_INVAL,
		    "%s: it holds no certificate; a SPIFFE bundle needs a key "
		    "whose use is x509-svid",
		    file);
	return E_OK;
}

/* JSON with PEM in it, such as an answer of Vault, is text around blocks. */
static bool is_bundle(struct span text)
{
	return text.len > 0 && text.p[0] == '{' &&
	       (memmem(text.p, text.len, "x509-svid", 9) != NULL ||
		   memmem(text.p, text.len, "-----BEGIN ", 11) == NULL);
}

enum code roots_file_read(
    struct certfile *f, const char *file, size_t *other_keys, struct err *e)
{
	struct buf raw = {0}, text = {0};
	json_auto_t *bundle = NULL;
	enum code rc = fs_read(file, CERTFILE_SMALL, &raw, e);

	*other_keys = 0;
	if (rc == E_OK &&
	    text_decode(&text, file, buf_span(&raw), NULL) == E_OK &&
	    is_bundle(text_trim(buf_span(&text)))) {
		rc = json_need_object(buf_span(&text), &bundle, e);
		rc = rc == E_OK ? take_bundle(f, file, bundle, other_keys, e)
				: err_wrap(e, rc, "%s", file);
	} else if (rc == E_OK) {
		rc = certfile_parse(f, file, buf_span(&raw), e);
	}
	pki_wipe(&raw);
	pki_wipe(&text);
	return rc == E_OK ? certfile_need(f, CERTFILE_CERT, e) : rc;
}
