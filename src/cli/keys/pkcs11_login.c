#include "cli/keys/pkcs11_login.h"

#include "cli/keys/passphrase.h"
#include "cli/keys/pkcs11_module.h"

/* What an HSM says of wrong PINs (PKCS #11 2.40 §3.2).  It need not. */
#define TRIES_USED                                                             \
	(CKF_USER_PIN_COUNT_LOW | CKF_USER_PIN_FINAL_TRY | CKF_USER_PIN_LOCKED)

static bool has_pad(const struct pkcs11_session *s)
{
	return (s->info.flags & CKF_PROTECTED_AUTHENTICATION_PATH) != 0;
}

/* False: the HSM does not answer. */
static bool tries_used(const struct pkcs11_session *s, CK_FLAGS *out)
{
	CK_TOKEN_INFO now;
	bool known = s->module->C_GetTokenInfo(s->slot, &now) == CKR_OK;

	*out = known ? now.flags & TRIES_USED : 0;
	return known;
}

/* ---- Getting the PIN ---- */

static bool has_pin(const struct pkcs11_uri *uri)
{
	return uri->pin_value.p != NULL ||
	       pin_file((const char *)uri->pin_source.p) != NULL;
}

static void warn_of_last_try(const struct pkcs11_session *s)
{
	CK_FLAGS used;

	if (tries_used(s, &used) && (used & CKF_USER_PIN_FINAL_TRY) != 0 &&
	    !pin_guard_is_of_node())
		(void)fprintf(stderr,
		    "quorate: warning: HSM \"%s\" locks after one more wrong "
		    "PIN.\n",
		    s->name);
}

/* An HSM with a PIN pad may still take a typed secret, as an activated Luna
 * partition does.  An empty answer, or no terminal, leaves it to the pad. */
static enum code ask_pin(struct pkcs11_session *s, struct err *e)
{
	char name[64];
	enum code rc;

	(void)snprintf(name, sizeof(name), "%s%s", s->name,
	    has_pad(s) ? " (or Enter for its PIN pad)" : "");
	pin_guard_asking(true);
	rc = pin_get(NULL, name, &s->pin.text, e);
	pin_guard_asking(false);
	return has_pad(s) && (rc == E_INVAL || rc == E_NOTFOUND) ? E_OK : rc;
}

static enum code take_pin(
    struct pkcs11_session *s, const struct pkcs11_uri *uri, struct err *e)
{
	const char *value = (const char *)uri->pin_value.p;
	const char *source = (const char *)uri->pin_source.p;
	struct pin_route *r = &s->pin.route;
	char name[80];

	pki_wipe(&s->pin.text);
	(void)snprintf(name, sizeof(name), "%.16s %.16s %s", s->info.model,
	    s->info.serialNumber, s->name);
	pin_record_device(r, span_str(name));
	pin_record_version(r, value == NULL ? pin_file(source) : NULL);
	s->typed = !has_pin(uri);
	if (value != NULL)
		return buf_add_str(&s->pin.text, value) ? E_OK : err_nomem(e);
	return s->typed ? ask_pin(s, e)
			: pin_get(source, s->name, &s->pin.text, e);
}

/* ---- Presenting it ---- */

/* A command may, unless this very PIN could have used up the other tries.  A
 * node leaves it to a person, because other nodes may share the HSM. */
static bool may_have_last_try(const struct pkcs11_session *s)
{
	return !pin_guard_is_of_node() &&
	       (s->typed || s->pin.proven ||
		   !pin_record_was_refused(&s->pin.route));
}

static enum code check_pin(
    const struct pkcs11_session *s, CK_FLAGS used, struct err *e)
{
	if (s->pin.text.len == 0 && !has_pad(s) && s->info.ulMinPinLen > 0)
		return err_set(e, E_DENIED,
		    "the PIN is empty, and HSM \"%s\" has no PIN pad; write "
		    "?pin-source=FILE in the key's URI",
		    s->name);
	if ((used & CKF_USER_PIN_FINAL_TRY) != 0 && !may_have_last_try(s))
		return err_set(e, E_DENIED,
		    "one more wrong PIN would lock it "
		    "(CKF_USER_PIN_FINAL_TRY): check the PIN, and log in "
		    "once with the vendor's tool");
	return E_OK;
}

