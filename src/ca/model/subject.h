/* subject.h -- The subject fields and email addresses of certificates from an
 * enrollment protocol: their syntax, and the patterns of profiles.  Pure, and
 * takes no memory.
 *
 * A field has two forms.  People write it as in RFC 4514, with escapes or
 * quotes, and a profile keeps that text.  A record has lines: TYPE=VALUE and a
 * line feed, without escapes, in the order of enum subject_type. */
#ifndef QUORATE_CA_MODEL_SUBJECT_H
#define QUORATE_CA_MODEL_SUBJECT_H

#include "ca/model/types.h"

#define SUBJECT_VALUE_MAX 512 /* bytes: 128 characters of UTF-8 */
#define SUBJECT_TYPES_TEXT "C, ST, L, O, OU and CN"

enum subject_type {
	SUBJECT_C,
	SUBJECT_ST,
	SUBJECT_L,
	SUBJECT_O,
	SUBJECT_OU,
	SUBJECT_CN,
	SUBJECT_EMAIL, /* PKCS #9 emailAddress; repeats an alternative name */
	SUBJECT_TYPES,
};

struct subject_field {
	enum subject_type type;
	uint8_t bytes[SUBJECT_VALUE_MAX];
	size_t len;
};

static inline struct span subject_value(const struct subject_field *f)
{
	return span_of(f->bytes, f->len);
}

const char *subject_type_name(enum subject_type t); /* "OU" */
/* May a subject have several fields of that type? */
bool subject_type_repeats(enum subject_type t);

/* E_INVAL, naming the field, unless value is UTF-8 of a length that RFC 5280
 * allows, without control characters or spaces at its ends. */
enum code subject_value_check(
    enum subject_type t, struct span value, struct err *e) MUST_CHECK;

/* ---- As people write it ---- */

/* A whole name: "O=Acme, Inc.,C=DE", or "/C=DE/O=Acme" as OpenSSL takes it.
 * A separator counts only before TYPE=. */
struct subject_reader {
	struct span rest;
	char separator;
};
struct subject_reader subject_reader_of(struct span name);
/* The text of the next field, which borrows from the name; false at the end. */
bool subject_reader_next(struct subject_reader *r, struct span *text);
/* One field.  pattern: a star stands for any characters.  E_INVAL. */
enum code subject_field_read(struct span text, bool pattern,
    struct subject_field *out, struct err *e) MUST_CHECK;
bool subject_covers(struct span pattern, struct span value);

/* ---- Lines ---- */

void subject_add_line(
    struct buf *lines, enum subject_type t, struct span value);
/* Takes the first line off.  False: there is none, or it is malformed and
 * stays.  The value borrows, and is not checked. */
bool subject_next_line(
    struct span *lines, enum subject_type *t, struct span *value);
/* The first value of that type; empty if there is none. */
struct span subject_find(struct span lines, enum subject_type t);
bool subject_has(struct span lines, enum subject_type t, struct span value);
/* Syntax, values, order and repetitions.  E_INVAL. */
enum code subject_lines_check(struct span lines, struct err *e) MUST_CHECK;

/* A record's whole subject, in the order of its certificate.  Values borrow. */
struct subject_part {
	enum subject_type type;
	struct span value;
};
#define SUBJECT_PARTS_MAX (CA_SUBJECT_FIELDS_MAX + 1)
size_t subject_parts_of(
    const struct ca_issue *i, struct subject_part out[SUBJECT_PARTS_MAX]);
/* Appends a record's whole subject as RFC 4514 writes it. */
void subject_add_text(struct buf *out, const struct ca_issue *i);

/* ---- Email addresses: lists have a comma between them ---- */

/* LOCAL@HOST in ASCII, with the host in lower case. */
bool email_is_address(struct span s);
/* The same, where LOCAL may be a star and HOST a pattern of name_covers. */
bool email_is_pattern(struct span s);
bool email_covers(struct span pattern, struct span address);
bool email_is_listed(struct span list, struct span address);

/* The first DNS name, address (as octets), email address or "CN=..." line that
 * a certificate without a SPIFFE ID has. */
struct span subject_first_name(const struct ca_issue *i);

#endif
