/* field.c -- the checks that every field goes through. */
#include "wire/field.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "ca/model/root_keys.h"

static void start(struct fields *f, bool reading, struct err *e)
{
	*f = (struct fields){.m = memory_new(), .reading = reading, .e = e};
	if (f->m == NULL)
		f->rc = err_nomem(e);
}

void *fields_read(struct fields *f, struct span in,
    const ProtobufCMessageDescriptor *d, enum wire_care care, const char *what,
    struct err *e)
{
	void *msg = NULL;

	start(f, true, e);
	if (f->rc == E_OK)
		f->rc = memory_unpack(f->m, d, in, care, what, &msg, e);
	return msg;
}

enum code fields_read_end(struct fields *f, struct wire_memory **mem)
{
	*mem = f->rc == E_OK ? f->m : NULL;
	if (f->rc != E_OK)
		wire_free(f->m);
	return f->rc;
}

void fields_write(struct fields *f, struct err *e)
{
	start(f, false, e);
}

enum code fields_write_end(struct fields *f, const void *msg, struct buf *out)
{
	if (f->rc == E_OK)
		f->rc = memory_pack(out, msg, f->e);
	wire_free(f->m);
	return f->rc;
}

void field_fault(struct fields *f, const char *fmt, ...)
{
	char text[200];
	va_list ap;

	if (f->rc != E_OK)
		return;
	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	f->rc = err_set(f->e, E_INVAL, "%s", text);
}

void *field_get(struct fields *f, size_t n, size_t size)
{
	void *p = f->rc == E_OK ? memory_get(f->m, n, size) : NULL;

	if (p == NULL && f->rc == E_OK)
		f->rc = err_nomem(f->e);
	return p;
}

void *field_part(
    struct fields *f, void *at, const ProtobufCMessageDescriptor *d)
{
	void *w = NULL;

	if (f->rc != E_OK)
		return NULL;
	if (f->reading) {
		memcpy(&w, at, sizeof(w));
		if (w == NULL)
			field_fault(f, "%s: it is missing", d->short_name);
	} else if ((w = field_get(f, 1, d->sizeof_message)) != NULL) {
		protobuf_c_message_init(d, w);
		memcpy(at, &w, sizeof(w));
	}
	return w;
}

void *field_room(struct fields *f, void *at, size_t n, size_t size)
{
	void *p;

	if (f->reading) {
		p = field_get(f, n, size);
		memcpy(at, &p, sizeof(p));
	} else {
		memcpy(&p, at, sizeof(p));
	}
	return p;
}

size_t field_list(struct fields *f, void *at, size_t size, size_t *w_n,
    size_t *p_n, size_t max, const char *what)
{
	void *w;

	if (f->reading && *w_n > max)
		field_fault(f, "%s: %zu of them, at most %zu", what, *w_n, max);
	if (f->rc != E_OK)
		return 0;
	if (f->reading)
		return *p_n = *w_n;
	if ((w = field_get(f, *p_n, size)) == NULL)
		return 0;
	memcpy(at, &w, sizeof(w));
	return *w_n = *p_n;
}

void field_u64(const struct fields *f, uint64_t *w, uint64_t *p)
{
	if (f->reading)
		*p = *w;
	else
		*w = *p;
}

void field_u32(const struct fields *f, uint32_t *w, uint32_t *p)
{
	if (f->reading)
		*p = *w;
	else
		*w = *p;
}

void field_bool(const struct fields *f, protobuf_c_boolean *w, bool *p)
{
	if (f->reading)
		*p = *w != 0;
	else
		*w = *p;
}

void field_enum(struct fields *f, uint32_t *w, void *p, uint32_t min,
    uint32_t max, const char *what)
{
	_Static_assert(sizeof(enum ca_kind) == sizeof(*w), "enums are ints");

	if (!f->reading)
		memcpy(w, p, sizeof(*w));
	else if (*w < min || *w > max)
		field_fault(
		    f, "%s that this build does not know: %u", what, *w);
	else
		memcpy(p, w, sizeof(*w));
}

void field_bytes(struct fields *f, ProtobufCBinaryData *w, struct span *p,
    size_t max, const char *what)
{
	if (!f->reading)
		*w = bytes_of(*p);
	else if (w->len > max)
		field_fault(f, "%s: %zu bytes, at most %zu", what, w->len, max);
	else
		*p = span_of(w->data, w->len);
}

void field_root_sig(struct fields *f, ProtobufCBinaryData *w,
    ProtobufCBinaryData *w_long, struct span *p, const char *what)
{
	if (f->reading ? w_long->len == 0 : p->len <= CA_SIG_MAX)
		field_bytes(f, w, p, CA_SIG_MAX, what);
	else if (f->reading && (w->len != 0 || w_long->len <= CA_SIG_MAX))
		field_fault(
		    f, "%s: it is in the wrong field for its length", what);
	else
		field_bytes(f, w_long, p, CA_ROOT_SIG_MAX, what);
}

void field_name(struct fields *f, ProtobufCBinaryData *w, struct span *p,
    size_t max, const char *what)
{
	if (f->reading && w->len > 0 && memchr(w->data, '\0', w->len) != NULL)
		field_fault(f, "%s: a NUL byte in it", what);
	else
		field_bytes(f, w, p, max, what);
}

void field_exact(struct fields *f, ProtobufCBinaryData *w, uint8_t *p,
    size_t len, const char *what)
{
	if (!f->reading)
		*w = bytes_of(span_of(p, len));
	else if (w->len != len)
		field_fault(f, "%s: %zu bytes, not %zu", what, w->len, len);
	else
		memcpy(p, w->data, len);
}

void field_names(struct fields *f, size_t *w_n, ProtobufCBinaryData **w,
    struct span p[CA_LIST_MAX], size_t *p_n, size_t max, const char *what)
{
	size_t n = field_list(f, w, sizeof(**w), w_n, p_n, CA_LIST_MAX, what);

	for (size_t i = 0; i < n; i++)
		field_name(f, &(*w)[i], &p[i], max, what);
}

void field_numbers(struct fields *f, size_t *w_n, uint64_t **w, uint64_t *p,
    size_t *p_n, size_t max, const char *what)
{
	size_t n = field_list(f, w, sizeof(**w), w_n, p_n, max, what);

	for (size_t i = 0; i < n; i++)
		field_u64(f, &(*w)[i], &p[i]);
}
