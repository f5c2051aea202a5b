/* backup.h -- What `quorate snapshot save` asks of a node, besides the log. */
#ifndef QUORATE_FRONT_API_BACKUP_H
#define QUORATE_FRONT_API_BACKUP_H

#include "front/core/service.h"

/* GET /v1/state, with a ration for operators who are no administrators. */
enum code backup_state_get(struct exchange *x, struct err *e) MUST_CHECK;
/* POST /v1/backup */
enum code backup_post(struct exchange *x, struct err *e) MUST_CHECK;

#endif
