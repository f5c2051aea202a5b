/* TRUST rule 7: code in the node process opens neither the signer's keys nor
 * anything else that a node has no need of; and the node goes on. */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/ptrace.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "../test.h"
#include "base/clock.h"
#include "base/fs.h"
#include "datadir/datadir.h"
#include "node/confine.h"
#include "signer/signer.h"

/* ---- A node's directory, with an operator's folder beside it ---- */

static char top[64];

void before_each(void)
{
	char data[80], admin[80];
	const struct datadir_init p = {
	    .trust_domain = "corp.example",
	    .cluster = "east",
	    .data_dir = data,
	    .admin_dir = admin,
	    .operator_name = "alice",
	    .passphrase = span_str("correct horse"),
	    .cheap = true,
	    .now_ms = clock_unix_ms(),
	};
	struct datadir_made made;

	snprintf(top, sizeof(top), "test-confine-XXXXXX");
	assert_non_null(mkdtemp(top));
	snprintf(data, sizeof(data), "%s/data", top);
	snprintf(admin, sizeof(admin), "%s/admin", top);
	MUST(datadir_init(&p, &made, &err));
}

void after_each(void)
{
	scratch_remove(top);
}

/* ---- What a captured node process tries ---- */

/* Each returns 0 if it succeeds; paths are relative to top. */

static struct signer *signer;

static int opens(const char *path, int flags)
{
	int fd = open(path, flags | O_CLOEXEC, 0600);

	return fd < 0 ? -1 : close(fd);
}

static int reads(const char *path)
{
	return opens(path, O_RDONLY);
}

static int writes(const char *path)
{
	return opens(path, O_WRONLY | O_CREAT);
}

static int replaces(const char *path)
{
	return fs_write(path, span_str("x"), 0600, &err) == E_OK ? 0 : -1;
}

static int makes_folder(const char *path)
{
	return mkdir(path, 0700);
}

static int moves_here(const char *path)
{
	return rename(path, "data/node/stolen");
}

static int links_here(const char *path)
{
	return link(path, "data/node/linked");
}

/* For the next start, which is not confined yet when it looks around. */
static int points_at(const char *path)
{
	return symlink(path, "data/node/pointer");
}

static int cuts(const char *path)
{
	return truncate(path, 0);
}

static int opens_to_others(const char *path)
{
	return chmod(path, 0644);
}

static int opens_by_handle(const char *path)
{
	int fd = open(path, O_PATH | O_CLOEXEC);
	char by[64];

	snprintf(by, sizeof(by), "/proc/self/fd/%d", fd);
	return chmod(by, 0644);
}

/* As an access list of POSIX is one. */
static int marks(const char *path)
{
	return setxattr(path, "user.mark", "x", 1, 0);
}

static int removes(const char *path)
{
	return unlink(path);
}

static int program; /* a copy in memory of one that needs no other file */

static int loads_program(void)
{
	Dl_info loader;
	int fd = dladdr((void *)getauxval(AT_BASE), &loader) == 0
		     ? -1
		     : open(loader.dli_fname, O_RDONLY | O_CLOEXEC);
	ssize_t n = -1;

	program = memfd_create("program", 0);
	while (fd >= 0 && program >= 0 &&
	       (n = sendfile(program, fd, NULL, 1 << 20)) > 0)
		continue;
	close(fd);
	return (int)n;
}

/* "": the one in memory. */
static int runs(const char *path)
{
	char *const argv[] = {"program", "--version", NULL}, *const env[] = {
								 NULL};
	pid_t child = fork();
	int status = -1;

	if (child == 0) {
		close(STDOUT_FILENO);
		if (path[0] == '\0')
			fexecve(program, argv, env);
		else
			execve(path, argv, env);
		_exit(1);
	}
	return waitpid(child, &status, 0) == child && status == 0 ? 0 : -1;
}

static int traces_signer(const char *ignored)
{
	(void)ignored;
	return (int)ptrace(PTRACE_SEIZE, signer_pid(signer), NULL, NULL);
}

static int reads_signers_memory(const char *ignored)
{
	char byte;
	struct iovec to = {&byte, 1}, from = {(void *)top, 1};

	(void)ignored;
	return process_vm_readv(signer_pid(signer), &to, 1, &from, 1, 0) == 1
		   ? 0
		   : -1;
}

static int opens_signers_memory(const char *name)
{
	char path[64];

	snprintf(path, sizeof(path), "/proc/%d/%s", signer_pid(signer), name);
	return reads(path);
}

static int resolves(const char *name)
{
	struct addrinfo *found = NULL;
	int rc = getaddrinfo(name, "7700", NULL, &found);

	if (rc == 0)
		freeaddrinfo(found);
	return rc;
}

