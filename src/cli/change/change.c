#include "cli/change/change.h"

#include <stdlib.h>

#include "cli/change/draft.h"

enum code change_open(
    struct cli_args *a, const struct change_steps *steps, struct err *e)
{
	if ((a->change = calloc(1, sizeof(*a->change))) == NULL)
		return err_nomem(e);
	a->change->steps = steps;
	for (size_t i = 0; i < SESSION_COMMANDS; i++)
		a->change->commands[i].force = cli_flag(a, "--force");
	return E_OK;
}

void change_close(struct cli_args *a)
{
	if (a->change == NULL)
		return;
	draft_free(a->change->draft);
	buf_free(&a->change->optional);
	buf_free(&a->change->reach.delivered);
	free(a->change->reach.nodes);
	free(a->change->reach.enforcement);
	free(a->change);
	a->change = NULL;
}
