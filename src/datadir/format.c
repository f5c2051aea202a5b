/* format.c -- Recognises a data directory of a release before 1.0.  Format 1
 * has its keys in keys/, and format 3 names its number first in Genesis. */
#include "datadir/internal.h"

static const struct {
	unsigned format;
	const char *file, *begins;
} old_formats[] = {
    {1, "keys/signer.sealed", "QSIGNER1"},
    {3, DATADIR_GENESIS, "\x08\x03"},
};

static bool file_begins(const char *dir, const char *file, const char *with)
{
	struct buf bytes = {0};
	bool does = datadir_get(dir, file, &bytes, NULL) == E_OK;
	struct span rest = buf_span(&bytes);

	does = does && span_skip(&rest, with);
	buf_free(&bytes);
	return does;
}

enum code datadir_check_format(const char *dir, struct err *e)
{
	for (size_t i = 0; i < sizeof(old_formats) / sizeof(*old_formats); i++)
		if (file_begins(
			dir, old_formats[i].file, old_formats[i].begins))
			return err_set(e, E_UNSUPPORTED,
			    "%s is a data directory of format %u, from quorate "
			    "0.x; nothing was changed. Convert it with "
			    "quorate-convert, which keeps its root, blocks and "
			    "certificates (docs/how-to/upgrade.md)",
			    dir, old_formats[i].format);
	return E_OK;
}