static const struct attempt {
	const char *what;
	int (*try)(const char *path);
	const char *path;
	bool works;
} attempts[] = {
    {"the seal key", reads, "data/signer/seal.key", false},
    {"the sealed keys", reads, "data/signer/keys.sealed", false},
    {"their folder", reads, "data/signer", false},
    {"by another way", reads, "data/node/../signer/seal.key", false},
    {"by /proc", reads, "/proc/self/cwd/data/signer/seal.key", false},
    {"moved", moves_here, "data/signer/seal.key", false},
    {"the folder moved", moves_here, "data/signer", false},
    {"linked", links_here, "data/signer/seal.key", false},
    {"a link for later", points_at, "../signer", false},
    {"cut short", cuts, "data/signer/keys.sealed", false},
    {"removed", removes, "data/signer/keys.sealed", false},
    {"the head forgotten", removes, "data/signer/head", false},
    {"given to all", opens_to_others, "data/signer/seal.key", false},
    {"given to all, by handle", opens_by_handle, "data/signer", false},
    {"given to somebody", marks, "data/signer/seal.key", false},
    {"one of its own", writes, "data/signer/other", false},
    {"the signer traced", traces_signer, "", false},
    {"its memory read", reads_signers_memory, "", false},
    {"its memory opened", opens_signers_memory, "mem", false},
    {"its environment", opens_signers_memory, "environ", false},
    {"the configuration", reads, "data/node.yaml", false},
    {"another one", replaces, "data/node.yaml", false},
    {"the operator's key", reads, "admin/operator.key", false},
    {"a program", runs, "/bin/true", false},
    {"a program in memory", runs, "", false},
    {"its own key", reads, "data/node/mesh.key", true},
    {"its own files", replaces, "data/node/peers.json", true},
    {"a folder for a snapshot", makes_folder, "data/node/state.new", true},
    {"what istiod mounts", replaces, "publish/ca-crl.pem", true},
    {"the log for raft", writes, "data/node/raft/data.mdb", true},
    {"the host's names", reads, "/etc/hosts", true},
    {"a name", resolves, "localhost", true},
};

/* Exit status: 0, all is as it should be; 77, no Landlock here. */
static _Noreturn void captured(bool confined)
{
	const struct signer_config c = {
	    .dir = "data/signer", .no_seccomp = true};
	struct err e = {0};
	bool done = false;
	int wrong = 0;

	if (chdir(top) != 0 || loads_program() != 0 ||
	    signer_start(&signer, &c, &e) != E_OK ||
	    (confined &&
		confine("data", "publish", "", "", "", "", &done, &e) != E_OK)) {
		fprintf(stderr, "%s\n", e.text);
		_exit(1);
	}
	if (confined && !done)
		_exit(77);
	for (size_t i = 0; i < ROWS(attempts); i++) {
		const struct attempt *a = &attempts[i];
		bool works = a->try(a->path) == 0;

		if (works == a->works)
			continue;
		fprintf(stderr, "%s: %s\n", a->what,
		    works ? "within reach" : strerror(errno));
		wrong++;
	}
	_exit(wrong > 0);
}

TEST(the_signers_keys_are_out_of_reach)
{
	pid_t child = fork();
	int status = -1;

	if (child == 0)
		captured(true);
	assert_int_equal(waitpid(child, &status, 0), child);
	assert_true(WIFEXITED(status));
	if (WEXITSTATUS(status) == 77) {
		print_message("this kernel has no Landlock\n");
		skip();
	}
	assert_int_equal(WEXITSTATUS(status), 0);
}

/* ---- publish.dir ---- */

TEST(publish_dir_is_apart_from_the_signers_folder)
{
	static const struct {
		const char *publish;
		bool ok;
	} rows[] = {
	    {"data/signer", false},
	    {"data/signer/publish", false},
	    {"data", false},
	    {".", false},
	    {"/", false},
	    {"elsewhere/../data", false},
	    {"link", false},
	    {"data/signer-not", true},
	    {"data/publish", true},
	    {"elsewhere/publish", true},
	    {"", true},
	};

	for (size_t i = 0; i < ROWS(rows); i++) {
		pid_t child = fork();
		int status = -1;

		if (child == 0) {
			struct err e = {0};
			bool ignored;
			enum code rc = E_IO;

			if (chdir(top) == 0 &&
			    (mkdir("elsewhere", 0700) == 0 || i > 0) &&
			    (symlink("data/signer", "link") == 0 || i > 0))
				rc = confine("data", rows[i].publish, "", "",
				    "", "", &ignored, &e);
			if ((rc == E_OK) != rows[i].ok)
				fprintf(stderr, "\"%s\": %s\n", rows[i].publish,
				    e.text);
			_exit((int)rc);
		}
		assert_int_equal(waitpid(child, &status, 0), child);
		assert_true(WIFEXITED(status));
		assert_int_equal(
		    WEXITSTATUS(status), rows[i].ok ? E_OK : E_INVAL);
	}
}

/* ---- The seal key, if systemd keeps it ---- */

TEST(the_seal_key_is_apart_from_what_the_node_reads)
{
	pid_t child = fork();
	int status = -1;

	if (child == 0) {
		struct err e = {0};
		bool ignored;

		if (chdir(top) != 0 || mkdir("given", 0700) != 0 ||
		    setenv("CREDENTIALS_DIRECTORY", "given", 1) != 0 ||
		    writes("given/quorate.seal") != 0 ||
		    confine("data", "", "", "given", "", "", &ignored, &e) !=
			E_INVAL ||
		    confine("data", "", "", "", "given", "", &ignored, &e) !=
			E_INVAL)
			_exit(1);
		_exit(confine("data", "", "", "", "", "", &ignored, &e) != E_OK);
	}
	assert_int_equal(waitpid(child, &status, 0), child);
	assert_true(WIFEXITED(status));
	assert_int_equal(WEXITSTATUS(status), 0);
}
