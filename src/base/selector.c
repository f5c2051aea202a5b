#include "base/selector.h"

#include <string.h>

#define LOWER "abcdefghijklmnopqrstuvwxyz0123456789"
#define ALNUM LOWER "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define LABEL_MAX 63
#define PREFIX_MAX 253

struct scan {
	const char *at;
	const char *expected; /* NULL: it is well formed so far */
};

static void skip_space(struct scan *s)
{
	s->at += strspn(s->at, " \t");
}

static void expect(struct scan *s, const char *what)
{
	if (s->expected == NULL)
		s->expected = what;
}

static bool take(struct scan *s, const char *token)
{
	skip_space(s);
	if (s->expected != NULL || strncmp(s->at, token, strlen(token)) != 0)
		return false;
	s->at += strlen(token);
	return true;
}

static bool has_alnum_ends(const char *p, size_t len)
{
	return len > 0 && strchr(ALNUM, p[0]) != NULL &&
	       strchr(ALNUM, p[len - 1]) != NULL;
}

/* A label's value, or its key after the prefix. */
static struct span take_name(struct scan *s, bool may_be_empty)
{
	const char *p = s->at;
	size_t len = strspn(p, ALNUM "-_.");

	if (len > LABEL_MAX ||
	    !(has_alnum_ends(p, len) || (len == 0 && may_be_empty)))
		expect(s, may_be_empty ? "a label value" : "a label key");
	if (s->expected == NULL)
		s->at += len;
	return span_of(p, len);
}

static struct span take_key(struct scan *s)
{
	const char *p;
	size_t prefix;

	skip_space(s);
	p = s->at;
	prefix = strspn(p, LOWER "-.");
	if (prefix <= PREFIX_MAX && p[prefix] == '/' &&
	    has_alnum_ends(p, prefix))
		s->at += prefix + 1;
	take_name(s, false);
	return span_of(p, (size_t)(s->at - p));
}

static bool value_is(struct scan *s, const char *has)
{
	struct span value;

	skip_space(s);
	value = take_name(s, true);
	return has != NULL && span_eq_str(value, has);
}

static bool value_is_in(struct scan *s, const char *has)
{
	bool found = false;

	if (!take(s, "("))
		expect(s, "(");
	do {
		if (value_is(s, has))
			found = true;
	} while (take(s, ","));
	if (!take(s, ")"))
		expect(s, "a comma or )");
	return found;
}

static bool requirement_holds(
    struct scan *s, selector_label_fn *label, const void *arg)
{
	bool absent = take(s, "!");
	struct span key = take_key(s);
	const char *has = s->expected == NULL ? label(arg, key) : NULL;

	if (absent)
		return has == NULL;
	if (take(s, "!="))
		return !value_is(s, has);
	if (take(s, "==") || take(s, "="))
		return value_is(s, has);
	if (take(s, "notin"))
		return !value_is_in(s, has);
	if (take(s, "in"))
		return value_is_in(s, has);
	return has != NULL;
}

static bool all_hold(struct scan *s, selector_label_fn *label, const void *arg)
{
	bool all = true;

	do {
		if (!requirement_holds(s, label, arg))
			all = false;
	} while (take(s, ","));
	if (*s->at != '\0')
		expect(s, "a comma, =, !=, in or notin");
	return all && s->expected == NULL;
}

static const char *no_label(const void *arg, struct span key)
{
	(void)arg;
	(void)key;
	return NULL;
}

enum code selector_check(const char *text, struct err *e)
{
	struct scan s = {.at = text};

	(void)all_hold(&s, no_label, NULL);
	if (s.expected == NULL)
		return E_OK;
	return err_set(e, E_INVAL,
	    "\"%s\" is not a label selector: expected %s at character %zu",
	    text, s.expected, (size_t)(s.at - text) + 1);
}

bool selector_matches(
    const char *text, selector_label_fn *label, const void *arg)
{
	struct scan s = {.at = text};

	return all_hold(&s, label, arg);
}
