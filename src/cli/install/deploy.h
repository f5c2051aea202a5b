/* deploy.h -- The files of deploy/helm and deploy/istio, which the build puts
 * into the command (tools/embed.sh). */
#ifndef QUORATE_CLI_INSTALL_DEPLOY_H
#define QUORATE_CLI_INSTALL_DEPLOY_H

#include "base/buf.h"

struct deploy_file {
	const char *path; /* below deploy/ */
	struct span text;
};
/* Ends with a NULL path. */
extern const struct deploy_file deploy_files[];

#endif
