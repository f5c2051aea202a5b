/* The command table, help, and what people read after common mistakes. */
#include "cli/term/look.h"
#include "json/json.h"
#include "cli/term/output.h"
#include "desk.h"

static const struct cli_command *const families[] = {cli_init, cli_token,
    cli_join, cli_status, cli_request, cli_cert, cli_bundle, cli_cluster,
    cli_issuer, cli_member, cli_policy, cli_operator, cli_head, cli_revoke,
    cli_blocked, cli_crl, cli_root, cli_federate};

/* Is the text there, wherever its lines end? */
static bool has_text(const char *out, const char *text)
{
	for (; *out != '\0'; out++) {
		const char *o = out, *t = text;

		while (*t != '\0' && (*o == *t || (*o == '\n' && *t == ' '))) {
			o += *o == '\n' ? strspn(o, "\n ") : 1;
			t++;
		}
		if (*t == '\0')
			return true;
	}
	return false;
}

TEST(every_command_has_help_with_each_option)
{
	for (size_t i = 0; i < ROWS(families); i++)
		for (const struct cli_command *c = families[i];
		     c->family != NULL; c++) {
			char line[100];
			struct said s;

			snprintf(line, sizeof(line), "%s%s%s --help", c->family,
			    c->verb != NULL ? " " : "",
			    c->verb != NULL ? c->verb : "");
			s = desk_run(line);
			assert_int_equal(s.exit, EXIT_DONE);
			assert_string_equal(s.err, "");
			assert_true(has_text(s.out, c->help));
			assert_non_null(strstr(s.out, "--server"));
			for (const struct cli_option *o = c->options;
			     o->name != NULL; o++)
				assert_non_null(strstr(s.out, o->name));
		}
}

TEST(help_lists_every_command)
{
	struct said s = desk_run("help --all");

	assert_int_equal(s.exit, EXIT_DONE);
	for (size_t i = 0; i < ROWS(families); i++)
		for (const struct cli_command *c = families[i];
		     c->family != NULL; c++)
			assert_true(has_text(s.out, c->help));
	assert_true(has_text(s.out, "3  outcome unknown"));
}

TEST(help_is_a_word_too)
{
	static const char *const same[][2] = {{"help", "--help"},
	    {"help cert", "cert --help"},
	    {"help cert list", "cert list --help"},
	    {"-h status", "status --help"}, {"help --all", "--help --all"},
	    {"help --all", "--identity dir --all -h"},
	    {"help cert list --all", "cert list --help"}};

	for (size_t i = 0; i < ROWS(same); i++) {
		char *said = strdup(desk_run(same[i][0]).out);

		assert_string_equal(said, desk_run(same[i][1]).out);
		assert_int_equal(desk_last().exit, EXIT_DONE);
		free(said);
	}
}

TEST(help_fits_the_line)
{
	const char *end;

	for (const char *line = desk_run("help --all").out; *line != '\0';
	     line = end + 1) {
		end = strchr(line, '\n');
		assert_non_null(end);
		assert_true(end - line <= 80);
	}
}

TEST(the_version_is_said)
{
	struct said s = desk_run("--version");

	assert_int_equal(s.exit, EXIT_DONE);
	assert_string_equal(s.out, "quorate " QUORATE_VERSION "\n");
}

TEST(option_tables_fit_and_end)
{
	for (size_t i = 0; i < ROWS(families); i++)
		for (const struct cli_command *c = families[i];
		     c->family != NULL; c++) {
			size_t n = 0;

			while (
			    n < CLI_OPTIONS_MAX && c->options[n].name != NULL)
				n++;
			assert_true(n < CLI_OPTIONS_MAX);
			assert_non_null(c->run);
			assert_true(c->least <= c->most);
			assert_true(c->most == 0 || c->operands != NULL);
		}
}

