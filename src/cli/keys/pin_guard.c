#include "cli/keys/pin_guard.h"

#include <stdio.h>
#include <string.h>

#include <sodium.h>

#include "base/clock.h"

/* Unclear failures in a row, for a node or a proven PIN.  Devices allow three.
 * A node then still tries now and then, because nobody may be there. */
#define UNCLEAR_TRIES 2
#define UNCLEAR_PAUSE_MINUTES 5

static struct pin_guard own, *guard = &own;
static bool is_of_node;
static struct pin_failure before; /* the entry, as pin_guard_begin found it */

void pin_guard_use(struct pin_guard *g, bool of_node)
{
	guard = g;
	is_of_node = of_node;
}

bool pin_guard_is_of_node(void)
{
	return is_of_node;
}

void pin_guard_asking(bool asking)
{
	guard->asking = asking;
}

static void id_of(const struct pin *p, uint8_t id[SHA256_LEN])
{
	uint8_t both[2 * SHA256_LEN];

	sha256_of(both, span_str(p->route.device));
	sha256_of(both + SHA256_LEN, buf_span(&p->text));
	sha256_of(id, span_of(both, sizeof(both)));
	sodium_memzero(both, sizeof(both));
}

/* The PIN's entry, or else a new one in place of the oldest. */
static struct pin_failure *entry_of(const struct pin *p)
{
	struct pin_failure *all = guard->failures, *f, *oldest = all;
	uint8_t id[SHA256_LEN];

	id_of(p, id);
	for (f = all; f < all + PIN_GUARD_FAILURES; f++) {
		if (memcmp(f->id, id, sizeof(id)) == 0)
			break;
		if (f->last_ms < oldest->last_ms)
			oldest = f;
	}
	if (f == all + PIN_GUARD_FAILURES) {
		f = oldest;
		*f = (struct pin_failure){0};
		memcpy(f->id, id, sizeof(id));
	}
	sodium_memzero(id, sizeof(id));
	return f;
}

static enum code refused(const struct pin *p, const char *why, struct err *e)
{
	if (p->route.version[0] == '\0')
		return err_set(e, E_DENIED, "%s, and is not tried again", why);
	return err_set(e, E_DENIED,
	    "%s, and is not tried again: correct the PIN file, or touch it "
	    "%sif it is right",
	    why, pin_guard_is_of_node() ? "and restart the node " : "");
}

static enum code check_unclear(
    const struct pin *p, const struct pin_failure *f, struct err *e)
{
	if (!pin_guard_is_of_node() &&
	    f->count >= (p->proven ? UNCLEAR_TRIES : 1))
		return err_set(e, E_DENIED,
		    "%s; the PIN may be the cause, so this command does not "
		    "present it again",
		    f->why);
	if (f->count >= UNCLEAR_TRIES &&
	    clock_mono_ms() - f->last_ms < UNCLEAR_PAUSE_MINUTES * 60000ULL)
		return err_set(e, E_DENIED,
		    "cannot log in: %s; retrying every %d minutes: check the "
		    "PIN file, or restart the node",
		    f->why, UNCLEAR_PAUSE_MINUTES);
	return E_OK;
}

static void note_failure(struct pin_failure *f, const char *why)
{
	f->count++;
	f->last_ms = clock_mono_ms();
	(void)snprintf(f->why, sizeof(f->why), "%s", why);
}

enum code pin_guard_begin(const struct pin *p, struct err *e)
{
	struct pin_failure *f;
	char why[PIN_WHY_MAX];

	if (pin_record_find(&p->route, why))
		return refused(p, why, e);
	f = entry_of(p);
	if (f->refused)
		return refused(p, f->why, e);
	if (check_unclear(p, f, e) != E_OK)
		return E_DENIED;
	before = *f;
	/* A login with the right PIN hangs if the HSM is out of reach. */
	if (memcmp(f->id, guard->accepted, sizeof(f->id)) != 0)
		note_failure(f, "the login did not finish");
	return E_OK;
}

void pin_guard_end(struct pin *p, enum pin_result result, const char *why)
{
	struct pin_failure *f = entry_of(p);

	*f = before;
	sodium_memzero(&before, sizeof(before));
	if (result == PIN_ACCEPTED) {
		p->proven = true;
		memcpy(guard->accepted, f->id, sizeof(f->id));
		f->count = 0;
		pin_record_accept(&p->route);
	} else if (result != PIN_UNTRIED) {
		note_failure(f, why);
	}
	f->refused = result == PIN_REFUSED;
	if (f->refused)
		pin_record_add(&p->route, f->why);
	if (f->count == 0)
		sodium_memzero(f, sizeof(*f));
}
