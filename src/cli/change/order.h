/* order.h -- where policy wants the signatures of several administrators, an
 * order waits for them in a file. */
#ifndef QUORATE_CLI_ORDER_H
#define QUORATE_CLI_ORDER_H

#include "cli/change/order_file.h"
#include "cli/session/session.h"

/* How long they have. */
#define ORDER_LIFE_MS (CA_ENVELOPE_LIFE_MAX_MS - 3600000) /* clocks differ */

/* When a request for these commands expires.  blocked_since.h takes the time at
 * which it was written from that, and a clock that is ahead would hide a block.
 * So one that admits a key is dated by the log, or without a quorum by the
 * earlier of this machine's clock and that of the node that goes on alone. */
enum code order_expiry(struct session *s, const struct ca_admin *commands,
    size_t n, uint64_t *out_ms, struct err *e) MUST_CHECK;

/* Signed bytes with the first signature, into s->change->copy_to or a new file
 * of the current folder. next: as in struct order_blocks.  Never E_OK: the text
 * says where it is, and what comes next.  Sets s->change->ordered if it is
 * there. */
enum code order_put(struct session *s, struct span signed_msg, struct span next,
    uint32_t wanted, struct err *e) MUST_CHECK;
/* Only the file, with what `submit` is to do afterwards.  Sets name, unless the
 * file is s->change->copy_to. */
enum code order_write(const struct session *s, struct order_blocks b,
    char name[ORDER_NAME_MAX], struct err *e) MUST_CHECK;

/* What a requester keeps in their operator directory, if that is writable.
 */
void order_note_put(
    const struct session *s, const uint8_t id[CA_NONCE_LEN], struct span note);
/* Appends it.  False: there is none. */
bool order_note_get(
    const struct session *s, const uint8_t id[CA_NONCE_LEN], struct buf *out);
/* Appends the session's command line.  False: it holds a PIN, and must be
 * neither shown nor kept. */
bool order_command(struct buf *line, const struct session *s);
/* Keeps that line under the request's nonce. */
void order_keep_command(const struct session *s, struct span signed_msg);

/* Creates a file that `quorate submit` takes.  Errors: as fs_create(). */
enum code order_save(
    const char *path, struct span signed_msg, struct err *e) MUST_CHECK;

#endif
