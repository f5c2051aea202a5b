/* policy.h -- The rows of policy.def, for code that treats every setting of the
 * policy alike.  Pure. */
#ifndef QUORATE_CA_POLICY_H
#define QUORATE_CA_POLICY_H

#include "ca/model/types.h"

/* What a setting means, and its type in struct ca_policy. */
enum setting_kind {
	SETTING_SECONDS,      /* uint64_t */
	SETTING_MILLISECONDS, /* uint64_t; users give whole seconds */
	SETTING_NUMBER,       /* uint64_t */
	SETTING_SIGNATURES,   /* uint32_t; 0 inherits admin_signatures */
	SETTING_FLAG,         /* bool */
	SETTING_CLUSTER,      /* struct span */
	SETTING_URL,          /* struct span */
	SETTING_LIST /* CA_LIST_MAX spans, and their count in MEMBER_n */
};

struct policy_setting {
	const char *name;
	enum setting_kind kind;
	const char *option; /* NULL: `policy set` cannot change it */
	size_t at;          /* the member's offset */
	const char *title;  /* in the table of `policy get` */
	/* In the compliance report and the web UI: what it is, and what they
	 * show in place of 0 or an empty value. */
	const char *label, *unset;
	/* Its clause in the audit trail, if it is set.  {} stands for the
	 * value, and {days} for a duration in whole days.  NULL: the trail's
	 * opening sentence has it. */
	const char *trail;
	/* Of text: what errors call one value, and its limit in a log entry. */
	const char *noun;
	size_t len_max;
	/* Of a list: what the option asks for, how many it takes, and the
	 * offset of MEMBER_n. */
	const char *items;
	size_t items_max, count_at;
};

enum policy_row {
#define SETTING(name, ...) POLICY_##name,
#include "ca/model/policy.def"
	POLICY_SETTINGS
};

extern const struct policy_setting policy_settings[POLICY_SETTINGS];

/* The outputs that scripts read, each of which has its own released order. */
enum policy_order { POLICY_IN_JSON, POLICY_IN_TABLE, POLICY_IN_TRAIL };

/* Lists every setting once. */
void policy_settings_in(
    enum policy_order order, const struct policy_setting *out[POLICY_SETTINGS]);

/* A setting has a number, which is 0 or 1 for a flag, or texts. */
struct policy_value {
	uint64_t number;
	const struct span *texts; /* they borrow from the policy */
	size_t texts_n;           /* 0 also for one text that is empty */
};

struct policy_value policy_value_get(
    const struct ca_policy *p, const struct policy_setting *s);

static inline bool policy_value_is_set(struct policy_value v)
{
	return v.number != 0 || v.texts_n > 0;
}

#endif
