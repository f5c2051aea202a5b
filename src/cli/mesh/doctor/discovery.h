/* discovery.h -- Evaluates the discoverySelectors of Istio's mesh
 * configuration, which are Kubernetes LabelSelector objects.  Pure. */
#ifndef QUORATE_CLI_MESH_DOCTOR_DISCOVERY_H
#define QUORATE_CLI_MESH_DOCTOR_DISCOVERY_H

#include <stdbool.h>

#include <jansson.h>

/* Does istiod read the objects of a namespace with these labels? */
bool discovery_selects(const json_t *mesh_config, const json_t *labels);

#endif
