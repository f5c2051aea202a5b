/* pin_record.h -- Remembers on disk which PIN files a device has refused, for
 * the next command and the next start of a node.
 *
 * A record names a version of the file.  It has nothing of the PIN, because a
 * PIN is easily found from its hash. */
#ifndef QUORATE_CLI_PIN_RECORD_H
#define QUORATE_CLI_PIN_RECORD_H

#include "base/buf.h"
#include "base/sha256.h"

#define PIN_WHY_MAX 100

/* Where a PIN came from, and where it goes. */
struct pin_route {
	char device[2 * SHA256_LEN + 1];
	/* Changes with each write to the PIN file.  Empty for what is no
	 * regular file, of which there are no records. */
	char version[48];
};

/* name: what tells the device from others, in every process. */
void pin_record_device(struct pin_route *r, struct span name);
/* Call it before the file is read.  file may be NULL. */
void pin_record_version(struct pin_route *r, const char *file);
/* True: the device has refused this version, and why is filled. */
bool pin_record_find(const struct pin_route *r, char why[PIN_WHY_MAX]);
/* Warns on standard error if it cannot write. */
void pin_record_add(const struct pin_route *r, const char *why);
/* The device has accepted a PIN.  The records of files stay. */
void pin_record_accept(const struct pin_route *r);
/* True: the device has refused a PIN from any source, and accepted none since.
 */
bool pin_record_was_refused(const struct pin_route *r);

#endif
