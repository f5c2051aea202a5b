/* confine.c -- the node process out of reach of the signer's keys.  glibc wraps
 * none of Landlock's system calls. */
#include "node/confine.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/landlock.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <seccomp.h>

#include "base/fs.h"
#include "base/log_event.h"
#include "datadir/datadir.h"
#include "signer/seal_key.h"

/* All of the first version is forbidden where no rule allows it.  What later
 * ones add is about devices, which nobody can open, files that move to another
 * folder, which is forbidden anyway, and what the filter forbids. */
#define HANDLED ((LANDLOCK_ACCESS_FS_MAKE_SYM << 1) - 1)
#define READ (LANDLOCK_ACCESS_FS_READ_FILE | LANDLOCK_ACCESS_FS_READ_DIR)
#define WRITE                                                                  \
	(READ | LANDLOCK_ACCESS_FS_WRITE_FILE | LANDLOCK_ACCESS_FS_MAKE_REG |  \
	    LANDLOCK_ACCESS_FS_REMOVE_FILE | LANDLOCK_ACCESS_FS_MAKE_DIR |     \
	    LANDLOCK_ACCESS_FS_REMOVE_DIR)

struct place {
	const char *path; /* a folder; "", or not there: none */
	uint64_t access;
};

/* ---- Are the places apart from the signer's folder? ---- */

/* Both as realpath gives them. */
static bool lies_in(const char *path, const char *folder)
{
	size_t n = strcmp(folder, "/") == 0 ? 0 : strlen(folder);

	return strncmp(path, folder, n) == 0 &&
	       (path[n] == '/' || path[n] == '\0');
}

/* By errno.  Such a place needs no permission, and exposes nothing. */
static bool is_out_of_reach(void)
{
	return errno == ENOENT || errno == ENOTDIR || errno == EACCES ||
	       errno == EPERM;
}

static enum code check_apart(
    const struct place *p, const char *signer, struct err *e)
{
	char real[PATH_MAX];

	if (realpath(p->path, real) == NULL)
		return is_out_of_reach()
			   ? E_OK
			   : fs_error(e, "cannot resolve", p->path);
	if (!lies_in(signer, real) &&
	    ((p->access & ~READ) == 0 || !lies_in(real, signer)))
		return E_OK;
	return err_set(e, E_INVAL,
	    "%s is accessible to the node process and overlaps %s, which "
	    "holds keys that the node process must not read: choose another "
	    "%s",
	    p->path, signer,
	    (p->access & ~READ) == 0 ? "location for one of them"
				     : "publish.dir or audit.file");
}

/* The signer's folder, and the seal key if that is elsewhere. */
static enum code check_all_apart(
    const struct place *places, size_t n, const char *signer, struct err *e)
{
	char real[PATH_MAX], seal[PATH_MAX], seal_real[PATH_MAX];
	enum code rc = seal_key_get_path(signer, seal, e);
	bool given = rc == E_OK || signer_seal_given(seal);

	if (rc != E_OK && rc != E_NOTFOUND)
		return rc;
	rc = E_OK;

	if (realpath(signer, real) == NULL)
		return err_set(e, E_IO, "%s: %s", signer, strerror(errno));
	if (given && realpath(seal, seal_real) == NULL)
		return err_set(e, E_IO, "%s: %s", seal, strerror(errno));
	for (size_t i = 0; i < n && rc == E_OK; i++) {
		rc = check_apart(&places[i], real, e);
		if (rc == E_OK && given)
			rc = check_apart(&places[i], seal_real, e);
	}
	return rc;
}

/* ---- Landlock ---- */

static enum code failed(const char *what, const char *on, struct err *e)
{
	return err_set(
	    e, E_IO, "Landlock: cannot %s%s: %s", what, on, strerror(errno));
}

static enum code allow(int rules, const struct place *p, struct err *e)
{
	struct landlock_path_beneath_attr rule = {.allowed_access = p->access,
	    .parent_fd = open(p->path, O_PATH | O_DIRECTORY | O_CLOEXEC)};
	long rc;

	if (rule.parent_fd < 0)
		return is_out_of_reach() ? E_OK : failed("open ", p->path, e);
	rc = syscall(
	    SYS_landlock_add_rule, rules, LANDLOCK_RULE_PATH_BENEATH, &rule, 0);
	close(rule.parent_fd);
	return rc == 0 ? E_OK : failed("allow ", p->path, e);
}

