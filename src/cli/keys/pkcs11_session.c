#include "cli/keys/pkcs11_session.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/keys/pkcs11_login.h"
#include "cli/keys/pkcs11_module.h"
#include "cli/term/output.h"

#define SLOTS_MAX 4096
#define SESSIONS_MAX 8

enum code pkcs11_refused(
    const struct pkcs11_session *s, CK_RV rv, const char *what, struct err *e)
{
	return err_set(e, E_DENIED, "HSM \"%s\": %s: %s", s->name, what,
	    pkcs11_result_text(rv));
}

/* ---- Finding the HSM ---- */

struct search {
	const struct pkcs11_uri *uri;
	size_t by_token, by_all;    /* matches, by which attributes count */
	struct pkcs11_session best; /* one of by_all, or else of by_token */
	CK_RV failure;
};

static bool worked(struct search *f, CK_RV rv)
{
	if (rv != CKR_OK)
		f->failure = rv;
	return rv == CKR_OK;
}

static bool slot_matches(
    struct search *f, CK_FUNCTION_LIST *module, CK_SLOT_ID id)
{
	const char *name = (const char *)f->uri->module_name.p;
	const char *path = (const char *)f->uri->module_path.p;
	CK_SLOT_INFO slot = {0};
	CK_INFO library = {0};

	(void)worked(f, module->C_GetInfo(&library));
	(void)worked(f, module->C_GetSlotInfo(id, &slot));
	return pkcs11_uri_matches_slot(f->uri, &library, id, &slot) &&
	       (name == NULL || pkcs11_module_is(module, path, name));
}

static void look_into(struct search *f, CK_FUNCTION_LIST *module)
{
	static CK_SLOT_ID slots[SLOTS_MAX];
	CK_ULONG n = 0;

	/* Only a call without a list makes a module look for new slots. */
	if (!worked(f, module->C_GetSlotList(CK_TRUE, NULL, &n)))
		return;
	n = SLOTS_MAX;
	if (!worked(f, module->C_GetSlotList(CK_TRUE, slots, &n)))
		return;
	for (CK_ULONG i = 0; i < n && i < SLOTS_MAX; i++) {
		struct pkcs11_session s = {.module = module, .slot = slots[i]};
		bool all;

		if (!worked(f, module->C_GetTokenInfo(s.slot, &s.info)) ||
		    (s.info.flags & CKF_TOKEN_INITIALIZED) == 0 ||
		    !pkcs11_uri_matches(f->uri, &s.info))
			continue;
		all = slot_matches(f, module, s.slot);
		if (all || f->by_all == 0)
			f->best = s;
		f->by_all += all;
		f->by_token++;
	}
}

/* An HSM that leaves between two searches must not pass for a missing key. */
static enum code no_single_match(
    const struct search *f, bool had_session, struct err *e)
{
	enum code absent = had_session ? E_IO : E_NOTFOUND;

	if (f->by_all > 1)
		return err_set(e, E_CONFLICT,
		    "%zu HSMs match the URI; select one with token=LABEL",
		    f->by_all);
	if (f->failure != CKR_OK)
		return err_set(e, absent,
		    "no HSM matches the URI, and one cannot be read: %s; check "
		    "that it is connected",
		    pkcs11_result_text(f->failure));
	return err_set(e, absent,
	    "no HSM matches the URI; check that it is connected and that %s",
	    f->by_token > 0 ? "the slot, library and module-name are right"
	    : f->uri->module_path.p == NULL ? "`p11-kit list-modules` shows it"
					    : "module-path names its module");
}

/* ---- Sessions ---- */

static struct pkcs11_session sessions[SESSIONS_MAX];
static size_t sessions_n;
static pid_t owner;

static void close_one(struct pkcs11_session *s)
{
	(void)s->module->C_CloseSession(s->handle);
	pki_wipe(&s->pin.text);
}

/* An HSM behind a connector would keep them until they time out. */
static void close_all(void)
{
	while (owner == getpid() && sessions_n > 0)
		close_one(&sessions[--sessions_n]);
}

