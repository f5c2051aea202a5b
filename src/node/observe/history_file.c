/* history_file.c -- Reads and writes node/history.bin. */
#include "node/observe/history_file.h"

#include "base/log_event.h"
#include "node/core/node.h"

void history_file_load(struct node *n)
{
	struct buf file = {0};
	struct err e = {0};
	enum code rc = datadir_get(n->dir, DATADIR_HISTORY, &file, &e);

	if (rc == E_OK)
		(void)history_read(&n->history, buf_span(&file));
	else if (rc != E_NOTFOUND)
		log_event(EV_history_not_kept, "why=\"%s\"", e.text);
	buf_free(&file);
}

void history_file_save(const struct node *n)
{
	struct buf file = {0};
	struct err e = {0};

	history_write(&n->history, &file);
	if (buf_check(&file, &e) != E_OK ||
	    datadir_put(n->dir, DATADIR_HISTORY, buf_span(&file), 0600, &e) !=
		E_OK)
		log_event(EV_history_not_kept, "why=\"%s\"", e.text);
	buf_free(&file);
}