static enum code restrict_to(
    const struct place *places, size_t n, struct err *e)
{
	const struct landlock_ruleset_attr attr = {
	    .handled_access_fs = HANDLED};
	int rules =
	    (int)syscall(SYS_landlock_create_ruleset, &attr, sizeof(attr), 0);
	enum code rc = E_OK;

	if (rules < 0)
		return failed("begin", "", e);
	for (size_t i = 0; i < n && rc == E_OK; i++)
		rc = allow(rules, &places[i], e);
	if (rc == E_OK && (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0 ||
			      syscall(SYS_landlock_restrict_self, rules, 0)))
		rc = failed("confine this process", "", e);
	close(rules);
	return rc;
}

/* ---- What Landlock leaves open ---- */

/* A file's owner may change it by its name without opening it: hand the keys
 * to another user, or cut them short; io_uring does so past a filter.  And a
 * program that lies in memory only can be run. */

#define FCHMODAT2 452 /* newer than this libseccomp; the same everywhere */
#define SETXATTRAT 463

static const int forbidden[] = {SCMP_SYS(chmod), SCMP_SYS(fchmodat), FCHMODAT2,
    SCMP_SYS(chown), SCMP_SYS(lchown), SCMP_SYS(fchownat), SCMP_SYS(setxattr),
    SCMP_SYS(lsetxattr), SETXATTRAT, SCMP_SYS(truncate), SCMP_SYS(execve),
    SCMP_SYS(execveat), SCMP_SYS(io_uring_setup)};

static enum code forbid(struct err *e)
{
	scmp_filter_ctx f = seccomp_init(SCMP_ACT_ALLOW);
	int rc = f == NULL ? -ENOMEM : 0;

	/* Before Linux 5.16 a filter slows all of the process down, unless: */
	if (rc == 0)
		(void)seccomp_attr_set(f, SCMP_FLTATR_CTL_SSB, 1);
	for (size_t i = 0;
	     i < sizeof(forbidden) / sizeof(*forbidden) && rc == 0; i++)
		rc =
		    seccomp_rule_add(f, SCMP_ACT_ERRNO(EPERM), forbidden[i], 0);
	if (rc == 0)
		rc = seccomp_load(f);
	seccomp_release(f);
	return rc == 0 ? E_OK
		       : err_set(e, E_INTERNAL, "the node's seccomp filter: %s",
			     strerror(-rc));
}

/* ---- Both ---- */

/* resolv.conf is often a link to a folder where it is replaced. */
static void names_folder(char out[PATH_MAX])
{
	if (realpath("/etc/resolv.conf", out) == NULL)
		out[0] = '\0';
	else
		*strrchr(out, '/') = '\0';
}

enum code confine(const char *dir, const char *publish_dir,
    const char *audit_dir, const char *credentials, const char *kubeconfigs,
    const char *web_dir, bool *confined, struct err *e)
{
	char node[PATH_MAX], signer[PATH_MAX], names[PATH_MAX];
	const struct place places[] = {{node, WRITE}, {publish_dir, WRITE},
	    {audit_dir, WRITE}, {credentials, READ}, {kubeconfigs, READ},
	    {web_dir, READ},
	    /* what glibc and OpenSSL look up while they run */
	    {"/etc", READ}, {names, READ}, {"/lib", READ}, {"/lib64", READ},
	    {"/usr/lib", READ}, {"/usr/lib64", READ}, {"/usr/share", READ},
	    {"/sys/devices/system/cpu", READ}};
	const size_t n = sizeof(places) / sizeof(places[0]);
	enum code rc = fs_join(node, sizeof(node), dir, DATADIR_NODE, e);

	*confined = false;
	names_folder(names);
	if (rc == E_OK)
		rc = fs_join(signer, sizeof(signer), dir, DATADIR_SIGNER, e);
	if (rc == E_OK && publish_dir[0] != '\0' &&
	    (rc = fs_mkdirs(publish_dir, 0755, e)) != E_OK)
		return err_wrap(e, rc, "publish.dir");
	if (rc == E_OK && audit_dir[0] != '\0' &&
	    (rc = fs_mkdirs(audit_dir, 0750, e)) != E_OK)
		return err_wrap(e, rc, "audit.file");
	if (rc == E_OK)
		rc = check_all_apart(places, n, signer, e);
	if (rc != E_OK)
		return rc;
	if (syscall(SYS_landlock_create_ruleset, NULL, 0,
		LANDLOCK_CREATE_RULESET_VERSION) < 0) {
		log_event(EV_unconfined, "why=\"%s\"", strerror(errno));
		return E_OK;
	}
	rc = restrict_to(places, n, e);
	if (rc == E_OK)
		rc = forbid(e);
	*confined = rc == E_OK;
	return rc;
}
