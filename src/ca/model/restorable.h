/* restorable.h -- Whether `member restore` could bring a node back, as nodes
 * report it. */
#ifndef QUORATE_CA_MODEL_RESTORABLE_H
#define QUORATE_CA_MODEL_RESTORABLE_H

#include "base/buf.h"

#define SEAL_KEY_ID_LEN 16
#define HSM_OWNER_LEN 8

/* What it takes to use a node's issuer keys. */
struct key_source {
	uint8_t seal_key_id[SEAL_KEY_ID_LEN];
	bool in_hsm;
	/* Their IDs there may begin with this: the start of the log key of the
	 * node that generated them. */
	uint8_t hsm_owner[HSM_OWNER_LEN];
};

enum restorable {
	RESTORABLE_OFF, /* the policy keeps no key copies */
	RESTORABLE_YES,
	RESTORABLE_ONLY_VOTER,
	RESTORABLE_KEY_ON_VOLUME,
	RESTORABLE_NO_COPY,
	RESTORABLE_UNSETTLED,
	RESTORABLE_SUSPENDED,
	RESTORABLE_KINDS
};

/* For JSON. */
const char *restorable_word(enum restorable r);
/* RESTORABLE_OFF for an unknown word, and so for an earlier release. */
enum restorable restorable_of(struct span word);
/* Why not, as the end of a sentence about that node; and what to do about it,
 * as a sentence. */
const char *restorable_cause(enum restorable r);
const char *restorable_fix(enum restorable r);

#endif
