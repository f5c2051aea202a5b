/* cli.h -- the quorate command: one table of commands, from which dispatch and
 * every --help are made. */
#ifndef QUORATE_CLI_CLI_H
#define QUORATE_CLI_CLI_H

#include <stdio.h>

#include "base/buf.h"
#include "base/scope.h"

enum cli_exit {
	EXIT_DONE = 0,
	EXIT_FAILED = 1,
	EXIT_USAGE = 2,
	EXIT_UNKNOWN = 3, /* of the outcome */
	EXIT_NOBODY = 4,  /* done, and it met no certificate */
	EXIT_PROBLEMS = 5, /* doctor ran, and found some */
	EXIT_WAITING = 6   /* apply has steps left that it cannot take now */
};
#define CLI_EXITS (EXIT_WAITING + 1)

/* What it means when an option is repeated with different values. */
enum cli_kind {
	CLI_PLAIN,  /* the last value counts, with a warning; or a flag */
	CLI_TARGET, /* names what the command acts on: a usage error, because
		       the operator may have meant both */
	CLI_LIST,   /* every value counts */
	CLI_FORMER, /* a released name for the option in the row above */
	CLI_HEADING /* not an option: see CLI_GROUP */
};

struct cli_option {
	const char *name; /* "--cluster" */
	const char *arg;  /* "NAME"; NULL: a flag */
	const char *help;
	enum cli_kind kind;
};

/* A row of an option table: the heading of the options that follow it. */
#define CLI_GROUP(title)                                                       \
	{                                                                      \
		"", NULL, title, CLI_HEADING                                   \
	}

/* The option that this row stands for. */
const struct cli_option *cli_option_meant(const struct cli_option *row);
/* The first option at or after that row; NULL at the end of the table. */
const struct cli_option *cli_option_from(const struct cli_option *row);
#define CLI_EACH_OPTION(o, rows)                                               \
	for (const struct cli_option *o = cli_option_from(rows); o != NULL;    \
	     o = cli_option_from(o + 1))

struct cli_example {
	const char *purpose; /* a sentence without its period */
	const char *words;   /* after the command's name, as typed in a shell */
};

struct cli_args;
typedef enum code cli_run(struct cli_args *a, struct err *e);

#define CLI_OPTIONS_MAX 48
#define CLI_EXAMPLES_MAX 2
struct cli_command {
	const char *family, *verb; /* verb NULL: the family alone */
	const char *operands;      /* for the usage line: "SERIAL" */
	int least, most;           /* operands */
	const char *help;          /* one line */
	cli_run *run;
	struct cli_option options[CLI_OPTIONS_MAX]; /* ends with a NULL name */
	bool takes_workload; /* `--identity SPIFFE-ID` is its operand */
	const char *page;    /* of the manual, from the top of the repository */
	struct cli_example examples[CLI_EXAMPLES_MAX]; /* at least one */
	const char *exits[CLI_EXITS]; /* where a status has a special meaning */
	/* The list of the view, such as "clusters", that must have its first
	 * operand; or NULL. */
	const char *names;
};

/* How many examples it has. */
size_t cli_examples(const struct cli_command *c);

/* The families: each array ends with a row without a family. */
extern const struct cli_command cli_init[], cli_token[], cli_join[],
    cli_status[], cli_request[], cli_cert[], cli_bundle[], cli_cluster[],
    cli_issuer[], cli_member[], cli_policy[], cli_profile[], cli_apply[],
    cli_export[], cli_operator[], cli_head[], cli_revoke[], cli_blocked[],
    cli_crl[], cli_root[], cli_federate[], cli_migrate[], cli_audit[],
    cli_report[], cli_trust[], cli_log[], cli_recover[], cli_snapshot[],
    cli_sign[], cli_submit[], cli_page[], cli_upgrade[], cli_doctor[],
    cli_journal[], cli_dev[], cli_completion[];

