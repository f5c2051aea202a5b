/* rotation_preview.h -- `quorate root rotate --dry-run`: which step is next,
 * when it is due, and whom --force would cut off before then. */
#ifndef QUORATE_CLI_ROTATION_PREVIEW_H
#define QUORATE_CLI_ROTATION_PREVIEW_H

#include "cli/session/session.h"

/* begun: the step that this operator has begun and not seen end, or 0.
 * Errors: as everywhere_wait(), because nothing is known of a cluster whose
 * node does not publish the current roots, or has not merged its journal. */
enum code rotation_preview(
    struct session *s, int begun, struct err *e) MUST_CHECK;

#endif
