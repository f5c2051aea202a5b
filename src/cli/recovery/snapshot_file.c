#include "cli/recovery/snapshot_file.h"

#include <errno.h>
#include <string.h>

#include "client/client.h"
#include "json/json.h"

enum code snapshot_file_find(
    struct snapshot_file *s, const char *path, struct err *e)
{
	s->path = path;
	s->f = fopen(path, "rb");
	return s->f != NULL ? E_OK
			    : err_set(e, errno == ENOENT ? E_NOTFOUND : E_IO,
				  "%s: %s", path, strerror(errno));
}

enum code snapshot_file_open(
    struct snapshot_file *s, const char *path, struct err *e)
{
	enum code rc = snapshot_file_find(s, path, e);

	return rc == E_OK ? snapshot_file_begin(s, s->f, path, e) : rc;
}

enum code snapshot_file_begin(
    struct snapshot_file *s, FILE *f, const char *path, struct err *e)
{
	char magic[sizeof(SNAPSHOT_MAGIC) - 1];

	*s = (struct snapshot_file){.path = path, .f = f};
	return fread(magic, 1, sizeof(magic), s->f) == sizeof(magic) &&
		       memcmp(magic, SNAPSHOT_MAGIC, sizeof(magic)) == 0
		   ? E_OK
		   : err_set(e, E_INVAL,
			 "%s is not a snapshot (quorate snapshot save creates "
			 "one)",
			 path);
}

void snapshot_file_close(struct snapshot_file *s)
{
	if (s->f != NULL)
		fclose(s->f);
	s->f = NULL;
}

static enum code cut_short(const struct snapshot_file *s, struct err *e)
{
	return err_set(e, E_CORRUPT, "%s: %s", s->path,
	    ferror(s->f) ? strerror(errno)
			 : "the file is truncated, or is not a snapshot");
}

enum code snapshot_file_part(
    struct snapshot_file *s, uint64_t *number, struct buf *part, struct err *e)
{
	uint8_t frame[SNAPSHOT_FRAME_LEN];
	uint32_t len;

	buf_clear(part);
	if (fread(frame, 1, sizeof(frame), s->f) != sizeof(frame))
		return cut_short(s, e);
	*number = get_u64be(frame);
	len = get_u32be(frame + 8);
	if (len > CLIENT_BODY_MAX || !buf_reserve(part, len))
		return cut_short(s, e);
	part->len = fread(part->p, 1, len, s->f);
	return part->len == len ? E_OK : cut_short(s, e);
}

enum code snapshot_file_head(const struct snapshot_file *s,
    const struct buf *part, struct ca_signed_head *out, struct err *e)
{
	json_auto_t *o = json_loadb((const char *)part->p, part->len, 0, NULL);
	enum code rc = json_signed_head_take(o, out, e);

	return rc == E_OK ? rc : err_wrap(e, rc, "%s", s->path);
}
