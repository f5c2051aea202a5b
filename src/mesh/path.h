/* path.h -- Finds out whether the path to a peer port drops large packets, as a
 * tunnel with a wrong MTU does.  Any thread. */
#ifndef QUORATE_MESH_PATH_H
#define QUORATE_MESH_PATH_H

#include <stdbool.h>

/* endpoint: a numeric "address:port".  True only if a large packet got no
 * answer and a small one then did.  Blocks for three seconds at most. */
bool mesh_path_drops_large(const char *endpoint);

#endif
