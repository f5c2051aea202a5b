/* quorated: one node of a trust domain's certificate authority. */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include <sodium.h>

#include "base/fs.h"
#include "base/log_event.h"
#include "client/proxy_warning.h"
#include "datadir/datadir.h"
#include "node/identity.h"
#include "node/node.h"
#include "pki/pki.h"
#include "signer/signer.h"

static struct node *running;

static void on_signal(int signo)
{
	/* Who sits at a terminal does not want to wait. */
	node_stop(running, signo == SIGINT);
}

static int usage(FILE *f, int status)
{
	struct buf keys = {0};

	fputs("usage: quorated --data DIR [--config FILE] [--raft-trace FILE]\n"
	      "       quorated --help | --version\n"
	      "\n"
	      "Runs a node from the data directory DIR, which `quorate init`\n"
	      "or `quorate join` creates. Logs one event per line to stderr.\n"
	      "SIGTERM and SIGINT stop the node.\n"
	      "\n"
	      "--config copies FILE to DIR/node.yaml at each start. If DIR is\n"
	      "not initialized, the node waits for an operator to set it up\n"
	      "through the Secret named by kubernetes.identity.\n"
	      "--raft-trace appends each Raft step to FILE, one per line, for\n"
	      "offline checking.\n",
	    f);
	if (status == 0 && config_print(&keys, CONFIG_FORM_HELP))
		fprintf(f, "\nDIR/node.yaml:\n%.*s", (int)keys.len,
		    (const char *)keys.p);
	buf_free(&keys);
	return status;
}

struct args {
	const char *data, *config, *raft_trace;
	char config_dir[PATH_MAX];
};

/* --config DIR/node.yaml alone means --data DIR. */
static void take_config_dir(struct args *a)
{
	const char *slash = strrchr(a->config, '/');
	const char *name = slash == NULL ? a->config : slash + 1;
	size_t len = slash == NULL ? 0 : (size_t)(slash - a->config);

	if (strcmp(name, DATADIR_CONFIG) != 0 ||
	    !span_copy(a->config_dir, sizeof(a->config_dir),
		span_of(a->config, len))) {
		fprintf(stderr,
		    "quorated: --config %s needs --data DIR, unless it is "
		    "DIR/" DATADIR_CONFIG " itself\n",
		    a->config);
		return;
	}
	a->data = slash == NULL ? "." : len == 0 ? "/" : a->config_dir;
	a->config = NULL;
}

/* False: there is nothing to run, and *status is how to end. */
static bool take_args(int argc, char **argv, struct args *a, int *status)
{
	bool known = argc % 2 == 1; /* each option has a value */

	*status = 2;
	if (argc == 2 && strcmp(argv[1], "--help") == 0) {
		*status = usage(stdout, 0);
		return false;
	}
	if (argc == 2 && strcmp(argv[1], "--version") == 0) {
		*status = 0;
		printf("quorated %s\n", QUORATE_VERSION);
		return false;
	}
	for (int i = 1; known && i < argc; i += 2)
		if (strcmp(argv[i], "--data") == 0)
			a->data = argv[i + 1];
		else if (strcmp(argv[i], "--config") == 0)
			a->config = argv[i + 1];
		else if (strcmp(argv[i], "--raft-trace") == 0)
			a->raft_trace = argv[i + 1];
		else
			known = false;
	if (known && a->data == NULL && a->config != NULL)
		take_config_dir(a);
	if (!known || a->data == NULL) {
		usage(stderr, 2);
		return false;
	}
	return true;
}

/* Nothing is half done: what waits for its operator has made nothing yet. */
static void on_early_signal(int signo)
{
	(void)signo;
	_Exit(EXIT_SUCCESS);
}

static enum code have_identity(char **argv, const struct args *a, struct err *e)
{
	struct sigaction stop = {.sa_handler = on_early_signal};
	char path[PATH_MAX];
	bool waited = false;
	ssize_t n;
	enum code rc = E_OK;

