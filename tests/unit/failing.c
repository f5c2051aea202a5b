#include "failing.h"

static int calls_left; /* the last of them fails */

bool call_fails(void)
{
	return calls_left > 0 && --calls_left == 0;
}

void fails_closed(bool (*run)(void))
{
	for (int n = 1;; n++) {
		bool worked, failed;

		calls_left = n;
		worked = run();
		failed = calls_left == 0;
		calls_left = 0;
		if (worked == failed)
			fail_msg("call %d %s, and the answer is %s", n,
			    failed ? "failed" : "was not made",
			    worked ? "yes" : "no");
		if (!failed) {
			assert_true(n > 1);
			return;
		}
	}
}
