/* mounts.h -- The names that node.yaml gives to the mounts of Vault's API. */
#ifndef QUORATE_CONFIG_MOUNTS_H
#define QUORATE_CONFIG_MOUNTS_H

#include "config/config.h"

/* Checks them, and drops the slashes around each name and the "auth/" before
 * that of a login method.  E_INVAL. */
enum code config_mounts_check(struct config *c, struct err *e) MUST_CHECK;

#endif
