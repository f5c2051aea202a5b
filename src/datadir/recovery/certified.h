/* certified.h -- Which workloads have valid certificates of each issuer, for a
 * command that has a stopped node's log and cannot ask a running one. */
#ifndef QUORATE_DATADIR_RECOVERY_CERTIFIED_H
#define QUORATE_DATADIR_RECOVERY_CERTIFIED_H

#include "json/json.h"

#define CERTIFIED_READ_MAX 20000 /* records, the newest first */
#define CERTIFIED_NAMED_MAX 10   /* workloads of each issuer */

/* Sets *out to {KEY-IDS: {certificates: N, workloads: {NAME: true}}}.  KEY-IDS
 * is the issuer's key ID, followed by those of the descent, all in hex.
 * Free it also after an error. */
enum code certified_json(const struct ca *ca, uint64_t now_ms, json_t **out,
    struct err *e) MUST_CHECK;

#endif
