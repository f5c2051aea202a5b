#include "cli/change/order.h"

#include <string.h>
#include <sys/stat.h>

#include "base/clock.h"
#include "base/fs.h"
#include "base/text.h"
#include "ca/model/heirs.h"
#include "cli/change/change.h"
#include "cli/keys/pkcs11_uri.h"
#include "cli/change/order_optional.h"
#include "cli/change/signers.h"
#include "cli/cleanup.h"
#include "cli/term/shell_word.h"
#include "datadir/datadir.h"
#include "wire/wire.h"

#define NOTES "requests" /* in the operator directory */
#define NOTE_NAME_SIZE (sizeof(NOTES "/") + 2 * CA_NONCE_LEN)
#define OPERAND_MAX 55 /* an error has room for three of that length */
#define NAMES_MAX 40   /* and for a list of signers of that length */
#define NOTE_LIFE_S (30 * 86400ULL) /* an expired request may be made again */

enum code order_expiry(struct session *s, const struct ca_admin *commands,
    size_t n, uint64_t *out_ms, struct err *e)
{
	uint64_t now_ms = clock_unix_ms();
	bool admits = false;
	json_t *head;
	enum code rc = E_OK;

	for (size_t i = 0; i < n; i++)
		admits |= ca_key_cluster_of(&commands[i]).len > 0;
	if (admits && s->local == NULL) {
		if (s->confirmed_ms == 0)
			rc = session_confirm(s, &head, e);
		now_ms = s->confirmed_ms;
	} else if (admits && s->local->clock_ms != 0 &&
		   s->local->clock_ms < now_ms) {
		now_ms = s->local->clock_ms;
	}
	*out_ms = now_ms + ORDER_LIFE_MS;
	return rc;
}

static enum code save(
    const char *path, const struct order_blocks *b, struct err *e)
{
	CLEANUP(buf_free) struct buf pem = {0};
	enum code rc = order_file_text(&pem, b, e);

	return rc == E_OK ? fs_create(path, buf_span(&pem), 0644, e) : rc;
}

enum code order_save(const char *path, struct span signed_msg, struct err *e)
{
	return save(path, &(struct order_blocks){.order = signed_msg}, e);
}

/* ---- Notes ---- */

static void note_name(char out[NOTE_NAME_SIZE], const uint8_t id[CA_NONCE_LEN])
{
	char hex[2 * CA_NONCE_LEN + 1];

	hex_encode(hex, id, CA_NONCE_LEN);
	(void)snprintf(out, NOTE_NAME_SIZE, NOTES "/%s", hex);
}

static enum code prune_note(void *dir, struct fs_entry f, struct err *e)
{
	struct stat st;

	if (stat(f.path, &st) == 0 && S_ISREG(st.st_mode) &&
	    (uint64_t)st.st_mtime + NOTE_LIFE_S < clock_unix_ms() / 1000)
		(void)!datadir_drop(dir, f.name, e);
	return E_OK;
}

void order_note_put(
    const struct session *s, const uint8_t id[CA_NONCE_LEN], struct span note)
{
	char name[NOTE_NAME_SIZE], dir[PATH_MAX];

	if (!s->unkept &&
	    fs_join(dir, sizeof(dir), s->dir, NOTES, NULL) == E_OK &&
	    fs_mkdirs(dir, 0700, NULL) == E_OK) {
		(void)!fs_list(dir, prune_note, dir, NULL);
		note_name(name, id);
		(void)!datadir_put(s->dir, name, note, 0600, NULL);
	}
}

bool order_note_get(
    const struct session *s, const uint8_t id[CA_NONCE_LEN], struct buf *out)
{
	char name[NOTE_NAME_SIZE];

	note_name(name, id);
	return datadir_get(s->dir, name, out, NULL) == E_OK;
}

