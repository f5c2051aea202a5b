#include "cli/session/order_file.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/fs.h"
#include "base/text.h"
#include "base/text_file.h"
#include "pki/pki.h"
#include "wire/wire.h"

#define FILE_MAX (96U << 20) /* a recovery has all trust entries */
#define ORDER_LABEL "QUORATE ORDER"
#define NEXT_LABEL "QUORATE NEXT ORDER"
#define RECOVERY_LABEL "QUORATE RECOVERY"
#define AFTERWARDS_LABEL "QUORATE AFTERWARDS"
#define COMMAND_NAME_MAX 40

/* ---- Reading ---- */

static void part_free(struct order_part *p)
{
	wire_free(p->mem);
	buf_free(&p->msg);
}

enum code order_part_set(struct order_part *p, struct buf *msg, struct err *e)
{
	enum code rc;

	part_free(p);
	*p = (struct order_part){.msg = *msg};
	buf_init(msg);
	rc = wire_envelope_decode(buf_span(&p->msg), &p->env, &p->mem, e);
	if (rc == E_OK && p->env.commands_n == 0)
		return err_set(e, E_INVAL, "the request contains no command");
	return rc;
}

/* Leaves out empty if there is no such block. */
static enum code read_optional(
    struct span text, const char *label, struct buf *out, struct err *e)
{
	enum code rc = pki_pem_first(text, label, out, e);

	return rc == E_NOTFOUND ? E_OK : rc;
}

/* Anything else would be a second request under the first one's name. */
static enum code check_next(const struct order_file *f, struct err *e)
{
	const struct ca_envelope *first = &f->parts[0].env;
	const struct ca_envelope *next = &f->parts[1].env;

	if (f->recovery.len == 0 &&
	    first->commands[0].kind == CA_ADMIN_SET_CLUSTER &&
	    next->commands_n == 1 &&
	    next->commands[0].kind == CA_ADMIN_CREATE_JOIN_TOKEN &&
	    span_eq(first->trust_domain, next->trust_domain))
		return E_OK;
	return err_set(e, E_INVAL,
	    "the second part of an approval request can only be the join "
	    "token for a new cluster");
}

enum code order_file_parse(
    struct order_file *f, struct span text, struct err *e)
{
	struct buf msg = {0};
	enum code rc = pki_pem_first(text, ORDER_LABEL, &msg, e);

	if (rc == E_OK)
		rc = order_part_set(&f->parts[f->parts_n++], &msg, e);
	if (rc == E_OK)
		rc = read_optional(text, RECOVERY_LABEL, &f->recovery, e);
	if (rc == E_OK)
		rc = read_optional(text, AFTERWARDS_LABEL, &f->afterwards, e);
	if (rc == E_OK)
		rc = read_optional(text, NEXT_LABEL, &msg, e);
	if (rc == E_OK && msg.len > 0 &&
	    (rc = order_part_set(&f->parts[f->parts_n++], &msg, e)) == E_OK)
		rc = check_next(f, e);
	buf_free(&msg);
	return rc;
}

enum code order_file_read(struct order_file *f, const char *path, struct err *e)
{
	struct buf text = {0};
	enum code rc = text_file_read(path, FILE_MAX, &text, e);

	if (rc == E_OK)
		rc = order_file_parse(f, buf_span(&text), e);
	buf_free(&text);
	if (rc == E_OK && f->parts[0].env.expires_ms < clock_unix_ms())
		return err_set(e, E_CONFLICT,
		    "the approval request has expired: run the original "
		    "command again");
	return rc;
}

void order_file_free(struct order_file *f)
{
	for (size_t i = 0; i < f->parts_n; i++)
		part_free(&f->parts[i]);
	buf_free(&f->recovery);
	buf_free(&f->afterwards);
}

struct span order_file_repeats(const struct order_file *f)
{
	const size_t before = sizeof(ORDER_REPEATS) - 1;
	struct span all = buf_span(&f->afterwards);

	if (all.len <= before || all.len > before + COMMAND_NAME_MAX ||
	    memcmp(all.p, ORDER_REPEATS, before) != 0)
		return SPAN_EMPTY;
	for (size_t i = before; i < all.len; i++)
		if (all.p[i] != ' ' && (all.p[i] < 'a' || all.p[i] > 'z'))
			return SPAN_EMPTY;
	return span_of(all.p + before, all.len - before);
}

/* ---- Writing ---- */

struct order_blocks order_file_blocks(const struct order_file *f)
{
	return (struct order_blocks){buf_span(&f->parts[0].msg),
	    buf_span(&f->parts[1].msg), buf_span(&f->recovery),
	    buf_span(&f->afterwards)};
}

static enum code add_optional(
    struct buf *out, const char *label, struct span data, struct err *e)
{
	return data.len > 0 ? pki_pem_add(out, label, data, e) : E_OK;
}

enum code order_file_text(
    struct buf *out, const struct order_blocks *b, struct err *e)
{
	enum code rc = pki_pem_add(out, ORDER_LABEL, b->order, e);

	if (rc == E_OK)
		rc = add_optional(out, NEXT_LABEL, b->next, e);
	if (rc == E_OK)
		rc = add_optional(out, RECOVERY_LABEL, b->recovery, e);
	return rc == E_OK
		   ? add_optional(out, AFTERWARDS_LABEL, b->afterwards, e)
		   : rc;
}

enum code order_file_create(
    const struct order_blocks *b, char name[ORDER_NAME_MAX], struct err *e)
{
	uint8_t sum[SHA256_LEN];
	struct buf text = {0};
	char hex[9];
	enum code rc = order_file_text(&text, b, e);

	sha256_of(sum, b->order);
	hex_encode(hex, sum, 4);
	(void)snprintf(name, ORDER_NAME_MAX, "order-%s.pem", hex);
	if (rc == E_OK)
		rc = fs_create(name, buf_span(&text), 0644, e);
	buf_free(&text);
	return rc == E_OK
		   ? rc
		   : err_wrap(e, rc, "cannot write the approval request");
}
