#include "base/promises.h"

static const struct {
	const char *name, *broken;
} rows[PROMISE_KINDS] = {
#define PROMISE(symbol, broken) {#symbol, broken},
#include "base/promises.def"
#undef PROMISE
};

const char *promise_name(enum promise_kind kind)
{
	return rows[kind].name;
}

const char *promise_broken(enum promise_kind kind)
{
	return rows[kind].broken;
}

const char *kept_word(enum promise_state kept)
{
	return kept == KEPT_YES ? "yes" : kept == KEPT_NO ? "no" : "unknown";
}
