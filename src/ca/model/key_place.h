/* key_place.h -- Where a private key is kept, as its holder declares it. */
#ifndef QUORATE_CA_MODEL_KEY_PLACE_H
#define QUORATE_CA_MODEL_KEY_PLACE_H

enum key_place { /* these numbers are logged, and sent to peers */
	PLACE_UNKNOWN = 0,
	PLACE_FILE = 1,
	PLACE_HSM = 2,
	PLACE_KMS = 3,
	/* Only of a seal key, and never logged. */
	PLACE_VOLUME = 4,
	PLACE_EXTERNAL = 5,
};

/* A peer of a later release may send other numbers. */
struct node_places {
	unsigned issuer_keys, seal_key;
};

#endif
