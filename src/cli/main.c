/* quorate: the operators' command. */
#include <string.h>

#include <sodium.h>

#include "base/fs.h"
#include "cli/cli.h"
#include "cli/keys/token_keys.h"
#include "cli/recovery/disk.h"
#include "client/proxy_warning.h"
#include "pki/far_key.h"

static void warn_of_proxy(const char *variable, const char *why)
{
	fprintf(stderr,
	    "Warning: connecting directly, because %s cannot be used: %s.\n",
	    variable, why);
}

int main(int argc, char **argv)
{
	struct err e = {0};

	fs_reserve_stdio();
	if (sodium_init() < 0 || pki_start(&e) != E_OK) {
		fprintf(stderr,
		    "quorate: cannot start libsodium or OpenSSL%s%s\n",
		    e.text[0] == '\0' ? "" : ": ", e.text);
		return EXIT_FAILED;
	}
	if (argc == 2 && strcmp(argv[1], FAR_KEYS_ARGUMENT) == 0)
		return token_keys_serve();
	if (argc >= 2 && strcmp(argv[1], DISK_AGENT_ARGUMENT) == 0)
		return disk_agent(argc - 2, argv + 2);
	proxy_warning_set(warn_of_proxy);
	return cli_main(argc, argv, stdout, stderr);
}
