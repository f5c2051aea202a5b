/* order_optional.c -- See order_optional.h. */
#include "cli/session/order_optional.h"

#include <fnmatch.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/fs.h"
#include "cli/session/audit.h"
#include "cli/session/order.h"
#include "cli/session/order_file.h"
#include "cli/term/output.h"

/* The file's first line.  Every release ignores it, and `sign` removes it. */
#define MARK "This change was already in effect, so approving it is optional.\n"

/* ---- Keeping ---- */

void order_optional_keep(struct session *s, struct span signed_msg)
{
	if (s->optional.len == 0)
		(void)fputs("This is already in effect, so it needs no "
			    "approval.\n",
		    s->err);
	buf_clear(&s->optional);
	buf_add_span(&s->optional, signed_msg);
}

void order_optional_sign(
    struct session *s, const struct ca_admin *commands, size_t n)
{
	const struct ca_view *v;
	struct buf msg = {0};

	if (session_seen(s, &v, NULL) != E_OK ||
	    pki_envelope_sign(&msg, s->key, v->trust_domain,
		ca_changes_trust(commands[0].kind)
		    ? span_of(v->chain, SHA256_LEN)
		    : SPAN_EMPTY,
		clock_unix_ms() + ORDER_LIFE_MS, commands, n, NULL) != E_OK)
		buf_clear(&msg);
	order_optional_keep(s, buf_span(&msg));
	buf_free(&msg);
}

/* ---- The file ---- */

static bool is_file(const char *path)
{
	struct stat st;

	return lstat(path, &st) == 0 && S_ISREG(st.st_mode);
}

static bool is_optional(const char *path)
{
	FILE *f = is_file(path) ? fopen(path, "re") : NULL;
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
	if (fnmatch(ORDER_NAME_PATTERN, f.name, 0) == 0 && is_optional(f.path))
		(void)unlink(f.path);
	return E_OK;
}

void order_optional_drop(const char *path)
{
	if (path == NULL)
		(void)!fs_list(".", drop_one, NULL, NULL);
	else if (is_optional(path))
		(void)unlink(path);
}

/* E_EXISTS for a request that is needed, and can still be submitted. */
static enum code check_not_waiting(void *s, struct fs_entry f, struct err *e)
{
	struct order_file file = {0};
	uint64_t index;
	bool waits = fnmatch(ORDER_NAME_PATTERN, f.name, 0) == 0 &&
		     is_file(f.path) && !is_optional(f.path) &&
		     order_file_read(&file, f.path, NULL) == E_OK &&
		     order_file_check_time(&file, NULL) == E_OK &&
		     find_envelope(s, &file.parts[0].env, &index, NULL) != E_OK;

	order_file_free(&file);
	return waits ? err_set(e, E_EXISTS, "%s waits", f.name) : E_OK;
}

void order_optional_write(struct session *s)
{
	struct order_blocks b = {
	    .preface = span_str(MARK), .order = buf_span(&s->optional)};
	char name[ORDER_NAME_MAX];

	if (s->ordered || s->optional.len == 0 || s->optional.failed)
		return;
	/* A script that submits every file could void the one that waits. */
	if (s->copy_to == NULL &&
	    fs_list(".", check_not_waiting, s, NULL) != E_OK)
		return;
	if (order_write(s, b, name, NULL) != E_OK)
		return;
	(void)fputs("You can ignore ", s->err);
	output_text(s->err, s->copy_to != NULL ? s->copy_to : name);
	(void)fputs(
	    ", which is for scripts that always sign and submit.\n", s->err);
}
