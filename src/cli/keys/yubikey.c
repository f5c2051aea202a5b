#include "cli/keys/yubikey.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/platform.h"
#include "cli/keys/kms_file.h"
#include "cli/keys/kms_program.h"
#include "cli/keys/passphrase.h"
#include "cli/keys/pin_guard.h"
#include "cli/term/output.h"
#include "pki/pki.h"

#define SOURCE "pin-source="
#define PROMPT "pin-prompt="
/* How piv-go reports a wrong PIN; the number of tries follows. */
#define REFUSAL "verification failed ("

struct yubikey {
	struct yubikey *next;
	char uri[KMS_URI_MAX]; /* of the first key that was opened */
	struct buf pem;        /* of that key; it identifies the card */
	struct pin pin;
	struct err no_terminal; /* if set, there is no PIN */
	bool typed;
	bool reads_ours; /* the program reads the descriptor */
	bool failed;     /* the last signature */
};

static struct yubikey *cards;

static void card_free(struct yubikey *y)
{
	pki_wipe(&y->pin.text);
	buf_free(&y->pem);
	free(y);
}

static void forget_cards(void)
{
	for (struct yubikey *y = cards; y != NULL; y = cards) {
		cards = y->next;
		card_free(y);
	}
}

/* ---- Getting the PIN ---- */

/* The program drops white space, and takes the rest for no PIN. */
static enum code check_not_blank(const struct buf *pin, struct err *e)
{
	for (size_t i = 0; i < pin->len; i++)
		if (!isspace(pin->p[i]))
			return E_OK;
	return err_set(e, E_INVAL, "the YubiKey's PIN is empty");
}

static enum code read_pin(struct yubikey *y, struct err *e)
{
	char source[KMS_URI_MAX];
	enum code rc;

	if (!kms_uri_value(y->uri, SOURCE, source))
		return err_set(e, E_INVAL,
		    "the YubiKey's PIN is missing; give ?" SOURCE
		    "FILE or ?" PROMPT "PIN:");
	pin_record_version(&y->pin.route, pin_file(source));
	rc = pin_get(source, "YubiKey", &y->pin.text, e);
	return rc == E_OK ? check_not_blank(&y->pin.text, e) : rc;
}

static enum code ask_pin(struct yubikey *y, struct err *e)
{
	char words[KMS_URI_MAX] = "", prompt[80];
	struct err why = {0};
	enum code rc;

	(void)kms_uri_value(y->uri, PROMPT, words);
	(void)snprintf(prompt, sizeof(prompt), "%.70s ",
	    words[0] != '\0' ? words : "Enter PIN:");
	rc = pin_ask(prompt, "write ?" SOURCE "FILE in the key's URI",
	    &y->pin.text, &why);
	if (rc == E_OK)
		return check_not_blank(&y->pin.text, e);
	if (rc != E_NOTFOUND)
		return err_set(e, rc, "%s", why.text);
	y->no_terminal = why;
	return E_OK;
}

/* As in the program, a file that can be read comes before the prompt. */
static enum code choose_source(struct yubikey *y, struct err *e)
{
	char words[KMS_URI_MAX];
	struct err why = {0};
	enum code rc = read_pin(y, &why);

	if (rc == E_OK)
		return rc;
	if (!kms_uri_value(y->uri, PROMPT, words))
		return err_set(e, rc, "%s", why.text);
	pki_wipe(&y->pin.text);
	y->pin = (struct pin){0};
	y->typed = true;
	return E_OK;
}

/* ---- Running the program ---- */

