#include "cli/answers/receipts.h"

#include "cli/answers/reading.h"

struct applied_answer applied_answer_of(const json_t *answer)
{
	return (struct applied_answer){.index = number_of(answer, "index"),
	    .revoked = number_of(answer, "revoked"),
	    .revoked_before = number_of(answer, "revoked_before"),
	    .issuers = number_of(answer, "issuers"),
	    .revoking = said_of(answer, "revoking")};
}

struct journaled_answer journaled_answer_of(const json_t *answer)
{
	return (struct journaled_answer){
	    .journaled = said_of(answer, "journaled"),
	    .blocks = number_of(answer, "blocks") > 0,
	    .counts = said_has(answer, "revoked", JSON_INTEGER).yes,
	    .revoked = number_of(answer, "revoked")};
}

const char *known_answer_of(const json_t *answer)
{
	return text_of(answer, "known");
}

struct page_answer page_answer_of(const json_t *answer)
{
	return (struct page_answer){.code = text_of(answer, "code"),
	    .ends_in_s = number_of(answer, "ends_in_s")};
}

struct upload_answer upload_answer_of(const json_t *answer)
{
	return (struct upload_answer){.outcome = text_of(answer, "outcome"),
	    .ca = text_of(answer, "ca"),
	    .next_update = text_of(answer, "next_update"),
	    .revokes_us = said_of(answer, "revokes_us"),
	    .held_by = value_of(answer, "held_by", JSON_ARRAY)};
}
