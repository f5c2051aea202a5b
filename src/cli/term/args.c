#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "base/shown.h"
#include "base/values.h"
#include "cli/cli.h"
#include "cli/term/near.h"

/* Taken by every command. */
const struct cli_option cli_globals[] = {
    {"--server", "HOST:PORT[,...]",
	"nodes to connect to, tried in turn (QUORATE_SERVER)", CLI_PLAIN},
    {"--identity", "DIR",
	"operator directory (QUORATE_IDENTITY; default: the only one in "
	"~/.config/quorate)",
	CLI_PLAIN},
    {"-o", "table|json", "output format (also --output)", CLI_PLAIN},
    {"--verbose", NULL,
	"also show details, such as what was verified and the signed fields",
	CLI_PLAIN},
    {"--help", NULL, "show this help (also -h)", CLI_PLAIN},
    {0},
};

enum code cli_usage(struct err *e, const char *fmt, ...)
{
	char text[ERR_TEXT_MAX];
	va_list ap;

	va_start(ap, fmt);
	text_vfit(text, sizeof(text), fmt, ap);
	va_end(ap);
	return err_set_kind(e, E_INVAL, ERR_USAGE, "%s", text);
}

const struct cli_option *cli_option_from(const struct cli_option *row)
{
	while (row->kind == CLI_HEADING)
		row++;
	return row->name != NULL ? row : NULL;
}

const struct cli_option *cli_option_meant(const struct cli_option *row)
{
	return row->kind == CLI_FORMER ? row - 1 : row;
}

static const struct cli_option *find_option(
    const struct cli_option *rows, const char *name, size_t len)
{
	CLI_EACH_OPTION(o, rows)
		if (strlen(o->name) == len && strncmp(o->name, name, len) == 0)
			return cli_option_meant(o);
	return NULL;
}

static enum code no_option(
    const struct cli_args *a, const char *word, size_t len, struct err *e)
{
	char given[NEAR_SIZE], hint[NEAR_SIZE];
	struct near n = {.word = given};

	snprintf(given, sizeof(given), "%.*s", (int)len, word);
	for (const struct cli_option *o = cli_globals; o->name != NULL; o++)
		near_try(&n, o->name);
	if (a->command != NULL)
		CLI_EACH_OPTION(o, a->command->options)
			near_try(&n, o->name);
	return cli_usage(e, "unknown option %s%s", given, near_hint(&n, hint));
}

static const struct cli_option *option_named(
    const struct cli_args *a, const char *name, size_t len)
{
	static const char *const synonyms[][2] = {
	    {"-h", "--help"}, {"--output", "-o"}, {"--filename", "-f"}};
	const struct cli_option *o;

	for (size_t i = 0; i < sizeof(synonyms) / sizeof(*synonyms); i++)
		if (span_eq_str(span_of(name, len), synonyms[i][0])) {
			name = synonyms[i][1];
			len = strlen(name);
		}
	o = find_option(cli_globals, name, len);
	return o != NULL || a->command == NULL
		   ? o
		   : find_option(a->command->options, name, len);
}

/* *value: what the word itself has, as in -o=json and -ojson; or NULL. */
static const struct cli_option *option_of(
    const struct cli_args *a, const char *word, const char **value)
{
	size_t len = strcspn(word, "=");
	const struct cli_option *o = option_named(a, word, len);

	*value = word[len] == '=' ? word + len + 1 : NULL;
	if (o == NULL &&
	    (strcmp(word, "-ojson") == 0 || strcmp(word, "-otable") == 0 ||
		strcmp(word, "-opem") == 0)) {
		*value = word + 2;
		return option_named(a, word, 2);
	}
	return o;
}

bool cli_takes_next(const struct cli_args *a, const char *word)
{
	const char *value;
	const struct cli_option *o = option_of(a, word, &value);

	return o != NULL && o->arg != NULL && value == NULL;
}

static enum code take_option(
    struct cli_args *a, int argc, char **argv, int *i, struct err *e)
{
	const char *word = argv[*i], *value;
	const struct cli_option *o = option_of(a, word, &value);

	if (o == NULL)
		return no_option(a, word, strcspn(word, "="), e);
	if (o->arg == NULL && value != NULL)
		return cli_usage(e, "%s takes no value", o->name);
	if (o->arg != NULL && value == NULL) {
		if (*i + 1 >= argc)
			return cli_usage(
			    e, "%s needs a value: %s", o->name, o->arg);
		value = argv[++*i];
	}
	if (a->options_n == CLI_VALUES_MAX)
		return cli_usage(e, "too many options");
	a->options[a->options_n].name = o->name;
	a->options[a->options_n++].value = value;
	return E_OK;
}

/* A script with Windows line ends, or $(cat FILE) of such a file, leaves a
 * carriage return at the end of a word.  Commands print their arguments. */
static enum code check_text(char *word, struct err *e)
{
	size_t len = strlen(word);

	while (len > 0 && (word[len - 1] == '\r' || word[len - 1] == '\n'))
		word[--len] = '\0';
	return value_has_control(span_of(word, len))
		   ? cli_usage(e,
			 "the argument \"%s\" contains a control character",
			 word)
		   : E_OK;
}