TEST(mistakes_are_told_in_words)
{
	static const struct {
		const char *line;
		int exit;
		const char *err;
	} rows[] = {
	    {"", EXIT_USAGE,
		"quorate: a command is missing\n"
		"`quorate --help` lists the commands\n"},
	    {"stauts", EXIT_USAGE,
		"quorate: unknown command \"stauts\": did you mean status?\n"
		"`quorate --help` lists the commands\n"},
	    {"token craete", EXIT_USAGE,
		"quorate: unknown command \"token craete\": did you mean "
		"create?\n"
		"usage:\n"
		"  quorate token create\n"
		"      create a join token, with which a cluster's node can "
		"request to join\n"},
	    {"status --wacht", EXIT_USAGE,
		"quorate: unknown option --wacht: did you mean --watch?\n"
		"usage: quorate status [options]; see --help\n"},
	    {"frobnicate", EXIT_USAGE,
		"quorate: unknown command \"frobnicate\"\n"
		"`quorate --help` lists the commands\n"},
	    /* Nodes write errors, too, and one that lies would have the
	     * terminal show another. */
	    {"\r\033[2Kdone", EXIT_USAGE,
		"quorate: unknown command \"\\x0d\\x1b[2Kdone\"\n"
		"`quorate --help` lists the commands\n"},
	    {"--frobnicate x status", EXIT_USAGE,
		"quorate: unknown option --frobnicate\n"
		"`quorate --help` lists the commands\n"},
	    {"token", EXIT_USAGE,
		"usage:\n"
		"  quorate token create\n"
		"      create a join token, with which a cluster's node can "
		"request to join\n"},
	    {"token make", EXIT_USAGE,
		"quorate: unknown command \"token make\"\n"
		"usage:\n"
		"  quorate token create\n"
		"      create a join token, with which a cluster's node can "
		"request to join\n"},
	    {"token create", EXIT_USAGE,
		"quorate: --cluster is missing\n"
		"usage: quorate token create [options]; see --help\n"},
	    {"token create --cluster west --ttl soon", EXIT_USAGE,
		"quorate: \"soon\" is not a duration; write, for example, 90s, "
		"15m, 1h30m or 7d\n"
		"usage: quorate token create [options]; see --help\n"},
	    {"status -o yaml", EXIT_USAGE,
		"quorate: -o yaml: expected table or json\n"
		"usage: quorate status [options]; see --help\n"},
	    {"status now", EXIT_USAGE,
		"quorate: unexpected argument \"now\"\n"
		"usage: quorate status [options]; see --help\n"},
	    {"status --watch=yes", EXIT_USAGE,
		"quorate: --watch takes no value\n"
		"usage: quorate status [options]; see --help\n"},
	    {"status --server", EXIT_USAGE,
		"quorate: --server needs a value: HOST:PORT[,...]\n"
		"usage: quorate status [options]; see --help\n"},
	    {"cert show", EXIT_USAGE,
		"quorate: cert show needs SERIAL\n"
		"usage: quorate cert show SERIAL [options]; see --help\n"},
	    {"cert show 12:xy", EXIT_USAGE,
		"quorate: a serial has 32 hexadecimal digits, of which the "
		"first 8 are enough (quorate cert list shows them)\n"
		"usage: quorate cert show SERIAL [options]; see --help\n"},
	    {"status --identity spiffe://td/ns/a/sa/b", EXIT_USAGE,
		"quorate: --identity takes an operator directory, not a "
		"workload; to list that workload's certificates: quorate cert "
		"find spiffe://td/ns/a/sa/b\n"
		"usage: quorate status [options]; see --help\n"},
	    {"cert find a/c --identity spiffe://td/ns/a/sa/b", EXIT_USAGE,
		"quorate: unexpected argument \"spiffe://td/ns/a/sa/b\"\n"
		"usage: quorate cert find ID [options]; see --help\n"},
	    {"join --data d", EXIT_USAGE,
		"quorate: give --token T or --token-file FILE\n"
		"usage: quorate join [options]; see --help\n"},
	    {"join --data d --token quorate-join-v1.zzzz", EXIT_FAILED,
		"quorate: the join token is damaged (copied in part?): its "
		"content is not JSON\n"},
	    {"join --data d --token west", EXIT_FAILED,
		"quorate: not a join token: a join token begins with "
		"quorate-join-v1.; quorate token create prints one\n"},
	    {"request --token-file /dev/null --new-key k", EXIT_FAILED,
		"quorate: /dev/null does not contain a service-account token; "
		"inside a pod, use /var/run/secrets/tokens/istio-token\n"},
	    {"audit --since soon", EXIT_USAGE,
		"quorate: \"soon\" is not a time, or no such day exists; "
		"write, for example, 2h, 7d, "
		"yesterday, 2026-01-31 or 2026-01-31T08:00 (UTC)\n"
		"usage: quorate audit [options]; see --help\n"},
	    {"policy set", EXIT_USAGE,
		"quorate: policy set needs at least one option to change\n"
		"usage: quorate policy set [options]; see --help\n"},
	    {"operator add eve --new d --role root", EXIT_USAGE,
		"quorate: --role root: expected admin, revoker or auditor\n"
		"usage: quorate operator add NAME [options]; see --help\n"},
	    {"bundle --format der", EXIT_USAGE,
		"quorate: --format der: expected pem or spiffe\n"
		"usage: quorate bundle [options]; see --help\n"},
	    {"cluster set-jwks east", EXIT_USAGE,
		"quorate: give either --jwks FILE or --from-node\n"
		"usage: quorate cluster set-jwks NAME [options]; see --help\n"},
	    {"status", EXIT_FAILED,
		"quorate: this command needs an operator key: give the "
		"operator directory with --identity DIR or QUORATE_IDENTITY "
		"(quorate init creates the first one)\n"},
	    {"status --identity /nowhere", EXIT_FAILED,
		"quorate: /nowhere is not an operator directory: cannot open "
		"/nowhere/root.pem: No such file or directory\n"},
	    {"bundle --server h", EXIT_FAILED,
		"quorate: no root is trusted: give --root FILE, --root-sha256 "
		"HEX or --identity DIR\n"},
	    {"bundle --server h --root-sha256 00", EXIT_USAGE,
		"quorate: --root-sha256 needs 64 hexadecimal digits\n"
		"usage: quorate bundle [options]; see --help\n"},
	    {"bundle --root /dev/null", EXIT_FAILED,
		"quorate: /dev/null: it is empty\n"},
	    {"bundle --root-sha256 0123456789abcdef0123456789abcdef"
	     "0123456789abcdef0123456789abcdef",
		EXIT_FAILED,
		"quorate: no server is known: give --server HOST:PORT or set "
		"QUORATE_SERVER\n"},
	    {"init --trust-domain t --cluster c", EXIT_USAGE,
		"quorate: --data is missing\n"
		"usage: quorate init [options]; see --help\n"},
	};

	for (size_t i = 0; i < ROWS(rows); i++) {
		struct said s = desk_run(rows[i].line);

		assert_string_equal(s.err, rows[i].err);
		assert_string_equal(s.out, "");
		assert_int_equal(s.exit, rows[i].exit);
	}
}

