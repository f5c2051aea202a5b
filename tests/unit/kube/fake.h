/* fake.h -- an API server that the test plays: requests wait until it answers
 * them.  In place of src/kube/api.c. */
#ifndef QUORATE_TESTS_KUBE_FAKE_H
#define QUORATE_TESTS_KUBE_FAKE_H

#include "kube/api.h"

extern uint64_t fake_now_ms;
extern unsigned fake_retry_after_s; /* of a 429; fake_reset restores 2 */

struct api *fake_api(void);
/* Without a connection; all that was asked ends without an answer. */
void fake_down(void);
void fake_up(void);

/* Requests that wait, one a line: method and path.  Until the next call. */
const char *fake_asked(void);
size_t fake_asked_n(const char *part); /* of them, with this in it */
/* The body of the first with this in it. */
const char *fake_body(const char *part);
/* Answer the first of them with this in it; a watch ends.  Status 0, and 404
 * with HTML, are lost responses. */
void fake_answer(const char *part, int status, const char *body);
/* A line of a watch.  False: that was enough, and it ended. */
bool fake_tell(const char *part, const char *line);
/* Moves the clock past the deadline of that request, and cancels it. */
void fake_expire(const char *part);
void fake_reset(void);

#endif