static bool has_pin(const struct cli_args *a)
{
	struct pkcs11_uri uri;
	bool found = false;

	for (size_t i = 0; !found && i < a->options_n; i++) {
		const char *value = a->options[i].value;

		if (value == NULL)
			continue;
		found = pkcs11_uri_read(value, &uri, NULL) == E_OK
			    ? uri.pin_value.p != NULL
			    : strstr(value, "pin-value") != NULL;
	}
	OPENSSL_cleanse(&uri, sizeof(uri));
	return found;
}

bool order_command(struct buf *line, const struct session *s)
{
	shell_command(line, s->args);
	return !line->failed && !has_pin(s->args);
}

void order_keep_command(const struct session *s, struct span signed_msg)
{
	CLEANUP(wire_freep) struct wire_memory *mem = NULL;
	CLEANUP(buf_free) struct buf line = {0};
	struct ca_envelope env;

	if (order_command(&line, s) &&
	    wire_envelope_decode(signed_msg, &env, &mem, NULL) == E_OK)
		order_note_put(s, env.nonce, buf_span(&line));
}

/* ---- The request ---- */

static void add_afterwards(struct buf *out, const struct session *s)
{
	const struct cli_command *c = s->args->command;

	if (cli_value(s->args, "--wait") != NULL)
		buf_add_str(out, ORDER_WAITS);
	else if (s->change->repeats)
		buf_printf(out, ORDER_REPEATS "%s%s%s", c->family,
		    c->verb != NULL ? " " : "", c->verb != NULL ? c->verb : "");
}

enum code order_write(const struct session *s, struct order_blocks b,
    char name[ORDER_NAME_MAX], struct err *e)
{
	CLEANUP(buf_free) struct buf afterwards = {0};
	enum code rc;

	order_optional_drop(s->change->copy_to);
	add_afterwards(&afterwards, s);
	b.afterwards = buf_span(&afterwards);
	if ((rc = buf_check(&afterwards, e)) == E_OK)
		rc = s->change->copy_to != NULL
			 ? save(s->change->copy_to, &b, e)
			 : order_file_create(&b, name, e);
	return rc;
}

static enum code ask_approval(const struct ca_view *v,
    const struct ca_envelope *env, uint32_t wanted, struct span file,
    struct err *e)
{
	struct span operand = file.len <= OPERAND_MAX ? file : span_str("FILE");
	size_t has = signers_count(v, env);
	CLEANUP(buf_free) struct buf names = {0};

	buf_add_str(&names, " (");
	if (signers_names(&names, v, env, false) == 0 ||
	    names.len > NAMES_MAX || !buf_add_u8(&names, ')'))
		buf_clear(&names);
	(void)err_set(e, E_DENIED,
	    "approval required: the approval request %.*s has %zu of %u "
	    "signatures%s. Next, within 23h, %zu of the other %s%.*s must "
	    "review and sign it, starting with: quorate sign %.*s; then: "
	    "quorate submit %.*s",
	    SPAN_ARG(file), has, wanted,
	    has == 0 ? ", because your role may not sign it" : "", wanted - has,
	    signers_role(env), SPAN_ARG(names), SPAN_ARG(operand),
	    SPAN_ARG(operand));
	return E_DENIED;
}

enum code order_put(struct session *s, struct span signed_msg, struct span next,
    uint32_t wanted, struct err *e)
{
	struct order_blocks b = {.order = signed_msg, .next = next};
	char name[ORDER_NAME_MAX];
	CLEANUP(buf_free) struct buf word = {0};
	CLEANUP(wire_freep) struct wire_memory *mem = NULL;
	const struct ca_view *v;
	struct ca_envelope env;
	enum code rc = order_write(s, b, name, e);

	if (rc != E_OK)
		return rc;
	s->change->ordered = true;
	if (s->change->repeats)
		order_keep_command(s, signed_msg);
	shell_word(
	    &word, s->change->copy_to != NULL ? s->change->copy_to : name);
	if ((rc = ca_replay_view(s->trust, &v, e)) == E_OK &&
	    (rc = wire_envelope_decode(signed_msg, &env, &mem, e)) == E_OK)
		rc = ask_approval(v, &env, wanted, buf_span(&word), e);
	return rc;
}
