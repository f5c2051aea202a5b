/* history_file.h -- Keeps the web UI's last hour across a clean stop.  The file
 * decides nothing, so a missing or damaged one is only an empty chart.  The
 * node loop's thread. */
#ifndef QUORATE_NODE_OBSERVE_HISTORY_FILE_H
#define QUORATE_NODE_OBSERVE_HISTORY_FILE_H

struct node;

void history_file_load(struct node *n);
void history_file_save(const struct node *n);

#endif
