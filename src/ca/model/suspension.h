/* suspension.h -- The nodes whose issuers the mesh refuses (ADR 109).  Level 9.
 * Pure. */
#ifndef QUORATE_CA_MODEL_SUSPENSION_H
#define QUORATE_CA_MODEL_SUSPENSION_H

#include "base/buf.h"
#include "ca/model/sizes.h"

/* The command that suspends nodes, or lifts their suspension. */
struct ca_suspend {
	uint64_t nodes[CA_LIST_MAX];
	size_t n;
	/* In a lift: it is void if one of them was suspended after this entry.
	 */
	uint64_t index;
};

struct suspensions {
	struct suspension {
		uint64_t node, since_ms;
		uint64_t index; /* of the last entry that ordered it; or 0 */
	} v[CA_LIST_MAX];
	size_t n;
	uint64_t changed; /* the index of the last suspension or lift; or 0 */
};

/* NULL: that node is not among them. */
const struct suspension *suspensions_find(
    const struct suspensions *all, uint64_t node);
/* If the node is among them, it keeps the earlier time and gets the new index.
 * False: there is no room. */
bool suspensions_put(struct suspensions *all, struct suspension one);
void suspensions_remove(struct suspensions *all, uint64_t node);

/* False: the row is malformed. */
bool suspensions_read(struct suspensions *out, struct span row);
/* A failure shows in buf_check(row). */
void suspensions_write(struct buf *row, const struct suspensions *all);

#endif
