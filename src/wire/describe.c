/* describe.c -- Walks the generated structs by protobuf-c's descriptors. */
#include "wire/describe.h"

#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "wire/memory.h"

#define PATH_LEN 200

struct walk {
	wire_field_fn *fn;
	void *arg;
	size_t command;
	struct buf value;
};

static bool tell(struct walk *w, const char *path)
{
	bool ok = buf_add_u8(&w->value, 0) &&
		  w->fn(w->arg, w->command, path, (const char *)w->value.p);

	buf_clear(&w->value);
	return ok;
}

static void add_bytes(struct buf *out, struct span s)
{
	char hex[2 * SHA256_LEN + 1];
	uint8_t sum[SHA256_LEN];
	size_t printable = 0;

	while (
	    printable < s.len && s.p[printable] >= ' ' && s.p[printable] <= '~')
		printable++;
	if (s.len == 0) {
		buf_add_str(out, "none");
	} else if (printable == s.len) {
		buf_printf(out, "\"%.*s\"", SPAN_ARG(s));
	} else if (s.len <= SHA256_LEN) {
		hex_encode(hex, s.p, s.len);
		buf_add_str(out, hex);
	} else {
		sha256_of(sum, s);
		hex_encode(hex, sum, sizeof(sum));
		buf_printf(out, "%zu bytes, SHA-256 %s", s.len, hex);
	}
}

static size_t size_of(ProtobufCType type)
{
	if (type == PROTOBUF_C_TYPE_BYTES)
		return sizeof(ProtobufCBinaryData);
	if (type == PROTOBUF_C_TYPE_MESSAGE)
		return sizeof(void *);
	return type == PROTOBUF_C_TYPE_UINT64 ||
		       type == PROTOBUF_C_TYPE_FIXED64 ||
		       type == PROTOBUF_C_TYPE_INT64
		   ? sizeof(uint64_t)
		   : sizeof(uint32_t);
}

static bool walk_message(
    struct walk *w, const char *path, const ProtobufCMessage *m);

/* NOLINTNEXTLINE(misc-no-recursion): the schema does not refer to itself */
static bool walk_value(
    struct walk *w, const char *path, ProtobufCType type, const void *at)
{
	if (type == PROTOBUF_C_TYPE_MESSAGE) {
		const ProtobufCMessage *m =
		    *(const ProtobufCMessage *const *)at;

		if (m != NULL)
			return walk_message(w, path, m);
		buf_add_str(&w->value, "none");
	} else if (type == PROTOBUF_C_TYPE_BYTES) {
		const ProtobufCBinaryData *b = at;

		add_bytes(&w->value, span_of(b->data, b->len));
	} else if (type == PROTOBUF_C_TYPE_BOOL) {
		buf_add_str(&w->value, *(const int *)at ? "yes" : "no");
	} else {
		buf_printf(&w->value, "%llu",
		    (unsigned long long)(size_of(type) == sizeof(uint64_t)
					     ? *(const uint64_t *)at
					     : *(const uint32_t *)at));
	}
	return tell(w, path);
}

/* NOLINTNEXTLINE(misc-no-recursion): the schema does not refer to itself */
static bool walk_field(struct walk *w, const char *path,
    const ProtobufCMessage *m, const ProtobufCFieldDescriptor *f)
{
	const void *at = (const char *)m + f->offset;
	const void *count = (const char *)m + f->quantifier_offset;
	char item[PATH_LEN + 24];
	bool ok = true;

	if ((f->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0 &&
	    *(const uint32_t *)count != f->id)
		return true;
	if (f->label != PROTOBUF_C_LABEL_REPEATED)
		return walk_value(w, path, f->type, at);
	if (*(const size_t *)count == 0)
		return buf_add_str(&w->value, "none") && tell(w, path);
	for (size_t i = 0; ok && i < *(const size_t *)count; i++) {
		snprintf(item, sizeof(item), "%s[%zu]", path, i);
		ok = walk_value(w, item, f->type,
		    *(const char *const *)at + i * size_of(f->type));
	}
	return ok;
}

/* NOLINTNEXTLINE(misc-no-recursion): the schema does not refer to itself */
static bool walk_message(
    struct walk *w, const char *path, const ProtobufCMessage *m)
{
	char inner[PATH_LEN];
	bool ok = true;

	for (unsigned i = 0; ok && i < m->descriptor->n_fields; i++) {
		const ProtobufCFieldDescriptor *f = &m->descriptor->fields[i];

		snprintf(inner, sizeof(inner), "%.150s%s%.40s", path,
		    path[0] != '\0' ? "." : "", f->name);
		ok = walk_field(w, inner, m, f);
	}
	return ok;
}

enum code wire_describe(
    const struct ca_envelope *env, wire_field_fn *fn, void *arg, struct err *e)
{
	struct span all = env->signed_bytes;
	/* The payload follows the signature's context. */
	size_t skip = strnlen((const char *)all.p, all.len) + 1;
	Quorate__AdminBatch *batch =
	    quorate__admin_batch__unpack(NULL, all.len - skip, all.p + skip);
	struct walk w = {.fn = fn, .arg = arg};
	bool ok = batch != NULL;

	for (; ok && w.command < batch->n_commands; w.command++)
		ok = walk_message(&w, "", &batch->commands[w.command]->base);
	for (size_t i = 0; ok && i < batch->n_more; i++, w.command++)
		ok = walk_message(&w, "", &batch->more[i]->base);
	if (batch != NULL)
		quorate__admin_batch__free_unpacked(batch, NULL);
	buf_free(&w.value);
	return ok ? E_OK : err_nomem(e);
}