static enum code check_repeats(const struct cli_args *a, struct err *e)
{
	for (size_t i = 0; i < a->options_n; i++) {
		const char *name = a->options[i].name;
		const char *value = a->options[i].value;
		const char *last = cli_value(a, name);
		const struct cli_option *o =
		    option_named(a, name, strlen(name));

		if (value == NULL || strcmp(value, last) == 0 ||
		    o->kind == CLI_LIST)
			continue;
		if (o->kind == CLI_TARGET)
			return cli_usage(e,
			    "%s takes one value, but has \"%s\" and "
			    "\"%s\"; keep one, or run the command for each",
			    name, value, last);
		if (a->err != NULL)
			fprintf(a->err,
			    "quorate: warning: %s %s overrides the earlier "
			    "%s\n",
			    name, last, value);
	}
	return E_OK;
}

static bool is_spiffe_id(const char *value)
{
	return strncmp(value, "spiffe://", 9) == 0;
}

/* `revoke --identity ID` and `cert find --identity ID`: a SPIFFE ID cannot be
 * an operator's folder, so it is the operand. */
static void take_workload(struct cli_args *a)
{
	size_t kept = 0;

	for (size_t i = 0; i < a->options_n; i++)
		if (strcmp(a->options[i].name, "--identity") == 0 &&
		    is_spiffe_id(a->options[i].value) &&
		    a->operands_n < CLI_VALUES_MAX)
			a->operands[a->operands_n++] = a->options[i].value;
		else
			a->options[kept++] = a->options[i];
	a->options_n = kept;
}

static enum code check_operands(const struct cli_args *a, struct err *e)
{
	const struct cli_command *c = a->command;
	const char *dir = cli_value(a, "--identity");

	if (dir != NULL && is_spiffe_id(dir))
		return cli_usage(e,
		    "--identity takes an operator directory, not a "
		    "workload; to list that workload's certificates: "
		    "quorate cert find %s",
		    dir);
	if (a->operands_n < c->least)
		return cli_usage(e, "%s%s%s needs %s", c->family,
		    c->verb != NULL ? " " : "", c->verb != NULL ? c->verb : "",
		    c->operands);
	if (a->operands_n > c->most)
		return cli_usage(
		    e, "unexpected argument \"%s\"", a->operands[c->most]);
	return E_OK;
}

/* argv[0] is the first word after those that named the command. */
enum code cli_parse(struct cli_args *a, int argc, char **argv, struct err *e)
{
	enum code rc = E_OK;
	bool only_operands = false;

	for (int i = 0; i < argc && rc == E_OK; i++)
		rc = check_text(argv[i], e);
	for (int i = 0; i < argc && rc == E_OK; i++) {
		if (!only_operands && strcmp(argv[i], "--") == 0)
			only_operands = true;
		else if (!only_operands && argv[i][0] == '-' &&
			 argv[i][1] != '\0')
			rc = take_option(a, argc, argv, &i, e);
		else if (a->operands_n == CLI_VALUES_MAX)
			rc = cli_usage(e, "too many arguments");
		else
			a->operands[a->operands_n++] = argv[i];
	}
	if (rc != E_OK || a->command == NULL || cli_flag(a, "--help"))
		return rc;
	if (a->command->takes_workload)
		take_workload(a);
	rc = check_repeats(a, e);
	return rc == E_OK ? check_operands(a, e) : rc;
}

const char *cli_value(const struct cli_args *a, const char *name)
{
	for (size_t i = a->options_n; i > 0; i--)
		if (strcmp(a->options[i - 1].name, name) == 0)
			return a->options[i - 1].value;
	return NULL;
}

const char *cli_nth(const struct cli_args *a, const char *name, size_t nth)
{
	for (size_t i = 0; i < a->options_n; i++)
		if (strcmp(a->options[i].name, name) == 0 && nth-- == 0)
			return a->options[i].value;
	return NULL;
}

enum code cli_add(
    struct cli_args *a, const char *name, const char *value, struct err *e)
{
	const char *last = cli_value(a, name);

	if (value == NULL || (last != NULL && strcmp(last, value) == 0))
		return E_OK;
	if (a->options_n == CLI_VALUES_MAX)
		return cli_usage(e, "too many options");
	a->options[a->options_n].name = name;
	a->options[a->options_n++].value = value;
	return E_OK;
}

bool cli_flag(const struct cli_args *a, const char *name)
{
	for (size_t i = 0; i < a->options_n; i++)
		if (strcmp(a->options[i].name, name) == 0)
			return true;
	return false;
}

enum code cli_need(
    const struct cli_args *a, const char *name, const char **out, struct err *e)
{
	*out = cli_value(a, name);
	if (*out == NULL)
		return cli_usage(e, "%s is missing", name);
	return E_OK;
}

enum code cli_list(const struct cli_args *a, const char *name, struct span *out,
    size_t max, size_t *n, struct err *e)
{
	const char *v;

	*n = 0;
	for (size_t i = 0; (v = cli_nth(a, name, i)) != NULL; i++)
		for (struct span item, rest = value_list(span_str(v));
		     value_list_next(&rest, &item);) {
			if (*n == max)
				return cli_usage(
				    e, "%s: more than %zu values", name, max);
			out[(*n)++] = item;
		}
	return E_OK;
}

bool cli_means_all(const struct span *list, size_t n)
{
	return n == 1 &&
	       (span_eq_str(list[0], "all") || span_eq_str(list[0], "any"));
}

enum code cli_form(struct cli_args *a, bool pem, struct err *e)
{
	const char *v = cli_value(a, "-o");

	if (v == NULL || strcmp(v, "table") == 0)
		a->form = FORM_TABLE;
	else if (strcmp(v, "json") == 0)
		a->form = FORM_JSON;
	else if (pem && strcmp(v, "pem") == 0)
		a->form = FORM_PEM;
	else
		return cli_usage(e, "-o %s: expected table%s json", v,
		    pem ? ", pem or" : " or");
	return E_OK;
}
