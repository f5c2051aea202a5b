/* asker.h -- one question to the API server after the other, for who has
 * nothing else to do meanwhile.  Belongs to one thread. */
#ifndef QUORATE_KUBE_ASKER_H
#define QUORATE_KUBE_ASKER_H

#include <stdatomic.h>

#include <jansson.h>

#include "base/buf.h"

struct asker;
/* server, credentials: as in struct kube_config.  Does not connect yet. */
enum code asker_open(struct asker **out, const char *server,
    const char *credentials, struct err *e) MUST_CHECK;
void asker_close(struct asker *a); /* NULL is fine */
/* Once another thread sets *flag, a question fails without waiting. */
void asker_give_up_when(struct asker *a, const atomic_bool *flag);

/* An object of the namespace that the credentials are for: kind as it stands in
 * paths ("secrets").  Blocks, for at most ASKER_MS.  E_NOTFOUND: there is none;
 * E_DENIED; E_UNAVAILABLE: no API server answers.  The caller drops *out. */
#define ASKER_MS 10000
enum code asker_get(struct asker *a, const char *kind, const char *name,
    json_t **out, struct err *e) MUST_CHECK;
/* Change it: a JSON merge patch (RFC 7396). */
enum code asker_patch(struct asker *a, const char *kind, const char *name,
    const json_t *patch, struct err *e) MUST_CHECK;

#endif
