/* order_optional.c -- See order_optional.h. */
#include "cli/change/order_optional.h"

#include <fnmatch.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/fs.h"
#include "cli/change/change.h"
#include "cli/change/order.h"
#include "cli/change/order_file.h"
#include "cli/term/output.h"

/* The file's first line.  Every release ignores it, and `sign` removes it. */
#define MARK "This change was already in effect, so approving it is optional.\n"

/* ---- Keeping ---- */

void order_optional_keep(struct session *s, struct span signed_msg)
{
	if (s->change->optional.len == 0)
		(void)fputs("This is already in effect, so it needs no "
			    "approval.\n",
		    s->err);
	buf_clear(&s->change->optional);
	buf_add_span(&s->change->optional, signed_msg);
}

void order_optional_sign(
    struct session *s, const struct ca_admin *commands, size_t n)
{
	const struct ca_view *v;
	CLEANUP(buf_free) struct buf msg = {0};

	if (session_seen(s, &v, NULL) != E_OK ||
	    pki_envelope_sign(&msg, s->key, v->trust_domain,
		ca_changes_trust(commands[0].kind)
		    ? span_of(v->chain, SHA256_LEN)
		    : SPAN_EMPTY,
		clock_unix_ms() + ORDER_LIFE_MS, commands, n, NULL) != E_OK)
		buf_clear(&msg);
	order_optional_keep(s, buf_span(&msg));
}

/* ---- The file ---- */

bool order_optional_is(const char *path)
{
	struct stat st;
	FILE *f = lstat(path, &st) == 0 && S_ISREG(st.st_mode)
		      ? fopen(path, "re")
		      : NULL;
	char line[sizeof(MARK)];
	bool marked;

	if (f == NULL)
		return false;
	marked =
	    fgets(line, sizeof(line), f) != NULL && strcmp(line, MARK) == 0;
	(void)fclose(f);
	return marked;
}

static enum code drop_one(void *arg, struct fs_entry f, struct err *e)
{
	(void)arg;
	(void)e;
	if (fnmatch(ORDER_NAME_PATTERN, f.name, 0) == 0 &&
	    order_optional_is(f.path))
		(void)unlink(f.path);
	return E_OK;
}

void order_optional_drop(const char *path)
{
	if (path == NULL)
		(void)!fs_list(".", drop_one, NULL, NULL);
	else if (order_optional_is(path))
		(void)unlink(path);
}

void order_optional_write(struct session *s)
{
	struct order_blocks b = {
	    .preface = span_str(MARK), .order = buf_span(&s->change->optional)};
	char name[ORDER_NAME_MAX];

	if (s->change->ordered || s->change->optional.len == 0 ||
	    s->change->optional.failed || order_write(s, b, name, NULL) != E_OK)
		return;
	(void)fputs("You can ignore ", s->err);
	output_text(
	    s->err, s->change->copy_to != NULL ? s->change->copy_to : name);
	(void)fputs(
	    ", which is for scripts that always sign and submit.\n", s->err);
}
