/* format.c -- Recognises a data directory of format 1, which has its keys in
 * keys/ and its databases at the top. */
#include "datadir/internal.h"

#define FORMAT_1_KEYS "keys/signer.sealed"
#define FORMAT_1_MAGIC "QSIGNER1"

static bool is_format_1(const char *dir)
{
	struct buf keys = {0};
	bool is = datadir_get(dir, FORMAT_1_KEYS, &keys, NULL) == E_OK;
	struct span rest = buf_span(&keys);

	is = is && span_skip(&rest, FORMAT_1_MAGIC);
	buf_free(&keys);
	return is;
}

enum code datadir_check_format(const char *dir, struct err *e)
{
	if (!is_format_1(dir))
		return E_OK;
	return err_set(e, E_UNSUPPORTED,
	    "%s is a data directory of format 1, which quorate " QUORATE_VERSION
	    " cannot open; nothing was changed. Keep running the quorated that "
	    "made it. To move its workloads to a new trust domain, see \"From "
	    "0.x\" in CHANGELOG.md",
	    dir);
}
