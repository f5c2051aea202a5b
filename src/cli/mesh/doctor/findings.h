/* findings.h -- The result of `quorate doctor`: a row for each component, and
 * findings.  Equal findings of many components are one finding.  The JSON is
 * described in docs/how-to/check-a-mesh.md. */
#ifndef QUORATE_CLI_DOCTOR_FINDINGS_H
#define QUORATE_CLI_DOCTOR_FINDINGS_H

#include <jansson.h>

#include "cli/cli.h"
#include "cli/kube/pool.h"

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

struct finding {
	size_t number; /* its place in the list, from 1 */
	const char *check, *message, *fix;
	enum severity severity;
	struct kube_texts affects, commands;
};

struct finding_list {
	struct finding **v;
	size_t n;
};

/* A row of the report. */
struct component {
	const char *kind, *ns, *name;
	struct kube_texts versions, ca_addresses;
	const char *certificates; /* "": no subject has been added yet */
	enum enforced enforced;
	struct finding_list findings;
};

struct findings {
	struct {
		struct component *v;
		size_t n;
	} rows;
	struct finding_list findings;
	json_t *federation; /* a row for each federated trust domain */
	struct kube_pool pool;
	json_t *index; /* private: finds rows and findings, and repetitions */
	bool failed;   /* memory ran out */
};

extern const char *const enforced_words[], *const severity_words[];

void findings_init(struct findings *r);
void findings_free(struct findings *r);

void subject_limit(struct subject *s, enum enforced at_best);
/* Returns the finding, which is the report's; NULL if memory ran out.  s is
 * NULL if the finding concerns no single component. */
struct finding *findings_find(struct findings *r, struct subject *s,
    const struct check *c, const char *fmt, ...) PRINTF_LIKE(4, 5);
/* Adds a shell command to the fix, unless it is there.  Frees the buffer. */
void findings_command(
    struct findings *r, struct finding *finding, struct buf *command);
/* s depends on these rows: all of a kind or, if there is one, that with the
 * name.  It gets their results and findings.  False: there are none. */
bool findings_inherit(
    struct findings *r, struct subject *s, const char *kind, const char *name);
/* s is judged: its result goes into its row. */
void findings_add(struct findings *r, const struct subject *s);

size_t findings_count(const struct findings *r, enum severity severity);
/* For programs.  The caller drops them.  NULL: out of memory. */
json_t *findings_rows_json(const struct findings *r);
json_t *findings_json(const struct findings *r);
/* For people.  Unless `all`, long lists are shortened. */
void findings_print(FILE *f, const struct findings *r, bool all);

#endif
