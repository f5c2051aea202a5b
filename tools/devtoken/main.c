/* quorate-dev-token: service-account tokens as a Kubernetes API server would
 * mint them, with a key of its own.  For demos and tests: not installed. */
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "auth/dev_token.h"

static const char help[] =
    "usage: quorate-dev-token --key FILE [options]\n"
    "Mints a service-account token as an API server would: tests and demos "
    "only.\n\n"
    "  --key FILE      signing key, PEM\n"
    "  --new-key       create FILE if it does not exist\n"
    "  --alg A         RS256 or ES256, for a new key (RS256)\n"
    "  --sub S         system:serviceaccount:NAMESPACE:NAME\n"
    "  --aud A[,...]   audiences (istio-ca)\n"
    "  --iss URL       issuer (" DEV_TOKEN_ISSUER ")\n"
    "  --ttl SECONDS   lifetime (3600)\n"
    "  --expired       mint one that expired a minute ago\n"
    "  --pod NAME      pod it is bound to (NAME-0); --pod '' leaves it out\n"
    "  --pod-uid UID   its UID (derived from the names)\n"
    "  --machine NAME  the Kubernetes node that it runs on (none)\n"
    "  --kid ID        key id (derived from the key)\n"
    "  --jwks FILE     write the public key to FILE as a JSON Web Key Set\n";

/* ---- Options ---- */

static bool take_options(struct dev_token *o, int argc, char **argv)
{
	static const struct option rows[] = {{"key", 1, 0, 'k'},
	    {"new-key", 0, 0, 'n'}, {"alg", 1, 0, 'l'}, {"sub", 1, 0, 's'},
	    {"aud", 1, 0, 'a'}, {"iss", 1, 0, 'i'}, {"ttl", 1, 0, 't'},
	    {"expired", 0, 0, 'e'}, {"pod", 1, 0, 'p'}, {"pod-uid", 1, 0, 'u'},
	    {"kid", 1, 0, 'd'}, {"jwks", 1, 0, 'j'}, {"machine", 1, 0, 'm'},
	    {0, 0, 0, 0}};
	char *end = NULL;
	int c;

	while ((c = getopt_long(argc, argv, "", rows, NULL)) != -1)
		switch (c) {
		case 'k': o->key = optarg; break;
		case 'n': o->new_key = true; break;
		case 'l': o->alg = optarg; break;
		case 's': o->sub = optarg; break;
		case 'a': o->aud = optarg; break;
		case 'i': o->iss = optarg; break;
		case 't':
			o->ttl_s = strtoull(optarg, &end, 10);
			if (*end != '\0' || o->ttl_s > 1ULL << 32)
				return false;
			break;
		case 'e': o->expired = true; break;
		case 'p': o->pod = optarg; break;
		case 'u': o->pod_uid = optarg; break;
		case 'm': o->machine = optarg; break;
		case 'd': o->kid = optarg; break;
		case 'j': o->jwks = optarg; break;
		default: return false;
		}
	return optind == argc && o->key != NULL &&
	       (o->sub != NULL || o->jwks != NULL) &&
	       (strcmp(o->alg, "RS256") == 0 || strcmp(o->alg, "ES256") == 0);
}

int main(int argc, char **argv)
{
	struct dev_token o = {DEV_TOKEN_DEFAULTS};
	struct buf token = {0};
	struct err e = {0};
	enum code rc;

	if (sodium_init() < 0 || !take_options(&o, argc, argv)) {
		fputs(help, stderr);
		return 2;
	}
	rc = dev_token_make(&o, &token, &e);
	if (rc != E_OK)
		fprintf(stderr, "quorate-dev-token: %s\n", e.text);
	else if (o.sub != NULL)
		printf("%.*s\n", (int)token.len, (const char *)token.p);
	buf_free(&token);
	return rc == E_OK ? 0 : 1;
}
