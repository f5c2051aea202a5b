#include "cli/keys/pin_record.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/fs.h"
#include "base/platform.h"
#include "base/text.h"
#include "cli/term/output.h"

#define FOLDER "quorate/refused-pins"

static enum code folder(char dir[PATH_MAX], struct err *e)
{
	const char *xdg = getenv("XDG_STATE_HOME"), *home = getenv("HOME");

	if (xdg != NULL && xdg[0] == '/')
		return fs_join(dir, PATH_MAX, xdg, FOLDER, e);
	if (home != NULL && home[0] == '/')
		return fs_join(dir, PATH_MAX, home, ".local/state/" FOLDER, e);
	return err_set(e, E_NOTFOUND, "neither XDG_STATE_HOME nor HOME is set");
}

static enum code make_folder(char dir[PATH_MAX], struct err *e)
{
	enum code rc = folder(dir, e);

	return rc == E_OK ? fs_mkdirs(dir, 0700, e) : rc;
}

static enum code path_of(const struct pin_route *r, const char *dir,
    char path[PATH_MAX], struct err *e)
{
	char name[sizeof(*r)];

	(void)snprintf(name, sizeof(name), "%s.%s", r->device, r->version);
	return fs_join(path, PATH_MAX, dir, name, e);
}

void pin_record_device(struct pin_route *r, struct span name)
{
	uint8_t sum[SHA256_LEN];

	sha256_of(sum, name);
	hex_encode(r->device, sum, sizeof(sum));
}

/* The number of the file system is left out, because a new mount changes it. */
void pin_record_version(struct pin_route *r, const char *file)
{
	struct stat st;

	r->version[0] = '\0';
	if (file != NULL && stat(file, &st) == 0 && S_ISREG(st.st_mode) &&
	    st.st_nlink > 0)
		(void)snprintf(r->version, sizeof(r->version), "%llu.%llu",
		    (unsigned long long)st.st_ino,
		    (unsigned long long)platform_changed_ns(&st));
}

bool pin_record_find(const struct pin_route *r, char why[PIN_WHY_MAX])
{
	char dir[PATH_MAX], path[PATH_MAX];
	CLEANUP(buf_free) struct buf text = {0};

	return r->version[0] != '\0' && folder(dir, NULL) == E_OK &&
	       path_of(r, dir, path, NULL) == E_OK &&
	       fs_read(path, PIN_WHY_MAX, &text, NULL) == E_OK &&
	       span_copy(why, PIN_WHY_MAX, buf_span(&text));
}

static enum code put(const struct pin_route *r, const char *why, struct err *e)
{
	char dir[PATH_MAX], path[PATH_MAX];
	enum code rc = make_folder(dir, e);

	if (rc == E_OK)
		rc = path_of(r, dir, path, e);
	return rc == E_OK ? fs_write(path, span_str(why), 0600, e) : rc;
}

/* The record of the device's latest login, wherever that PIN came from. */
static struct pin_route latest_of(const struct pin_route *r)
{
	struct pin_route latest = {.version = "latest"};

	memcpy(latest.device, r->device, sizeof(latest.device));
	return latest;
}

void pin_record_add(const struct pin_route *r, const char *why)
{
	struct pin_route latest = latest_of(r);
	struct err e = {0};

	if (put(&latest, why, &e) == E_OK &&
	    (r->version[0] == '\0' || put(r, why, &e) == E_OK))
		return;
	(void)err_wrap(&e, e.code,
	    "warning: check the PIN before the next run, which may use up the "
	    "device's last try; the refusal cannot be recorded");
	output_error(stderr, e.text);
}

void pin_record_accept(const struct pin_route *r)
{
	struct pin_route latest = latest_of(r);
	char dir[PATH_MAX], path[PATH_MAX];

	if (folder(dir, NULL) == E_OK &&
	    path_of(&latest, dir, path, NULL) == E_OK)
		(void)unlink(path);
}

bool pin_record_was_refused(const struct pin_route *r)
{
	struct pin_route latest = latest_of(r);
	char why[PIN_WHY_MAX];

	return pin_record_find(&latest, why);
}
