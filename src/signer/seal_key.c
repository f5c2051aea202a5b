#include "signer/seal_key.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <sodium.h>

#include "base/clock.h"
#include "base/fs.h"

#define BLANKS " \t\r\n"
#define BYTE_ORDER_MARK "\xef\xbb\xbf"
#define GUIDE "docs/how-to/seal-key.md"

/* ---- The forms of an external key ---- */

/* 32 random bytes are all ASCII text once in 10^13 times. */
static bool is_text(struct span s)
{
	for (size_t i = 0; i < s.len; i++)
		if (s.p[i] > '~' || (s.p[i] < ' ' && !strchr(BLANKS, s.p[i])))
			return false;
	return true;
}

static bool from_text(uint8_t key[SIGNER_SEAL_LEN], struct span s)
{
	static const int variants[] = {
	    sodium_base64_VARIANT_ORIGINAL_NO_PADDING,
	    sodium_base64_VARIANT_URLSAFE_NO_PADDING};
	const char *text = (const char *)s.p;
	size_t len = 0;

	if (sodium_hex2bin(
		key, SIGNER_SEAL_LEN, text, s.len, BLANKS, &len, NULL) == 0)
		return len == SIGNER_SEAL_LEN;
	for (size_t i = 0; i < sizeof(variants) / sizeof(*variants); i++)
		if (sodium_base642bin(key, SIGNER_SEAL_LEN, text, s.len,
			BLANKS "=", &len, NULL, variants[i]) == 0)
			return len == SIGNER_SEAL_LEN;
	return false;
}

static bool decode(uint8_t key[SIGNER_SEAL_LEN], struct span s)
{
	struct span text = s, rest;

	if (s.len < SIGNER_SEAL_LEN || s.len > SIGNER_SEAL_FILE_MAX)
		return false;
	if (memcmp(s.p, BYTE_ORDER_MARK, 3) == 0)
		text = span_of(s.p + 3, s.len - 3);
	if (is_text(text))
		return from_text(key, text);
	memcpy(key, s.p, SIGNER_SEAL_LEN);
	rest = span_of(s.p + SIGNER_SEAL_LEN, s.len - SIGNER_SEAL_LEN);
	return rest.len == 0 || span_eq_str(rest, "\n") ||
	       span_eq_str(rest, "\r\n");
}

enum code seal_key_parse(
    uint8_t key[SIGNER_SEAL_LEN], struct span file, struct err *e)
{
	/* One repeated byte is a placeholder. */
	if (decode(key, file) &&
	    sodium_memcmp(key, key + 1, SIGNER_SEAL_LEN - 1) != 0)
		return E_OK;
	return err_set(e, E_CORRUPT,
	    "expected 32 random bytes, raw or as ASCII hex or base64; "
	    "`openssl rand -hex 32` makes a new key");
}

/* ---- Reading a key ---- */

/* others: the mode bits that the file must not have. */
static enum code read_open(uint8_t key[SIGNER_SEAL_LEN], int fd,
    const char *path, mode_t others, bool encoded, struct err *e)
{
	uint8_t file[SIGNER_SEAL_FILE_MAX + 1];
	enum code rc = E_OK;
	struct stat st;
	ssize_t n;

	if (fstat(fd, &st) != 0 || !S_ISREG(st.st_mode))
		return err_set(e, E_IO, "%s is not a regular file", path);
	if ((st.st_mode & others) != 0)
		return err_set(e, E_DENIED,
		    "%s is accessible to other users (mode %03o): chmod 600 "
		    "it, and replace the node if it may have been read",
		    path, (unsigned)st.st_mode & 0777);
	if (!encoded && st.st_size != SIGNER_SEAL_LEN)
		return err_set(e, E_CORRUPT, "%s has %lld bytes, expected %d",
		    path, (long long)st.st_size, SIGNER_SEAL_LEN);
	n = read(fd, file, sizeof(file));
	if (n < 0 || (!encoded && n != SIGNER_SEAL_LEN))
		rc = err_set(e, E_IO, "cannot read %s", path);
	else if (!encoded)
		memcpy(key, file, SIGNER_SEAL_LEN);
	else if (seal_key_parse(key, span_of(file, (size_t)n), e) != E_OK)
		rc = err_wrap(e, E_CORRUPT, "%s has %lld bytes", path,
		    (long long)st.st_size);
	sodium_memzero(file, sizeof(file));
	return rc;
}