/* With the PIN in c.secret_fd, or else where quorate has found it. */
static enum code run(
    const struct yubikey *y, struct kms_call c, struct buf *out, struct err *e)
{
	const char *name = y->typed && c.secret_fd == 0 ? PROMPT : SOURCE;
	char value[KMS_URI_MAX] = "";
	CLEANUP(buf_free) struct buf uri = {0};
	enum code rc;

	if (c.secret_fd != 0)
		(void)snprintf(value, sizeof(value), "/dev/fd/%d", c.secret_fd);
	else
		(void)kms_uri_value(y->uri, name, value);
	kms_uri_without_pin(&uri, c.uri);
	buf_printf(&uri, "?%s%s", name, value);
	buf_add_u8(&uri, 0);
	c.uri = (const char *)uri.p;
	if ((rc = buf_check(&uri, e)) == E_OK)
		rc = kms_program_run(&c, out, e);
	return rc;
}

static enum code cannot_pass(struct err *e)
{
	return err_set(e, E_IO, "cannot pass the PIN on: %s", strerror(errno));
}

static bool put_pin(const struct yubikey *y, int fd)
{
	return write(fd, y->pin.text.p, y->pin.text.len) ==
		   (ssize_t)y->pin.text.len &&
	       write(fd, "\n", 1) == 1;
}

/* The PIN is in a file in memory, which a wrapper may read more than once. */
static enum code run_with_pin(
    const struct yubikey *y, struct kms_call c, struct buf *out, struct err *e)
{
	enum code rc;

	if (!y->reads_ours)
		return run(y, c, out, e);
	if ((c.secret_fd = platform_memory_file()) < 0)
		return cannot_pass(e);
	rc = put_pin(y, c.secret_fd) && lseek(c.secret_fd, 0, SEEK_SET) == 0
		 ? run(y, c, out, e)
		 : cannot_pass(e);
	for (size_t i = 0; i < y->pin.text.len; i++)
		(void)!pwrite(c.secret_fd, "", 1, (off_t)i);
	close(c.secret_fd);
	return rc;
}

static enum code ask_key(
    const struct yubikey *y, const char *uri, struct buf *pem, struct err *e)
{
	return run_with_pin(
	    y, (struct kms_call){.verb = "key", .uri = uri}, pem, e);
}

/* `key` reads the PIN but does not present it, so an empty line will do.  A
 * pipe shows whether it was read, which it is not behind a wrapper that closes
 * descriptors, like sudo. */
static enum code probe(struct yubikey *y, struct err *e)
{
	struct kms_call c = {.verb = "key", .uri = y->uri};
	int ends[2];
	char byte;
	enum code rc;

	if (platform_pipe(ends) != 0)
		return cannot_pass(e);
	rc = write(ends[1], "\n", 1) == 1 ? E_OK : cannot_pass(e);
	close(ends[1]);
	c.secret_fd = ends[0];
	if (rc == E_OK)
		rc = run(y, c, &y->pem, e);
	y->reads_ours = read(ends[0], &byte, 1) == 0;
	close(ends[0]);
	return rc;
}

/* probed: how the probe ended, which may be why it has not read the PIN. */
static enum code leave_pin_to_program(
    struct yubikey *y, enum code probed, struct err *e)
{
	enum code rc;

	if (!y->typed && y->pin.route.version[0] == '\0')
		return probed != E_OK
			   ? probed
			   : err_set(e, E_INVAL,
				 "it does not read the PIN from /dev/fd, so "
				 "pin-source must name a regular file");
	buf_clear(&y->pem);
	rc = ask_key(y, y->uri, &y->pem, e);
	if (rc == E_OK && y->typed && y->no_terminal.code == E_OK)
		output_error(stderr,
		    "warning: the KMS program does not read the PIN from "
		    "/dev/fd, so it asks for it each time; an empty answer may "
		    "cost a try");
	return rc;
}

/* ---- Cards ---- */

static enum code check_card(const struct yubikey *y, struct err *e)
{
	CLEANUP(buf_free) struct buf now = {0};
	enum code rc = ask_key(y, y->uri, &now, e);

	if (rc == E_OK && !span_eq(buf_span(&now), buf_span(&y->pem)))
		rc = err_set(e, E_CONFLICT,
		    "another YubiKey is connected; connect the first again");
	return rc;
}