	sigaction(SIGTERM, &stop, NULL);
	sigaction(SIGINT, &stop, NULL);
	if (a->config != NULL)
		rc = identity_need(a->data, a->config, &waited, e);
	if (rc == E_OK && !waited)
		rc = identity_need_keys(a->data, a->config != NULL, &waited, e);
	if (rc != E_OK || !waited)
		return rc;
	/* By its own name, which is how others find the process. */
	n = readlink("/proc/self/exe", path, sizeof(path) - 1);
	path[n > 0 ? n : 0] = '\0';
	execv(path, argv);
	return err_set(e, E_IO, "cannot restart quorated: %s", strerror(errno));
}

/* Both databases are read as memory: a page that the disk does not give, or a
 * file that somebody cut short, is this signal. */
static void on_bus_error(int signo)
{
	(void)signo;
	log_last_words(E_IO,
	    "SIGBUS: cannot read a page of raft/data.mdb or "
	    "state/data.mdb: the disk failed, or the file was truncated. "
	    "Restart the node: it detects damage at start-up and repairs it "
	    "from its peers.");
	_Exit(EXIT_FAILURE);
}

static void take_bus_errors(void)
{
	struct sigaction bus = {.sa_handler = on_bus_error};

	sigaction(SIGBUS, &bus, NULL);
}

static void take_signals(void)
{
	struct sigaction stop = {.sa_handler = on_signal};
	struct sigaction ignore = {.sa_handler = SIG_IGN};

	sigaction(SIGTERM, &stop, NULL);
	sigaction(SIGINT, &stop, NULL);
	sigaction(SIGPIPE, &ignore, NULL);
	sigaction(SIGXFSZ, &ignore, NULL); /* the write fails, with a cause */
}

static void ignore_stop_signals(void)
{
	struct sigaction ignore = {.sa_handler = SIG_IGN};

	sigaction(SIGTERM, &ignore, NULL);
	sigaction(SIGINT, &ignore, NULL);
}

/* As many connections as the system allows: 1,024 descriptors, the usual soft
 * limit, is what one client can take up. */
static void raise_files(void)
{
	struct rlimit files;

	if (getrlimit(RLIMIT_NOFILE, &files) != 0)
		return;
	files.rlim_cur = files.rlim_max;
	(void)setrlimit(RLIMIT_NOFILE, &files);
}

/* Before anything can fail, so that the reason has the configured format. */
static void start_log(const struct args *a)
{
	char path[PATH_MAX];

	log_setup(LOG_INFO, "quorated");
	if (a->config != NULL)
		log_set_format(config_log_format(a->config));
	else if (fs_join(path, sizeof(path), a->data, DATADIR_CONFIG, NULL) ==
		 E_OK)
		log_set_format(config_log_format(path));
}

static void log_proxy(const char *variable, const char *why)
{
	log_event(EV_proxy_ignored, "variable=%s why=\"%s\"", variable, why);
}

int main(int argc, char **argv)
{
	struct err e = {0};
	struct args a = {0};
	char signer[PATH_MAX];
	enum code rc;
	int status;

	fs_reserve_stdio();
	if (!take_args(argc, argv, &a, &status))
		return status;
	start_log(&a);
	if (sodium_init() < 0 || pki_start(&e) != E_OK) {
		err_wrap(&e, E_INTERNAL, "cannot start libsodium or OpenSSL");
		log_last_words(E_INTERNAL, e.text);
		return EXIT_FAILURE;
	}
	raise_files();
	take_bus_errors();
	rc = fs_join(signer, sizeof(signer), a.data, DATADIR_SIGNER, &e);
	if (rc == E_OK)
		rc = datadir_check_format(a.data, &e);
	if (rc == E_OK)
		rc = signer_check_version(signer, &e);
	if (rc == E_OK)
		rc = have_identity(argv, &a, &e);
	if (rc == E_OK) {
		/* Not earlier, because have_identity may start us again. */
		proxy_warning_set(log_proxy);
		proxy_warning_check();
		(void)datadir_hold(a.data); /* until the process ends */
		rc = node_open(&running, a.data, a.raft_trace, &e);
	}
	if (rc == E_OK) {
		take_signals();
		rc = node_run(running, &e);
	}
	if (rc != E_OK) {
		log_event(
		    EV_ended, "code=%s why=\"%s\"", code_name(rc), e.text);
		/* After a failed write nothing more may be promised. */
		_Exit(EXIT_FAILURE);
	}
	ignore_stop_signals(); /* their handler uses the node */
	node_close(running);
	return EXIT_SUCCESS;
}
