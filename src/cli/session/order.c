#include "cli/session/order.h"

#include <dirent.h>
#include <sys/stat.h>

#include "base/clock.h"
#include "base/fs.h"
#include "base/text.h"
#include "cli/session/order_file.h"
#include "cli/term/shell_word.h"
#include "datadir/datadir.h"
#include "wire/wire.h"

#define NOTES "requests" /* in the operator directory */
#define NOTE_NAME_SIZE (sizeof(NOTES "/") + 2 * CA_NONCE_LEN)

enum code order_save(const char *path, struct span signed_msg, struct err *e)
{
	struct buf pem = {0};
	enum code rc = order_file_text(
	    &pem, &(struct order_blocks){.order = signed_msg}, e);

	if (rc == E_OK)
		rc = fs_create(path, buf_span(&pem), 0644, e);
	buf_free(&pem);
	return rc;
}

/* ---- The command to repeat ---- */

static void note_name(char out[NOTE_NAME_SIZE], const struct ca_envelope *env)
{
	char hex[2 * CA_NONCE_LEN + 1];

	hex_encode(hex, env->nonce, CA_NONCE_LEN);
	(void)snprintf(out, NOTE_NAME_SIZE, NOTES "/%s", hex);
}

static void prune_notes(const char *dir)
{
	uint64_t now_s = clock_unix_ms() / 1000;
	DIR *d = opendir(dir);
	const struct dirent *row;
	struct stat st;

	while (d != NULL && (row = readdir(d)) != NULL)
		if (fstatat(dirfd(d), row->d_name, &st, 0) == 0 &&
		    S_ISREG(st.st_mode) &&
		    (uint64_t)st.st_mtime + CA_ENVELOPE_LIFE_MAX_MS / 1000 <
			now_s)
			(void)!datadir_drop(dir, row->d_name, NULL);
	if (d != NULL)
		(void)closedir(d);
}

/* The command line may hold a PIN, so it stays out of the request.  Without
 * the note, submit prints only the command's name. */
static void keep_note(const struct session *s, struct span signed_msg)
{
	char name[NOTE_NAME_SIZE], dir[PATH_MAX];
	struct wire_memory *mem = NULL;
	struct buf line = {0};
	struct ca_envelope env;

	shell_command(&line, s->args);
	if (!s->unkept && !line.failed &&
	    wire_envelope_decode(signed_msg, &env, &mem, NULL) == E_OK &&
	    fs_join(dir, sizeof(dir), s->dir, NOTES, NULL) == E_OK &&
	    fs_mkdirs(dir, 0700, NULL) == E_OK) {
		prune_notes(dir);
		note_name(name, &env);
		(void)!datadir_put(s->dir, name, buf_span(&line), 0600, NULL);
	}
	wire_free(mem);
	pki_wipe(&line);
}

bool order_command(
    const struct session *s, const struct ca_envelope *env, struct buf *out)
{
	char name[NOTE_NAME_SIZE];

	note_name(name, env);
	return datadir_get(s->dir, name, out, NULL) == E_OK;
}

/* ---- The request ---- */

static void add_afterwards(struct buf *out, const struct session *s)
{
	const struct cli_command *c = s->args->command;

	if (cli_value(s->args, "--wait") != NULL)
		buf_add_str(out, ORDER_WAITS);
	else if (s->repeats)
		buf_printf(out, ORDER_REPEATS "%s%s%s", c->family,
		    c->verb != NULL ? " " : "", c->verb != NULL ? c->verb : "");
}

enum code order_put(struct session *s, struct span signed_msg, struct span next,
    uint32_t wanted, struct err *e)
{
	char name[ORDER_NAME_MAX];
	struct buf afterwards = {0};
	enum code rc;

	add_afterwards(&afterwards, s);
	if ((rc = buf_check(&afterwards, e)) == E_OK)
		rc = order_file_create(
		    &(struct order_blocks){.order = signed_msg,
			.next = next,
			.afterwards = buf_span(&afterwards)},
		    name, e);
	buf_free(&afterwards);
	if (rc != E_OK)
		return rc;
	s->ordered = true;
	if (s->repeats)
		keep_note(s, signed_msg);
	return err_set(e, E_DENIED,
	    "approval required: the policy needs the signatures of %u "
	    "administrators, and the approval request %s has only yours. The "
	    "others must sign it within 23h (quorate sign %s); then any "
	    "administrator can submit it (quorate submit %s)",
	    wanted, name, name, name);
}
