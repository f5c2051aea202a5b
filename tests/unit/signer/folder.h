/* folder.h -- The files in the folder of one.h's signer. */
#ifndef TESTS_SIGNER_FOLDER_H
#define TESTS_SIGNER_FOLDER_H

#include "one.h"
#include "signer/rsa_store.h"

/* Valid until the next call. */
const char *path_of(const char *name);
void put_file(const char *name, struct span content);
/* A new key, sealed under `under`.  name: what its file should be called. */
void new_key(struct buf *spki, struct buf *file, char name[RSA_FILE_NAME_SIZE],
    const uint8_t *under);

#endif
