/* report.h -- The result of `quorate doctor`: a row for each component, and
 * findings.  Equal findings of many components are one finding.  The JSON is
 * described in docs/how-to/check-a-mesh.md. */
#ifndef QUORATE_CLI_DOCTOR_REPORT_H
#define QUORATE_CLI_DOCTOR_REPORT_H

#include <jansson.h>

#include "cli/cli.h"

/* Whether revocation is enforced.  Of two results for one proxy, the later one
 * in this list counts. */
enum enforced { ENFORCED_YES, ENFORCED_PARTLY, ENFORCED_UNKNOWN, ENFORCED_NO };

enum severity { SEVERITY_PROBLEM, SEVERITY_UNKNOWN, SEVERITY_NOTE };

struct check {
	const char *name; /* stable: programs match it */
	enum severity severity;
	enum enforced effect;
	bool no_certificate; /* the component gets none */
	const char *fix;     /* in words; commands are added to the finding */
};

/* What is being judged.  Subjects of the same kind, namespace and name share a
 * row.  The texts are borrowed. */
struct subject {
	const char *kind, *ns, *name;
	const char *certificates; /* where they come from */
	const char *ca_address;   /* NULL: it has none of its own */
	const char *version;      /* NULL or "": not known */
	enum enforced enforced;
};

struct report {
	json_t *rows, *findings;
	json_t *index; /* private: finds rows and findings, and repetitions */
	bool failed;   /* memory ran out */
};

void report_init(struct report *r);
void report_free(struct report *r);

void subject_limit(struct subject *s, enum enforced at_best);
/* Returns the finding, which is the report's; NULL if memory ran out.  s is
 * NULL if the finding concerns no single component. */
json_t *report_find(struct report *r, struct subject *s, const struct check *c,
    const char *fmt, ...) PRINTF_LIKE(4, 5);
/* Adds a shell command to the fix, unless it is there.  Frees the buffer. */
void report_command(struct report *r, json_t *finding, struct buf *command);
/* s depends on these rows: all of a kind or, if there is one, that with the
 * name.  It gets their results and findings.  False: there are none. */
bool report_inherit(
    struct report *r, struct subject *s, const char *kind, const char *name);
/* s is judged: its result goes into its row. */
void report_add(struct report *r, const struct subject *s);

size_t report_count(const struct report *r, enum severity severity);
/* For people.  Unless `all`, long lists are shortened. */
void report_print(FILE *f, const struct report *r, bool all);

#endif
