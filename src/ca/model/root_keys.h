/* root_keys.h -- The key types that a root may have, and from which feature
 * level (ADR 71).  A root signs everything as its type signs certificates. */
#ifndef QUORATE_CA_ROOT_KEYS_H
#define QUORATE_CA_ROOT_KEYS_H

#include "ca/model/types.h"

/* What quorate generates.  It also adopts an existing RSA-2048 key. */
#define CA_ROOT_KINDS_NEW                                                      \
	(CA_KEY_P256 | CA_KEY_P384 | CA_KEY_RSA3072 | CA_KEY_RSA4096)
#define CA_ROOT_KINDS (CA_ROOT_KINDS_NEW | CA_KEY_RSA2048)
#define CA_ROOT_SIG_MAX 512 /* RSA-4096 */

/* The feature level that a root with this enum ca_key_kind needs. */
static inline uint32_t ca_root_level(uint32_t kind)
{
	return (kind & ~(uint32_t)CA_KEY_P256) != 0 ? CA_LEVEL_1_1
						    : CA_LEVEL_1_0;
}

#endif
