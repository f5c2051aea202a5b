/* fuzz_file_copy.c -- Any bytes are read as a copy of a node's files, and as
 * the output of a recovery pod.  What is accepted can be copied again. */
#include <limits.h>

#include "cli/recovery/disk.h"
#include "datadir/datadir.h"
#include "datadir/recovery/file_copy.h"
#include "../fuzz.h"

static void read_copy(FILE *in, enum file_copy_set set)
{
	char dir[PATH_MAX];
	FILE *again = NULL;
	enum code rc;

	MUST(disk_scratch_dir(dir, &err));
	HOLDS(fseeko(in, 0, SEEK_SET) == 0);
	rc = file_copy_read(in, dir, set, &err);
	HOLDS(rc == E_OK || rc == E_CORRUPT || rc == E_IO);
	if (rc == E_OK) {
		MUST(disk_scratch(&again, &err));
		MUST(file_copy_write(again, dir, set, &err));
		datadir_remove(dir);
		HOLDS(fseeko(again, 0, SEEK_SET) == 0);
		MUST(file_copy_read(again, dir, set, &err));
		(void)fclose(again);
	}
	datadir_remove(dir);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	json_t *reply = NULL;
	FILE *in = NULL;
	bool whole;
	enum code rc;

	MUST(disk_scratch(&in, &err));
	HOLDS(size == 0 || fwrite(data, 1, size, in) == size);
	read_copy(in, FILE_COPY_LOG);
	read_copy(in, FILE_COPY_OFFLINE);
	rc = disk_reply(in, &reply, &whole, &err);
	HOLDS((rc == E_OK) == json_is_object(reply) && (whole || rc != E_OK));
	json_decref(reply);
	(void)fclose(in);
	return 0;
}