static enum pin_result result_of(CK_RV rv)
{
	if (rv == CKR_OK)
		return PIN_ACCEPTED;
	if (rv == CKR_PIN_INCORRECT || rv == CKR_PIN_INVALID ||
	    rv == CKR_PIN_LEN_RANGE)
		return PIN_REFUSED;
	if (rv == CKR_DEVICE_ERROR || rv == CKR_DEVICE_REMOVED ||
	    rv == CKR_TOKEN_NOT_PRESENT || rv == CKR_SESSION_CLOSED ||
	    rv == CKR_SESSION_HANDLE_INVALID || rv == CKR_SESSION_COUNT ||
	    rv == CKR_PIN_LOCKED || rv == CKR_USER_ALREADY_LOGGED_IN)
		return PIN_UNTRIED;
	return PIN_UNCLEAR;
}

/* E_OK: it was presented, and *rv is the answer.  Whatever that says, a failure
 * that the HSM has counted is a refusal. */
static enum code present(
    struct pkcs11_session *s, CK_USER_TYPE user, CK_RV *rv, struct err *e)
{
	const struct buf *text = &s->pin.text;
	CK_FLAGS before, after;
	bool known = tries_used(s, &before);
	enum pin_result result;

	if (check_pin(s, before, e) != E_OK ||
	    pin_guard_begin(&s->pin, e) != E_OK)
		return E_DENIED;
	*rv = s->module->C_Login(
	    s->handle, user, text->len > 0 ? text->p : NULL, text->len);
	result = result_of(*rv);
	/* Two URIs may reach one HSM by different paths. */
	if (*rv == CKR_USER_ALREADY_LOGGED_IN)
		*rv = CKR_OK;
	if (*rv != CKR_OK && known && tries_used(s, &after) &&
	    (after & ~before) != 0)
		result = PIN_REFUSED;
	pin_guard_end(&s->pin, result, pkcs11_result_text(*rv));
	if (*rv >= CKR_PIN_INCORRECT && *rv <= CKR_PIN_LOCKED)
		s->bad_pin = *rv;
	return E_OK;
}

CK_RV pkcs11_give_pin(struct pkcs11_session *s, CK_USER_TYPE user)
{
	CK_RV rv = s->bad_pin;

	if (rv == CKR_OK && present(s, user, &rv, NULL) != E_OK)
		return CKR_USER_NOT_LOGGED_IN;
	return rv;
}

enum code pkcs11_log_in(
    struct pkcs11_session *s, const struct pkcs11_uri *uri, struct err *e)
{
	CK_RV rv = s->bad_pin;
	enum code rc;

	if (s->logged_in)
		return E_OK;
	warn_of_last_try(s);
	if (rv == CKR_OK && ((rc = take_pin(s, uri, e)) != E_OK ||
				(rc = present(s, CKU_USER, &rv, e)) != E_OK))
		return rc;
	s->logged_in = rv == CKR_OK;
	return s->logged_in
		   ? E_OK
		   : pkcs11_refused(s, rv, "cannot log in with the PIN", e);
}

/* nShield's accelerator slot needs no login, and refuses every one. */
enum code pkcs11_log_in_if_needed(
    struct pkcs11_session *s, const struct pkcs11_uri *uri, struct err *e)
{
	bool required = (s->info.flags & CKF_LOGIN_REQUIRED) != 0;
	enum code rc =
	    required || has_pin(uri) ? pkcs11_log_in(s, uri, e) : E_OK;

	return rc == E_DENIED && !required && s->bad_pin == CKR_OK ? E_OK : rc;
}
