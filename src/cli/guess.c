/* guess.c -- See guess.h. */
#include "cli/guess.h"

#include <string.h>

#define WORD_MAX 40
#define SUGGESTED_MAX 3

static const struct guess guesses[] = {
    {"|ui|web|webui|web-ui|gui|dashboard|console|open|login|", "page"},
    {"|backup|back-up|backups|dump|", "snapshot save"},
    {"|health|info|alarms|alerts|leader|quorum|top|cluster status|"
     "member status|",
	"status"},
    {"|check|diagnose|analyze|debug|validate|", "doctor"},
    {"|node|nodes|members|peers|raft|", "member list"},
    {"|certs|certificate|certificates|ls|search|", "cert list"},
    {"|inspect|describe|get|", "cert show"},
    {"|issue|enroll|csr|cert issue|cert create|cert request|cert sign|"
     "cert renew|",
	"request"},
    {"|block|ban|deny|cert revoke|", "revoke"},
    {"|unblock|unrevoke|lift|", "revoke --lift"},
    {"|blocks|revoked|revocations|", "blocked or cert list --revoked"},
    {"|approve|", "sign or issuer approve"},
    {"|install|setup|bootstrap|create|new|", "init"},
    {"|ca|roots|root show|root list|root get|trust bundle|trust list|",
	"bundle"},
    {"|crls|", "crl"},
    {"|config|settings|", "policy get"},
    {"|user|users|admin|admins|whoami|", "operator list"},
    {"|role|roles|", "profile list"},
    {"|history|events|logs|log list|log show|", "audit or log follow"},
    {"|federation|", "federate list"},
    {"|demo|", "dev"},
    {"|start|run|serve|server|agent|daemon|", "dev or " GUESS_DAEMON},
    {"|renew|", "request or root renew"},
    {"|delete|rm|", "member remove or revoke"},
    {"|member add|member join|cluster join|", "join or issuer approve"},
    {"|update|", "upgrade status"},
};

/* Verbs that other tools use for one another. */
static const char *const synonyms[] = {
    "|show|get|view|describe|inspect|",
    "|list|ls|get|show|view|status|",
    "|remove|rm|delete|del|",
    "|add|create|new|save|take|generate|",
    "|set|create|add|edit|update|",
    "|find|search|",
};

const struct guess *guess_row(size_t i)
{
	return i < sizeof(guesses) / sizeof(guesses[0]) ? &guesses[i] : NULL;
}

static bool is_among(const char *words, const char *alternatives)
{
	char cell[2 * WORD_MAX + 3];

	return strchr(words, '|') == NULL &&
	       snprintf(cell, sizeof(cell), "|%s|", words) <
		   (int)sizeof(cell) &&
	       strstr(alternatives, cell) != NULL;
}

static const char *look_up(const char *words)
{
	for (size_t i = 0; guess_row(i) != NULL; i++)
		if (is_among(words, guesses[i].typed))
			return guesses[i].meant;
	return NULL;
}

/* "issuer rotate or root rotate" for "rotate"; or "". */
static void families_with(const char *verb, char out[NEAR_SIZE])
{
	size_t n = 0, at = 0;

	out[0] = '\0';
	for (size_t i = 0; cli_family(i) != NULL; i++)
		for (const struct cli_command *c = cli_family(i);
		     c->family != NULL && n < SUGGESTED_MAX && at < NEAR_SIZE;
		     c++)
			if (c->verb != NULL && strcmp(c->verb, verb) == 0)
				at += (size_t)snprintf(out + at, NEAR_SIZE - at,
				    "%s%s %s", n++ > 0 ? " or " : "", c->family,
				    verb);
}

const char *guess_command(const char *word, char out[NEAR_SIZE])
{
	struct near n = {.word = word, .best = look_up(word)};
	char commands[NEAR_SIZE];

	families_with(word, commands);
	if (n.best == NULL && commands[0] != '\0')
		n.best = commands;
	if (n.best != NULL)
		return near_hint(&n, out);
	for (size_t i = 0; cli_family(i) != NULL; i++)
		near_try(&n, cli_family(i)->family);
	return near_hint(&n, out);
}

static const char *synonym_in(
    const struct cli_command *family, const char *verb)
{
	for (size_t i = 0; i < sizeof(synonyms) / sizeof(synonyms[0]); i++)
		for (const struct cli_command *c = family; c->family != NULL;
		     c++)
			if (is_among(verb, synonyms[i]) &&
			    is_among(c->verb, synonyms[i]))
				return c->verb;
	return NULL;
}

const char *guess_verb(
    const struct cli_command *family, const char *verb, char out[NEAR_SIZE])
{
	char words[2 * WORD_MAX], command[NEAR_SIZE];
	struct near n = {.word = verb};
	const char *meant;

	(void)snprintf(words, sizeof(words), "%s %s", family->family, verb);
	if ((meant = look_up(words)) != NULL) {
		(void)snprintf(command, sizeof(command), "quorate %s", meant);
		n.best = command;
	} else if ((n.best = synonym_in(family, verb)) == NULL) {
		for (; family->family != NULL; family++)
			near_try(&n, family->verb);
	}
	return near_hint(&n, out);
}
