/* survivor_note.h -- Two voters that each went on alone would fork the log, and
 * neither can stop the other.  So each operator directory keeps every survivor
 * that its operator has signed for (ADR 108).
 */
#ifndef QUORATE_CLI_CHANGE_SURVIVOR_NOTE_H
#define QUORATE_CLI_CHANGE_SURVIVOR_NOTE_H

#include "cli/session/session.h"

struct survivor_note {
	uint64_t settled_index; /* as in struct ca_view */
	uint64_t survivor;
	uint64_t expires_ms; /* of the last such signature */
};

/* *other is the different survivor that was signed for, or 0.  log_time_ms is
 * the time of the last entry that both voters have committed.
 * An error: the file cannot be read, or is damaged. */
enum code survivor_note_other(const struct session *s,
    const struct survivor_note *next, uint64_t log_time_ms, uint64_t *other,
    struct err *e) MUST_CHECK;
enum code survivor_note_keep(const struct session *s,
    const struct survivor_note *next, struct err *e) MUST_CHECK;

#endif
