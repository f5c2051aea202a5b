/* cleanup.h -- What CLEANUP() takes for the pointers that commands hold. */
#ifndef QUORATE_CLI_CLEANUP_H
#define QUORATE_CLI_CLEANUP_H

#include <openssl/x509.h>

#include "base/scope.h"
#include "ca/ca.h"
#include "client/client.h"
#include "wire/wire.h"

CLEANUP_FOR(EVP_PKEY, EVP_PKEY_free)
CLEANUP_FOR(X509, X509_free)
CLEANUP_FOR(struct ca_replay, ca_replay_close)
CLEANUP_FOR(struct ca_view, ca_view_unref)
CLEANUP_FOR(struct client, client_close)
CLEANUP_FOR(struct wire_memory, wire_free)

#endif
