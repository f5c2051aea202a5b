#include "base/err.h"

#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include "base/shown.h"

static const struct {
	const char *name;
	int grpc, http;
} rows[] = {
#define X(sym, name, grpc, http) {name, grpc, http},
    ERR_CODES(X)
#undef X
};

#define ROWS (sizeof(rows) / sizeof(rows[0]))

const char *code_name(enum code c)
{
	return (size_t)c < ROWS ? rows[c].name : "internal";
}

enum code code_from_name(const char *name)
{
	for (size_t i = 0; i < ROWS; i++)
		if (strcmp(rows[i].name, name) == 0)
			return (enum code)i;
	return E_INTERNAL;
}

int code_grpc(enum code c)
{
	return (size_t)c < ROWS ? rows[c].grpc : 13;
}

int code_http(enum code c)
{
	return (size_t)c < ROWS ? rows[c].http : 500;
}

PRINTF_LIKE(4, 0)
static enum code set(
    struct err *e, enum code c, unsigned kinds, const char *fmt, va_list ap)
{
	if (e == NULL)
		return c;
	e->code = c;
	e->kinds = kinds;
	e->tail_at = 0;
	text_vfit(e->text, sizeof(e->text), fmt, ap);
	return c;
}

enum code err_set(struct err *e, enum code c, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	set(e, c, 0, fmt, ap);
	va_end(ap);
	return c;
}

enum code err_set_kind(
    struct err *e, enum code c, unsigned kinds, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	set(e, c, kinds, fmt, ap);
	va_end(ap);
	return c;
}

enum code err_copy(struct err *e, enum code c, const struct err *from)
{
	if (e == NULL)
		return c;
	*e = *from;
	e->code = c;
	return c;
}

enum code err_wrap(struct err *e, enum code c, const char *fmt, ...)
{
	char what[ERR_TEXT_MAX], inner[ERR_TEXT_MAX];
	va_list ap;

	if (e == NULL)
		return c;
	memcpy(inner, e->text, sizeof(inner));
	inner[sizeof(inner) - 1] = '\0';
	va_start(ap, fmt);
	text_vfit(what, sizeof(what), fmt, ap);
	va_end(ap);
	e->code = c;
	e->kinds &= ~(unsigned)ERR_USAGE;
	if (!text_fit(e->text, sizeof(e->text), "%s: %s", what, inner))
		e->tail_at = 0;
	else if (e->tail_at != 0)
		e->tail_at += strlen(what) + strlen(": ");
	return c;
}

void err_append(struct err *e, unsigned kinds, const char *fmt, ...)
{
	char head[ERR_TEXT_MAX], tail[ERR_TEXT_MAX];
	va_list ap;

	if (e == NULL)
		return;
	memcpy(head, e->text, sizeof(head));
	va_start(ap, fmt);
	text_vfit(tail, sizeof(tail), fmt, ap);
	va_end(ap);
	e->kinds |= kinds;
	if (!text_fit(e->text, sizeof(e->text), "%s%s", head, tail))
		e->tail_at = 0;
	else if (e->tail_at == 0)
		e->tail_at = strlen(head);
}

void err_drop_tail(struct err *e)
{
	if (e->tail_at != 0)
		e->text[e->tail_at] = '\0';
	e->tail_at = 0;
}

bool err_is(const struct err *e, enum err_kind kind)
{
	return (e->kinds & kind) != 0;
}

static const struct {
	enum err_kind kind;
	const char *name;
} named_kinds[] = {
    {ERR_UNKNOWN_OPERATOR, "unknown-operator"},
    {ERR_RATIONED, "rationed"},
};
#define NAMED_KINDS (sizeof(named_kinds) / sizeof(named_kinds[0]))

const char *err_kind_name(const struct err *e)
{
	for (size_t i = 0; i < NAMED_KINDS; i++)
		if (err_is(e, named_kinds[i].kind))
			return named_kinds[i].name;
	return NULL;
}

unsigned err_kind_from_name(const char *name)
{
	for (size_t i = 0; i < NAMED_KINDS; i++)
		if (strcmp(name, named_kinds[i].name) == 0)
			return named_kinds[i].kind;
	return 0;
}

enum code err_nomem(struct err *e)
{
	return err_set(e, E_NOMEM, "out of memory");
}