/* The groups of `quorate --help`, in its order. */
enum cli_task {
	TASK_DAILY,
	TASK_SET_UP,
	TASK_POLICY,
	TASK_TRUST,
	TASK_AUDIT,
	TASK_RECOVERY,
	TASK_OTHER /* only named there */
};
#define CLI_TASKS (TASK_OTHER + 1)

struct cli_family {
	const struct cli_command *commands;
	enum cli_task task;
	const char *summary; /* fits one line; NULL with TASK_OTHER */
};
/* Ends with a row without commands. */
extern const struct cli_family cli_families[];

/* The i-th family, NULL past the last; what every command takes: help and
 * the manual page are made from these. */
const struct cli_command *cli_family(size_t i);
extern const struct cli_option cli_globals[];

enum cli_form { FORM_UNASKED, FORM_TABLE, FORM_JSON, FORM_PEM, FORM_CSV };

#define CLI_VALUES_MAX 128
struct cli_args {
	const struct cli_command *command;
	struct {
		const char *name, *value;
	} options[CLI_VALUES_MAX];
	size_t options_n;
	const char *operands[CLI_VALUES_MAX];
	int operands_n;
	enum cli_form form;      /* cli_form, session_open */
	struct session *session; /* session_open; closed once it has run */
	struct change *change;   /* change_open; it ends with the session */
	FILE *out, *err;
	int exit; /* status of a command that returns E_OK */
};

/* Everything main does; argv as main has it. */
int cli_main(int argc, char **argv, FILE *out, FILE *err);
/* Fill in a; E_INVAL: usage. */
enum code cli_parse(
    struct cli_args *a, int argc, char **argv, struct err *e) MUST_CHECK;
/* Whether that word is an option whose value is the next word. */
bool cli_takes_next(const struct cli_args *a, const char *word);
int cli_exit_of(enum code rc);

/* The last value of an option; NULL if it was not given. */
const char *cli_value(const struct cli_args *a, const char *name);
/* The i-th value of an option that may be repeated, or NULL. */
const char *cli_nth(const struct cli_args *a, const char *name, size_t i);
/* Adds an option, unless the value is NULL or the option has it already.  Both
 * texts are borrowed.  E_INVAL: there is no room. */
enum code cli_add(struct cli_args *a, const char *name, const char *value,
    struct err *e) MUST_CHECK;
bool cli_flag(const struct cli_args *a, const char *name);
/* The value of an option that must be there; E_INVAL (usage). */
enum code cli_need(const struct cli_args *a, const char *name, const char **out,
    struct err *e) MUST_CHECK;
/* Values of a repeatable option, each of which may itself be a list with
 * commas; spans borrow.  E_INVAL past max. */
enum code cli_list(const struct cli_args *a, const char *name, struct span *out,
    size_t max, size_t *n, struct err *e) MUST_CHECK;
/* Is that list the one word `all` or `any`?  Options that take either take
 * both. */
bool cli_means_all(const struct span *list, size_t n);
/* A usage error: exit status 2.  Returns E_INVAL and marks e. */
enum code cli_usage(struct err *e, const char *fmt, ...) PRINTF_LIKE(2, 3);
/* As duration_read, of whole seconds. */
enum code cli_duration(
    const char *text, uint64_t *out_s, struct err *e) MUST_CHECK;
enum code cli_number(const char *text, uint64_t *out, struct err *e) MUST_CHECK;
/* --level, a feature level of this build.  Without it, *out is unchanged. */
enum code cli_level(
    const struct cli_args *a, uint32_t *out, struct err *e) MUST_CHECK;

/* --listen and every --set as rows of node.yaml; how many. */
#define CLI_SETS_MAX 64
size_t cli_sets(
    const struct cli_args *a, const char *set[CLI_SETS_MAX], char listen[64]);

/* What -o says, into a->form; E_INVAL: not one of table, json (and pem if it
 * may be).  Where nobody asked before, session_open does. */
enum code cli_form(struct cli_args *a, bool pem, struct err *e) MUST_CHECK;

#endif