static bool agree(const char *a, const char *b, const char *name)
{
	char one[KMS_URI_MAX] = "", other[KMS_URI_MAX] = "";

	(void)kms_uri_value(a, name, one);
	(void)kms_uri_value(b, name, other);
	return strcmp(one, other) == 0;
}

/* Without serial=, a URI means whichever card is connected now. */
static struct yubikey *find_card(const char *uri)
{
	char prompt[KMS_URI_MAX];
	bool may_ask = kms_uri_value(uri, PROMPT, prompt);

	for (struct yubikey *y = cards; y != NULL; y = y->next)
		if (agree(y->uri, uri, "serial=") &&
		    agree(y->uri, uri, SOURCE) && (may_ask || !y->typed) &&
		    check_card(y, NULL) == E_OK)
			return y;
	return NULL;
}

static void name_card(struct yubikey *y)
{
	char serial[KMS_URI_MAX] = "";

	(void)kms_uri_value(y->uri, "serial=", serial);
	pin_record_device(&y->pin.route,
	    serial[0] != '\0' ? span_str(serial) : buf_span(&y->pem));
}

static enum code open_card(struct yubikey *y, struct err *e)
{
	enum code rc = choose_source(y, e);

	if (rc != E_OK || ((rc = probe(y, e)) != E_OK && y->reads_ours))
		return rc;
	/* A program that prompts by itself still must not sign unattended. */
	if (y->typed && (y->reads_ours || !kms_program_has_terminal()) &&
	    (rc = ask_pin(y, e)) != E_OK)
		return rc;
	if (!y->reads_ours)
		rc = leave_pin_to_program(y, rc, e);
	name_card(y);
	return rc;
}

enum code yubikey_open(
    const char *uri, struct yubikey **out, struct buf *pem, struct err *e)
{
	struct yubikey *y = *out = find_card(uri);
	enum code rc;

	if (y != NULL)
		return ask_key(y, uri, pem, e);
	if ((y = calloc(1, sizeof(*y))) == NULL)
		return err_nomem(e);
	(void)snprintf(y->uri, sizeof(y->uri), "%s", uri);
	if ((rc = open_card(y, e)) != E_OK) {
		card_free(y);
		return rc;
	}
	if (cards == NULL)
		(void)atexit(forget_cards);
	y->next = cards;
	*out = cards = y;
	return buf_add_span(pem, buf_span(&y->pem)) ? E_OK : err_nomem(e);
}

/* ---- Signing ---- */

static enum code present(
    struct yubikey *y, struct kms_call c, struct buf *out, struct err *e)
{
	CLEANUP(buf_free) struct buf said = {0};
	enum code rc;

	c.said = &said;
	rc = run_with_pin(y, c, out, e);
	if (rc != E_OK && said.len > 0 &&
	    memmem(said.p, said.len, REFUSAL, strlen(REFUSAL)) != NULL) {
		pin_guard_end(&y->pin, PIN_REFUSED, "the PIN was refused");
		rc = err_set(e, E_DENIED,
		    "the YubiKey refused the PIN, which has cost one try");
	} else {
		pin_guard_end(&y->pin, rc == E_OK ? PIN_ACCEPTED : PIN_UNCLEAR,
		    "the YubiKey did not sign");
	}
	return rc;
}

enum code yubikey_sign(struct yubikey *y, const char *uri, const char *digest,
    struct buf *out, struct err *e)
{
	struct kms_call c = {.verb = "sign", .uri = uri, .operand = digest};
	enum code rc;

	if (y->no_terminal.code != E_OK)
		return err_set(e, E_DENIED, "%s", y->no_terminal.text);
	/* The card may have been unplugged, or exchanged. */
	if ((y->failed && (rc = check_card(y, e)) != E_OK) ||
	    (rc = pin_guard_begin(&y->pin, e)) != E_OK)
		return rc;
	rc = present(y, c, out, e);
	y->failed = rc != E_OK;
	return rc;
}
