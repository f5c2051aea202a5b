/* receipts.h -- What a node answers when it is sent something.  These take any
 * JSON.  Texts borrow from that, and are never NULL. */
#ifndef QUORATE_CLI_ANSWERS_RECEIPTS_H
#define QUORATE_CLI_ANSWERS_RECEIPTS_H

#include <stdint.h>

#include "cli/answers/yes_no.h"

/* POST /v1/admin, and POST /v1/imported. */
struct applied_answer {
	uint64_t index, revoked, revoked_before, issuers;
	struct yes_no revoking; /* more are being revoked */
};
struct applied_answer applied_answer_of(const json_t *answer);

/* POST /v1/offline/revoke. */
struct journaled_answer {
	struct yes_no journaled;
	bool blocks; /* as in struct front_journaled */
	bool counts; /* a node of 1.1 does not say how many it revoked */
	uint64_t revoked;
};
struct journaled_answer journaled_answer_of(const json_t *answer);

/* POST /v1/imported/known: a letter for each hash that was sent. */
const char *known_answer_of(const json_t *answer);

/* POST /v1/page. */
struct page_answer {
	const char *code;
	uint64_t ends_in_s;
};
struct page_answer page_answer_of(const json_t *answer);

/* The upload of a corporate CA's CRL. */
struct upload_answer {
	const char *outcome, *ca, *next_update;
	struct yes_no revokes_us;
	const json_t *held_by; /* the command adds it: an array of servers */
};
struct upload_answer upload_answer_of(const json_t *answer);

#endif
