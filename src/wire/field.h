/* field.h -- each message has one function, which both reads and writes it: it
 * names pairs of fields, of the generated struct (w) and of the plain one (p),
 * and the functions here copy them: w to p with every check, or p to w.  When
 * a message is written, p is only read, so that it may be a caller's constant.
 * The first fault stays, and fields_read_end or fields_write_end returns it;
 * what is copied after it is of no use.  Shared by the files of src/wire. */
#ifndef QUORATE_WIRE_FIELD_H
#define QUORATE_WIRE_FIELD_H

#include "wire/memory.h"

struct fields {
	struct wire_memory *m;
	bool reading; /* from the wire */
	enum code rc; /* of the first fault, which *e tells */
	struct err *e;
};

/* ---- A whole message ---- */

/* Unpack in; NULL after a fault. */
void *fields_read(struct fields *f, struct span in,
    const ProtobufCMessageDescriptor *d, enum wire_care care, const char *what,
    struct err *e);
/* *mem: what the plain struct borrows from; NULL after a fault. */
enum code fields_read_end(
    struct fields *f, struct wire_memory **mem) MUST_CHECK;
void fields_write(struct fields *f, struct err *e);
/* Append msg to out. */
enum code fields_write_end(
    struct fields *f, const void *msg, struct buf *out) MUST_CHECK;

/* A fault of what came; the first one counts. */
void field_fault(struct fields *f, const char *fmt, ...) PRINTF_LIKE(2, 3);

/* ---- Parts ---- */

/* Zeroed, in the message's memory; NULL after a fault. */
void *field_get(struct fields *f, size_t n, size_t size);
/* at: where the message has a pointer to this part, which is made on the way
 * out.  NULL after a fault; a part that did not come is one. */
void *field_part(
    struct fields *f, void *at, const ProtobufCMessageDescriptor *d);
/* at: where the plain struct has a pointer to n of that size, which are made
 * on the way in.  NULL after a fault. */
void *field_room(struct fields *f, void *at, size_t n, size_t size);
/* Is there a part that need not be? */
static inline bool field_has(
    const struct fields *f, const void *w, const void *p)
{
	return (f->reading ? w : p) != NULL;
}
/* at: where the message has its list, of elements of that size, of which there
 * are *w_n in the message and *p_n in the plain struct.  Returns how many are
 * to be copied one by one: none after a fault. */
size_t field_list(struct fields *f, void *at, size_t size, size_t *w_n,
    size_t *p_n, size_t max, const char *what);
/* The same for a list of parts, to which the message has pointers. */
static inline size_t field_parts(struct fields *f, void *at, size_t *w_n,
    size_t *p_n, size_t max, const char *what)
{
	return field_list(f, at, sizeof(void *), w_n, p_n, max, what);
}

/* ---- Values ---- */

void field_u64(const struct fields *f, uint64_t *w, uint64_t *p);
void field_u32(const struct fields *f, uint32_t *w, uint32_t *p);
void field_bool(const struct fields *f, protobuf_c_boolean *w, bool *p);
/* p: an enum with values from min to max. */
void field_enum(struct fields *f, uint32_t *w, void *p, uint32_t min,
    uint32_t max, const char *what);
/* Binary of at most max bytes. */
void field_bytes(struct fields *f, ProtobufCBinaryData *w, struct span *p,
    size_t max, const char *what);
/* The same without NUL. */
void field_name(struct fields *f, ProtobufCBinaryData *w, struct span *p,
    size_t max, const char *what);
/* A signature that may be a root's.  One of more than CA_SIG_MAX bytes is in
 * w_long, a field that needs level 7. */
void field_root_sig(struct fields *f, ProtobufCBinaryData *w,
    ProtobufCBinaryData *w_long, struct span *p, const char *what);
/* Exactly len bytes. */
void field_exact(struct fields *f, ProtobufCBinaryData *w, uint8_t *p,
    size_t len, const char *what);
/* At most CA_LIST_MAX names. */
void field_names(struct fields *f, size_t *w_n, ProtobufCBinaryData **w,
    struct span p[CA_LIST_MAX], size_t *p_n, size_t max, const char *what);
/* At most max numbers, which p has room for. */
void field_numbers(struct fields *f, size_t *w_n, uint64_t **w, uint64_t *p,
    size_t *p_n, size_t max, const char *what);

/* ---- What entries and mesh messages share ---- */

#define CERT_MAX 8192
#define ROOT_CRL_MAX 65536

/* admin.c */
void cluster_fields(
    struct fields *f, Quorate__Cluster **at, struct ca_cluster *p);
void node_fields(struct fields *f, Quorate__Node **at, struct ca_node *p);
void operator_fields(
    struct fields *f, Quorate__Operator **at, struct ca_operator *p);
void policy_fields(struct fields *f, Quorate__Policy **at, struct ca_policy *p);
void command_fields(
    struct fields *f, Quorate__AdminCommand **at, struct ca_admin *p);
/* level.c */
void level_fields(struct fields *f, Quorate__Level **at, struct ca_level *p);
void confirmation_fields(
    struct fields *f, Quorate__Confirmation **at, struct ca_confirmation *p);
/* At most CA_VERSION_MAX letters, digits and . + - ~ */
void version_field(struct fields *f, ProtobufCBinaryData *w, struct span *p);
/* Of an entry whose body is copied already. */
void confirmations_fields(
    struct fields *f, Quorate__Entry *w, struct ca_entry *p);
/* upstream.c; one without certificates is absent. */
void upstream_fields(
    struct fields *f, Quorate__Upstream **at, struct ca_upstream *p);
void set_upstream_fields(
    struct fields *f, Quorate__SetUpstream **at, struct ca_admin *p);
/* federation.c; an endpoint without a URL is absent. */
void endpoint_fields(
    struct fields *f, Quorate__BundleEndpoint **at, struct ca_endpoint *p);
void sighting_fields(
    struct fields *f, Quorate__Sighting **at, struct ca_sighting *p);
/* batch_trailer.c; w was unpacked from in, and its body is copied already. */
void batch_trailer_read(
    struct fields *f, Quorate__Entry *w, struct span in, struct ca_entry *p);
enum code batch_trailer_write(
    struct buf *entry, struct span proof, struct err *e) MUST_CHECK;
/* mesh.c */
void head_fields(struct fields *f, Quorate__Head **at, struct ca_head *p);

#endif
