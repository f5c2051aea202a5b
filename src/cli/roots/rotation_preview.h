/* rotation_preview.h -- `quorate root rotate --dry-run`: which step is next,
 * when it is due, and whom --force would cut off before then. */
#ifndef QUORATE_CLI_ROTATION_PREVIEW_H
#define QUORATE_CLI_ROTATION_PREVIEW_H

#include "cli/session/session.h"

/* Errors: as everywhere_wait(), because nothing is known of a cluster whose
 * node does not publish the current roots. */
enum code rotation_preview(struct session *s, struct err *e) MUST_CHECK;

#endif
