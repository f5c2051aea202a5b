/* confine.h -- what the node process still reaches once its signer runs. */
#ifndef QUORATE_NODE_CONFINE_H
#define QUORATE_NODE_CONFINE_H

#include <stdbool.h>

#include "base/err.h"

/* By Landlock and seccomp: DIR/node, publish_dir and audit_dir (made if not
 * there;
 * "": none) can be read and written, credentials, kubeconfigs and web_dir
 * (folders; "": none) and the system's libraries and configuration be read.  Nothing
 * else can be opened,
 * DIR/signer and node.yaml neither; no program be run, no symbolic link be
 * made, no file change hands, no process outside be traced.  Holds for this
 * thread and all that it starts, for good: call it before there is another.
 *
 * *confined false: this kernel has no Landlock, and the process can all that
 * its user can.  E_INVAL: one of those folders contains DIR/signer or
 * an external seal key, or one that is written lies in DIR/signer. */
enum code confine(const char *dir, const char *publish_dir,
    const char *audit_dir, const char *credentials, const char *kubeconfigs,
    const char *web_dir, bool *confined, struct err *e) MUST_CHECK;

#endif