TEST(durations_have_units)
{
	static const struct {
		const char *text;
		bool ok;
		uint64_t s;
	} rows[] = {
	    {"90", true, 90},
	    {"90s", true, 90},
	    {"15m", true, 900},
	    {"24h", true, 86400},
	    {"7d", true, 604800},
	    {"0", true, 0},
	    {"", false, 0},
	    {"-1h", false, 0},
	    {"1.5h", true, 5400},
	    {"1h30m", true, 5400},
	    {"1500ms", false, 0},
	    {"h", false, 0},
	    {"1w", false, 0},
	    {"99999999999999999999d", false, 0},
	    {"999999999999999999d", false, 0},
	};

	for (size_t i = 0; i < ROWS(rows); i++) {
		uint64_t s = 0;

		assert_int_equal(cli_duration(rows[i].text, &s, &err),
		    rows[i].ok ? E_OK : E_INVAL);
		if (rows[i].ok)
			assert_int_equal(s, rows[i].s);
	}
}

TEST(tables_are_as_wide_as_there_is_room)
{
	static const struct column columns[] = {{"TIME", "time", AS_TIME},
	    {"WHO", "who", AS_NAME}, {"ID", "id", AS_NAME | SPARE},
	    {"AGE", "age", AS_AGE}, {"HEARD", "heard", AS_AGE_MS | SPARE},
	    {"HELD", "held", AS_BYTES}, {NULL, NULL, 0}};
	static const struct {
		const char *room, *out;
	} rows[] = {
	    {"70",
		"TIME              WHO        ID            AGE  HEARD  HELD\n"
		"2026-01-31 12:34  shop/cart  0123456789ab  3h   never  12 "
		"MiB\n"},
	    {"60", "TIME              WHO        ID            AGE  HELD\n"
		   "2026-01-31 12:34  shop/cart  0123456789ab  3h   12 MiB\n"},
	    {"50", "TIME              WHO        AGE  HELD\n"
		   "2026-01-31 12:34  shop/cart  3h   12 MiB\n"},
	};
	json_t *list = json_pack("[{s:s, s:s, s:s, s:i, s:n, s:i}]", "time",
	    "2026-01-31T12:34:56.789Z", "who", "spiffe://td/ns/shop/sa/cart",
	    "id", "0123456789abcdef0123456789abcdef", "age", 11000, "heard",
	    "held", 12600000);

	for (size_t i = 0; i < ROWS(rows); i++) {
		char *text;
		size_t len;
		FILE *f = open_memstream(&text, &len);

		setenv("COLUMNS", rows[i].room, 1);
		output_table(f, list, columns);
		fclose(f);
		assert_string_equal(text, rows[i].out);
		free(text);
	}
	unsetenv("COLUMNS");
	json_decref(list);
}

