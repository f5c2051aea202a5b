/* config.h -- node.yaml: one table (config.def) from which the parser, the
 * help text and the manual are made. */
#ifndef QUORATE_DATADIR_CONFIG_H
#define QUORATE_DATADIR_CONFIG_H

#include "base/buf.h"
#include "base/log_event.h"
#include "base/protocols.def"

struct config_list {
	char **v;
	size_t n;
};

enum config_reads { READS_SAFE, READS_LEASE };
enum config_role { ROLE_ISSUER, ROLE_WITNESS };

/* One more, copied. */
enum code config_list_add(
    struct config_list *l, const char *s, struct err *e) MUST_CHECK;
void config_list_free(struct config_list *l);

/* Every string is owned and never NULL; config_free frees them. */
struct config {
#define CONFIG_TEXT char *
#define CONFIG_NAME char *
#define CONFIG_IP char *
#define CONFIG_COUNT uint64_t
#define CONFIG_PORT uint16_t
#define CONFIG_MS uint64_t
#define CONFIG_SIZE uint64_t /* bytes */
#define CONFIG_LIST struct config_list
#define CONFIG_LEVEL enum log_level
#define CONFIG_FORMAT enum log_format
#define CONFIG_READS enum config_reads
#define CONFIG_ROLE enum config_role
#define CONFIG_BOOL unsigned /* 0 or 1 */
#define KEY(field, section, key, kind, def, min, max, help) CONFIG_##kind field;
#include "config/config.def"
#undef KEY
};

/* Defaults of the table; what has none is empty.  E_NOMEM. */
enum code config_init(struct config *c, struct err *e) MUST_CHECK;
void config_free(struct config *c); /* an all-zero struct is fine */

/* Read and check a file: c is complete, mesh_address and api_addresses filled
 * in.  E_NOTFOUND; E_INVAL names file, line, key and the range allowed.
 * On an error c is empty. */
enum code config_load(
    struct config *c, const char *path, struct err *e) MUST_CHECK;
/* The same for text at hand; name stands for the file in errors. */
enum code config_parse(struct config *c, struct span text, const char *name,
    struct err *e) MUST_CHECK;

/* Only what the text, or the file, says: not checked, and nothing filled in. */
enum code config_read(struct config *c, struct span text, const char *name,
    struct err *e) MUST_CHECK;
enum code config_read_file(
    struct config *c, const char *path, struct err *e) MUST_CHECK;

/* The file's log.format, even if other keys are wrong, for reporting that they
 * are.  LOG_TEXT if the file is unreadable or is not YAML. */
enum log_format config_log_format(const char *path);

/* Set one key by its full name ("raft.heartbeat_ms"); a list: one more row. */
enum code config_set(struct config *c, const char *name, const char *value,
    struct err *e) MUST_CHECK;
/* A node's: with rows "KEY=VALUE" that its operator gave; checked.  *c is to be
 * freed also after an error. */
enum code config_make(struct config *c, const char *trust_domain,
    const char *cluster, const char *const *set, size_t n,
    struct err *e) MUST_CHECK;
/* What only several keys together show, and the derived defaults. */
enum code config_check(struct config *c, struct err *e) MUST_CHECK;
/* Do both have the same value for the key with that full name? */
bool config_agree(
    const struct config *a, const struct config *b, struct span name);
/* Write node.yaml: required keys and what differs from its default. */
enum code config_save(
    const struct config *c, const char *path, struct err *e) MUST_CHECK;

/* The table for people. */
enum config_form { CONFIG_FORM_HELP, CONFIG_FORM_MARKDOWN, CONFIG_FORM_MAN };
bool config_print(struct buf *out, enum config_form form);

uint32_t config_doors_shut(const struct config *c); /* enum ca_door */

#endif
