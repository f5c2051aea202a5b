/* describe.h -- Lists every field of operators' commands as text.  The list
 * comes from the schema, so a new field is in it without being named here.  Any
 * thread. */
#ifndef QUORATE_WIRE_DESCRIBE_H
#define QUORATE_WIRE_DESCRIBE_H

#include "ca/model/types.h"

/* command: from 0.  path: such as "set_cluster.keys[0].alg".  value: a number,
 * "yes" or "no", a text in quotes, hexadecimal digits, the length and hash of
 * longer data, or "none".  Both are printable ASCII.  False: memory is short.
 */
typedef bool wire_field_fn(
    void *arg, size_t command, const char *path, const char *value);

/* Of an envelope that wire_envelope_decode has read. */
enum code wire_describe(const struct ca_envelope *env, wire_field_fn *fn,
    void *arg, struct err *e) MUST_CHECK;

#endif