static CK_RV open_as(struct pkcs11_session *s, bool writable)
{
	s->writable = writable;
	return s->module->C_OpenSession(s->slot,
	    CKF_SERIAL_SESSION | (writable ? CKF_RW_SESSION : 0), NULL, NULL,
	    &s->handle);
}

CK_RV pkcs11_session_reopen(struct pkcs11_session *s)
{
	CK_TOKEN_INFO now;
	CK_RV rv = s->module->C_GetTokenInfo(s->slot, &now);

	if (rv != CKR_OK)
		return rv;
	if (memcmp(now.label, s->info.label, sizeof(now.label)) != 0 ||
	    memcmp(now.serialNumber, s->info.serialNumber,
		sizeof(now.serialNumber)) != 0)
		return CKR_TOKEN_NOT_PRESENT;
	(void)s->module->C_CloseSession(s->handle);
	s->handle = CK_INVALID_HANDLE;
	s->reopened++;
	rv = open_as(s, s->writable);
	return rv == CKR_OK && s->logged_in ? pkcs11_give_pin(s, CKU_USER) : rv;
}

/* The session is read-only, unless there can be no second one in which to
 * generate a key, or the module has none such (CloudHSM 5 before 5.5). */
static enum code open_one(
    struct pkcs11_session *s, const struct pkcs11_uri *uri, struct err *e)
{
	size_t len = sizeof(s->info.label);
	CK_RV rv = open_as(s, s->info.ulMaxSessionCount == 1);
	enum code rc;

	while (len > 0 && s->info.label[len - 1] == ' ')
		len--;
	memcpy(s->name, s->info.label, len);
	if (rv != CKR_OK && open_as(s, !s->writable) != CKR_OK)
		return pkcs11_refused(s, rv, "cannot open a session", e);
	if ((rc = pkcs11_log_in_if_needed(s, uri, e)) != E_OK) {
		close_one(s);
		return rc;
	}
	sessions_n++;
	owner = getpid();
	/* Each time, so that it runs before the newest module's destructors. */
	(void)atexit(close_all);
	return E_OK;
}

/* Once, because a command may open a URI several times.  Beside a PIN, the name
 * could be its end, after a stray "&". */
static void warn_of_unknown(const struct pkcs11_uri *uri)
{
	static atomic_flag warned = ATOMIC_FLAG_INIT;

	if (atomic_flag_test_and_set(&warned))
		return;
	(void)fputs("quorate: warning: the PKCS#11 URI's attribute ", stderr);
	output_text(
	    stderr, uri->pin_value.p == NULL ? uri->unknown : "(not shown)");
	(void)fputs(" is ignored; after the \"?\", quorate reads only "
		    "pin-source, pin-value, module-path and module-name.\n",
	    stderr);
}

enum code pkcs11_session_open(const struct pkcs11_uri *uri, bool stored,
    struct pkcs11_session **out, struct err *e)
{
	struct search f = {.uri = uri};
	CK_FUNCTION_LIST **modules = NULL;
	enum code rc;

	if (!stored && uri->flaw != NULL)
		return err_set(
		    e, E_INVAL, "the PKCS#11 URI is refused: %s", uri->flaw);
	if (!stored && uri->unknown != NULL)
		warn_of_unknown(uri);
	rc = pkcs11_modules((const char *)uri->module_path.p, &modules, e);
	if (rc != E_OK)
		return rc;
	for (; *modules != NULL; modules++)
		look_into(&f, *modules);
	if (f.by_all != 1 && !(stored && f.by_token == 1))
		return no_single_match(&f, sessions_n > 0, e);
	for (*out = sessions; *out < sessions + sessions_n; (*out)++)
		if ((*out)->module == f.best.module &&
		    (*out)->slot == f.best.slot)
			return E_OK;
	if (sessions_n == SESSIONS_MAX)
		return err_set(e, E_EXHAUSTED,
		    "cannot open more than %d HSMs at once", SESSIONS_MAX);
	**out = f.best;
	return open_one(*out, uri, e);
}
