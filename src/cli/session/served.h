/* served.h -- Which of Istio's verifiers depend on the trust domain, as its
 * nodes report it.  A check that only such a verifier needs is skipped or
 * becomes a warning where there is none (ADR 91). */
#ifndef QUORATE_CLI_SESSION_SERVED_H
#define QUORATE_CLI_SESSION_SERVED_H

#include "cli/session/session.h"

struct served {
	bool istio; /* also if a node has not said, as none before 1.3 does */
	bool ztunnels; /* ambient mode */
};

/* Both are true if no node answers. */
struct served served_ask(struct session *s);

#endif