/* No copy is left behind on the heap. */
static enum code read_file(uint8_t key[SIGNER_SEAL_LEN], const char *path,
    mode_t others, bool encoded, struct err *e)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	enum code rc;

	if (fd < 0) {
		rc = errno == EACCES ? E_DENIED : E_IO;
		return err_set(e, errno == ENOENT ? E_NOTFOUND : rc,
		    "cannot open %s: %s", path, strerror(errno));
	}
	rc = read_open(key, fd, path, others, encoded, e);
	(void)close(fd);
	return rc;
}

/* A pod has no other users, and a CSI driver that ignores fsGroup can only give
 * it a file that all may read. */
static enum code read_external(
    uint8_t key[SIGNER_SEAL_LEN], const char *path, struct err *e)
{
	mode_t others = getenv("KUBERNETES_SERVICE_HOST") != NULL ? 0 : 07;
	enum code rc = read_file(key, path, others, true, e);

	if (rc == E_NOTFOUND)
		return err_set(e, rc,
		    "the seal key %s is missing: provide that file, or the "
		    "Secret that the chart's sealKey names; see " GUIDE,
		    path);
	return rc == E_OK ? E_OK : err_wrap(e, rc, "the seal key");
}

/* The key of a node that has no seal_key.file. */
static enum code read_default(
    uint8_t key[SIGNER_SEAL_LEN], const char *dir, struct err *e)
{
	char path[PATH_MAX];
	enum code rc = fs_join(path, sizeof(path), dir, SIGNER_SEAL_KEY, e);
	/* An access list for our user shows as the group's bits. */
	mode_t others =
	    !seal_key_is_on_volume(dir) && signer_seal_given(path) ? 07 : 077;

	return rc == E_OK ? read_file(key, path, others, false, e) : rc;
}

/* ---- Where it is ---- */

static bool has_file(char path[PATH_MAX], const char *dir, const char *name)
{
	return fs_join(path, PATH_MAX, dir, name, NULL) == E_OK &&
	       !fs_is_absent(path);
}

bool signer_seal_given(char path[PATH_MAX])
{
	const char *dir = getenv("CREDENTIALS_DIRECTORY");
	char at[PATH_MAX];

	if (dir == NULL || !has_file(at, dir, "quorate.seal"))
		return false;
	memcpy(path, at, sizeof(at));
	return true;
}

bool seal_key_is_on_volume(const char *dir)
{
	char path[PATH_MAX];

	return has_file(path, dir, SIGNER_SEAL_KEY);
}

enum code seal_key_get_path(const char *dir, char path[PATH_MAX], struct err *e)
{
	char at[PATH_MAX];
	struct buf text = {0};
	enum code rc = has_file(at, dir, SIGNER_SEAL_PATH)
			   ? fs_read(at, PATH_MAX - 1, &text, e)
			   : E_NOTFOUND;

	if (rc == E_OK && !span_copy(path, PATH_MAX, buf_span(&text)))
		rc = err_set(e, E_CORRUPT,
		    "%s is damaged: set seal_key.file, which rewrites it", at);
	buf_free(&text);
	return rc;
}

static enum code put(
    const char *dir, const char *name, struct span data, struct err *e)
{
	char path[PATH_MAX];
	enum code rc = fs_join(path, sizeof(path), dir, name, e);

	return rc == E_OK ? fs_write(path, data, 0600, e) : rc;
}

enum code seal_key_set_path(const char *dir, const char *file, struct err *e)
{
	char had[PATH_MAX];
	enum code rc;

	if (seal_key_get_path(dir, had, NULL) == E_OK && strcmp(had, file) == 0)
		return E_OK;
	rc = fs_mkdirs(dir, 0700, e);
	return rc == E_OK ? put(dir, SIGNER_SEAL_PATH, span_str(file), e) : rc;
}

enum code seal_key_read(
    uint8_t key[SIGNER_SEAL_LEN], const char *dir, struct err *e)
{
	char path[PATH_MAX];
	enum code rc = seal_key_is_on_volume(dir)
			   ? E_NOTFOUND
			   : seal_key_get_path(dir, path, e);

	if (rc == E_NOTFOUND)
		return read_default(key, dir, e);
	return rc == E_OK ? read_external(key, path, e) : rc;
}

enum code seal_key_first(
    uint8_t key[SIGNER_SEAL_LEN], const char *dir, struct err *e)
{
	char path[PATH_MAX];
	enum code rc;

	if (has_file(path, dir, SIGNER_SEAL_PATH))
		return seal_key_read(key, dir, e);
	if ((rc = fs_join(path, sizeof(path), dir, SIGNER_SEAL_KEY, e)) != E_OK)
		return rc;
	random_bytes(key, SIGNER_SEAL_LEN);
	return fs_create(path, span_of(key, SIGNER_SEAL_LEN), 0600, e);
}

