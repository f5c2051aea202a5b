/* quorate completion: what a shell offers for TAB, from the command table.
 *
 * bash and zsh share the body of one function, which sets `list` from the words
 * before the cursor; fish has a line for each. */
#include <stdlib.h>
#include <string.h>

#include "cli/term/output.h"

typedef void row_fn(FILE *f, const struct cli_command *c);

static void each_command(FILE *f, row_fn *fn)
{
	for (size_t i = 0; cli_family(i) != NULL; i++)
		for (const struct cli_command *c = cli_family(i);
		     c->family != NULL; c++)
			fn(f, c);
}

/* ---- bash and zsh ---- */

static void print_names(FILE *f, const struct cli_option *rows)
{
	CLI_EACH_OPTION(o, rows)
		fprintf(f, " %s", o->name);
}

static void print_options(FILE *f, const struct cli_command *c)
{
	fprintf(f, "\t\t\"%s %s\"%s) list=\"", c->family,
	    c->verb != NULL ? c->verb : "", c->verb != NULL ? "" : "*");
	print_names(f, c->options);
	fputs("\" ;;\n", f);
}

static void print_verbs(FILE *f)
{
	for (size_t i = 0; cli_family(i) != NULL; i++) {
		const struct cli_command *c = cli_family(i);

		if (c->verb == NULL)
			continue;
		fprintf(f, "\t2,%s,) list=\"", c->family);
		for (; c->verb != NULL; c++)
			fprintf(f, " %s", c->verb);
		fputs("\" ;;\n", f);
	}
}

/* From the array `before`, sets n, the place of the word that is typed (1: the
 * command), and one and two, the first words.  Leading global options and
 * "help" do not count; n is 0 at such an option's value.  bash makes words of
 * the = and : in a value. */
static void print_scan(FILE *f)
{
	fputs("\tlocal n=1 one= two= help= dash= list= word\n\n"
	      "\tfor word in \"${before[@]}\"; do\n"
	      "\t\tcase \"$n,$word\" in\n\t\t[01],[=:]*|1,--output",
	    f);
	CLI_EACH_OPTION(o, cli_globals)
		if (o->arg != NULL)
			fprintf(f, "|1,%s", o->name);
	fputs(") n=0 ;;\n\t\t0,*|1,-*) n=1 ;;\n\t\t1,help) help=--all ;;\n"
	      "\t\t1,*) one=$word n=2 ;;\n\t\t2,*) two=$word n=3 ;;\n"
	      "\t\tesac\n\tdone\n\t[[ $cur == -* ]] && dash=-\n",
	    f);
}

/* Leaves `list` empty where the shell is to offer files. */
static void print_body(FILE *f)
{
	print_scan(f);
	fputs("\tcase \"$n,$one,$dash\" in\n\t0,*|3,*,) ;;\n"
	      "\t1,,-) list=\"${help:---version}",
	    f);
	print_names(f, cli_globals);
	fputs("\" ;;\n\t1,,) list=\"help", f);
	for (size_t i = 0; cli_family(i) != NULL; i++)
		fprintf(f, " %s", cli_family(i)->family);
	fputs("\" ;;\n", f);
	print_verbs(f);
	fputs("\t*)\n\t\tcase \"$one $two\" in\n", f);
	each_command(f, print_options);
	fputs("\t\tesac\n\t\tlist=\"$list", f);
	print_names(f, cli_globals);
	fputs("\" ;;\n\tesac\n", f);
}

static void print_bash(FILE *f)
{
	fputs("_quorate()\n{\n\tlocal cur=${COMP_WORDS[COMP_CWORD]}\n"
	      "\tlocal -a before=(\"${COMP_WORDS[@]:1:COMP_CWORD-1}\")\n",
	    f);
	print_body(f);
	fputs("\tCOMPREPLY=($(compgen -W \"$list\" -- \"$cur\"))\n}\n"
	      "complete -o default -F _quorate quorate\n",
	    f);
}