/* What an option takes is what is shown of it. */
TEST(a_span_is_read_as_it_is_written)
{
	static const struct {
		uint64_t s;
		const char *span, *age;
	} rows[] = {{0, "0s", "0s"}, {90, "90s", "90s"}, {120, "2m", "2m"},
	    {5400, "90m", "90m"}, {86400, "24h", "24h"},
	    {90061, "90061s", "25h"}, {604800, "7d", "7d"}};
	char text[LOOK_SIZE];
	uint64_t s;

	for (size_t i = 0; i < ROWS(rows); i++) {
		assert_string_equal(look_age(text, rows[i].s), rows[i].age);
		assert_string_equal(
		    duration_text(text, rows[i].s), rows[i].span);
		MUST(cli_duration(text, &s, &err));
		assert_int_equal(s, rows[i].s);
	}
}

TEST(options_may_come_anywhere_and_the_last_counts)
{
	static const struct cli_command c = {"x", NULL, "A B", 0, 2, "", NULL,
	    {{"--name", "N", "", CLI_PLAIN}, {"--flag", NULL, "", CLI_PLAIN},
		{0}},
	    .page = ""};
	char *argv[] = {"a", "--name=1", "--flag", "-o", "json", "--name", "2",
	    "--", "--b"};
	struct cli_args a = {.command = &c};
	struct span v[4];
	size_t n;

	MUST(cli_parse(&a, (int)ROWS(argv), argv, &err));
	assert_int_equal(a.operands_n, 2);
	assert_string_equal(a.operands[1], "--b");
	assert_string_equal(cli_value(&a, "--name"), "2");
	assert_string_equal(cli_nth(&a, "--name", 0), "1");
	assert_true(cli_flag(&a, "--flag"));
	MUST(cli_list(&a, "--name", v, 4, &n, &err));
	assert_int_equal(n, 2);
	assert_int_equal(cli_list(&a, "--name", v, 1, &n, &err), E_INVAL);
}

TEST(exit_status_tells_unknown_from_failed)
{
	assert_int_equal(cli_exit_of(E_OK), EXIT_DONE);
	assert_int_equal(cli_exit_of(E_TIMEOUT), EXIT_UNKNOWN);
	assert_int_equal(cli_exit_of(E_DENIED), EXIT_FAILED);
	assert_int_equal(cli_exit_of(E_UNAVAILABLE), EXIT_FAILED);
}