/* ---- Changing it ---- */

struct change {
	const char *dir, *file, *previous;
	uint8_t from[SIGNER_SEAL_LEN], to[SIGNER_SEAL_LEN];
	bool changed;
};

/* An interrupted change may have renamed keys.sealed and not synced it.  That
 * must be durable before the former key goes, here or in a secret store. */
static enum code finish(struct change *c, const char *obsolete, struct err *e)
{
	char path[PATH_MAX];
	enum code rc = fs_join(path, sizeof(path), c->dir, obsolete, e);

	if (rc != E_OK || (rc = fs_sync_parent(path, e)) != E_OK ||
	    fs_is_absent(path))
		return rc;
	if (unlink(path) != 0)
		return err_set(
		    e, E_IO, "cannot remove %s: %s", path, strerror(errno));
	c->changed = true;
	return fs_sync_parent(path, e);
}

static enum code try_default(struct change *c, struct err *e)
{
	enum code rc = read_default(c->from, c->dir, e);

	return rc == E_OK ? keys_reseal(c->dir, c->from, NULL, e) : rc;
}

static enum code try_external(struct change *c, const char *path, struct err *e)
{
	enum code rc = read_external(c->from, path, e);

	if (rc != E_OK ||
	    (rc = keys_reseal(c->dir, c->from, NULL, e)) != E_CORRUPT)
		return rc;
	return err_set(e, rc,
	    "the seal key %s is not this node's, or " SIGNER_KEYS
	    " is damaged; nothing was changed: put the former key back, or "
	    "give it as seal_key.previous_file (in the chart, "
	    "sealKey.previousKey)",
	    path);
}

/* Sets c->from.  The error is that of the key that was most likely meant. */
static enum code find_former(struct change *c, struct err *e)
{
	enum code rc;

	if (try_default(c, NULL) == E_OK)
		return E_OK;
	if (c->previous[0] == '\0')
		return seal_key_is_on_volume(c->dir)
			   ? try_default(c, e)
			   : try_external(c, c->file, e);
	/* After a rotation the former key is deleted, but still named. */
	rc = try_external(c, c->previous, e);
	return rc == E_OK ? rc
			  : err_wrap(e, rc,
				"%s does not open this node's keys, nor "
				"does the former key",
				c->file);
}

static enum code change_to_external(struct change *c, struct err *e)
{
	enum code rc = read_external(c->to, c->file, e);

	if (rc != E_OK)
		return rc;
	c->changed = keys_reseal(c->dir, c->to, NULL, NULL) != E_OK;
	if (c->changed)
		rc = find_former(c, e);
	if (rc == E_OK)
		rc = seal_key_set_path(c->dir, c->file, e);
	if (rc == E_OK && c->changed)
		rc = keys_reseal(c->dir, c->from, c->to, e);
	return rc == E_OK ? finish(c, SIGNER_SEAL_KEY, e) : rc;
}

/* The key is a new one, because the external one may protect other volumes. */
static enum code change_to_volume(struct change *c, struct err *e)
{
	enum code rc = try_external(c, c->previous, e);

	random_bytes(c->to, sizeof(c->to));
	if (rc == E_OK)
		rc = put(
		    c->dir, SIGNER_SEAL_KEY, span_of(c->to, sizeof(c->to)), e);
	if (rc == E_OK)
		rc = keys_reseal(c->dir, c->from, c->to, e);
	return rc == E_OK ? finish(c, SIGNER_SEAL_PATH, e) : rc;
}

static enum code change(struct change *c, struct err *e)
{
	char was[PATH_MAX];
	enum code rc;

	if (c->file[0] != '\0')
		return change_to_external(c, e);
	if ((rc = seal_key_get_path(c->dir, was, e)) != E_OK)
		return rc == E_NOTFOUND ? E_OK : rc;
	if (try_default(c, NULL) == E_OK)
		return finish(c, SIGNER_SEAL_PATH, e);
	if (c->previous[0] != '\0')
		return change_to_volume(c, e);
	return err_set(e, E_INVAL,
	    "this node's keys are encrypted with the seal key %s; nothing "
	    "was changed: set seal_key.file (in the chart, sealKey) again; "
	    "see " GUIDE,
	    was);
}

enum code seal_key_change(const char *dir, const char *file,
    const char *previous, bool *changed, struct err *e)
{
	struct change c = {.dir = dir, .file = file, .previous = previous};
	enum code rc = change(&c, e);

	*changed = rc == E_OK && c.changed;
	sodium_memzero(&c, sizeof(c));
	return rc;
}
