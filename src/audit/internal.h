/* internal.h -- what the files of src/audit share. */
#ifndef QUORATE_AUDIT_INTERNAL_H
#define QUORATE_AUDIT_INTERNAL_H

#include "audit/audit.h"

struct audit_event {
	enum audit_type type;
	char id[80];
	uint64_t node;      /* whose own it is; 0: it is logged */
	uint64_t time_ms;   /* 0: not known */
	struct buf message; /* for people */
	json_t *data;
};
/* Takes message and data.  NULL: memory is short. */
json_t *audit_event_end(struct audit_event *ev, struct span trust_domain);

#endif