static void print_zsh(FILE *f)
{
	fputs("#compdef quorate\n_quorate()\n{\n\tlocal cur=$words[CURRENT]\n"
	      "\tlocal -a before\n\tbefore=(\"${(@)words[2,CURRENT-1]}\")\n",
	    f);
	print_body(f);
	fputs("\tif [[ -z $list ]]; then\n"
	      "\t\t_files\n\telse\n\t\tcompadd -- ${=list}\n\tfi\n}\n"
	      "if [ \"$funcstack[1]\" = _quorate ]; then _quorate \"$@\"\n"
	      "else compdef _quorate quorate; fi\n",
	    f);
}

/* ---- fish ---- */

static void print_quoted(FILE *f, const char *s)
{
	fputc('\'', f);
	for (; *s != '\0'; s++)
		fprintf(f, "%s%c", *s == '\'' || *s == '\\' ? "\\" : "", *s);
	fputc('\'', f);
}

static void print_fish_options(
    FILE *f, const char *at, const struct cli_option *rows)
{
	CLI_EACH_OPTION(o, rows) {
		bool is_long = o->name[1] == '-';

		fprintf(f, "complete -c quorate %s -%c %s%s -d ", at,
		    is_long ? 'l' : 's', o->name + 1 + is_long,
		    o->arg != NULL ? " -r" : "");
		print_quoted(f, o->help);
		fputc('\n', f);
	}
}

static void print_fish_command(FILE *f, const struct cli_command *c)
{
	char at[100];

	fprintf(f, "complete -c quorate -f -n \"__quorate_next %s\" -a %s -d ",
	    c->verb != NULL ? c->family : "",
	    c->verb != NULL ? c->verb : c->family);
	print_quoted(f, c->help);
	snprintf(at, sizeof(at), "-n \"__quorate_in %s %s\"", c->family,
	    c->verb != NULL ? c->verb : "");
	fputc('\n', f);
	print_fish_options(f, at, c->options);
}

static void print_fish(FILE *f)
{
	fputs("function __quorate_next\n\tset -l words (commandline -opc)\n"
	      "\tset -e words[1]\n\ttest \"$words\" = \"$argv\"\nend\n"
	      "function __quorate_in\n\tset -l words (commandline -opc)\n"
	      "\tset -e words[1]\n"
	      "\tstring match -q -- \"$argv *\" \"$words \"\nend\n",
	    f);
	for (size_t i = 0; cli_family(i) != NULL; i++)
		if (cli_family(i)->verb != NULL)
			fprintf(f,
			    "complete -c quorate -f -n __quorate_next -a %s\n",
			    cli_family(i)->family);
	each_command(f, print_fish_command);
	print_fish_options(f, "", cli_globals);
}

/* ---- The command ---- */

static const struct {
	const char *name;
	void (*print)(FILE *f);
} shells[] = {{"bash", print_bash}, {"zsh", print_zsh}, {"fish", print_fish}};

static enum code run(struct cli_args *a, struct err *e)
{
	const char *name = a->operands[0];
	size_t len, i = 0;
	char *text = NULL;
	FILE *f;
	enum code rc = cli_form(a, false, e);

	while (i < sizeof(shells) / sizeof(shells[0]) &&
	       strcmp(shells[i].name, name) != 0)
		i++;
	if (rc == E_OK && i == sizeof(shells) / sizeof(shells[0]))
		return cli_usage(e, "%s: expected bash, zsh or fish", name);
	if (rc != E_OK || a->form != FORM_JSON) {
		if (rc == E_OK)
			shells[i].print(a->out);
		return rc;
	}
	if ((f = open_memstream(&text, &len)) == NULL)
		return err_nomem(e);
	shells[i].print(f);
	if (fclose(f) == 0)
		rc = output_pack(
		    a, e, "{s:s, s:s}", "shell", name, "script", text);
	free(text);
	return rc;
}

const struct cli_command cli_completion[] = {
    {"completion", NULL, "bash|zsh|fish", 1, 1,
	"print a shell completion script", run, {{0}},
	.page = "docs/tutorials/first-hour.md",
	.examples = {{"Save the script for bash, to source it from ~/.bashrc",
	    "bash >quorate.bash"}}},
    {0},
};
