/* footprint.h -- What one command writes, and which later writes void it.  Only
 * for related.c and its two tables. */
#ifndef QUORATE_CA_FOOTPRINT_H
#define QUORATE_CA_FOOTPRINT_H

#include "ca/ca.h"

enum topic {
	PROFILE,
	CLUSTER,
	TOKEN_KEYS,
	POLICY,
	OPERATOR,
	NODE,
	ADDRESS,
	VOTERS,
	ISSUERS,
	ISSUING, /* a node stops issuing */
	ROOT,
	ROOT_CRL,
	FOREIGN,
	EVERYTHING,
};

/* One object of a topic; without a name and an id, all of them. */
struct subject {
	enum topic topic;
	struct span name;
	uint64_t id;
	bool but; /* only in what is read: all except that one */
};

struct footprint {
	struct subject written[4];            /* a removal has the most */
	struct subject read[CA_LIST_MAX + 2]; /* a profile has the most */
	size_t written_n, read_n;
};

static inline struct subject all(enum topic topic)
{
	return (struct subject){.topic = topic};
}

static inline struct subject named(enum topic topic, struct span name)
{
	return (struct subject){.topic = topic, .name = name};
}

static inline struct subject numbered(enum topic topic, uint64_t id)
{
	return (struct subject){.topic = topic, .id = id};
}

static inline void reads(struct footprint *f, struct subject s)
{
	f->read[f->read_n++] = s;
}

/* The command ends it, whatever it has become since the signers saw it. */
static inline void ends(struct footprint *f, struct subject s)
{
	f->written[f->written_n++] = s;
}

static inline void writes(struct footprint *f, struct subject s)
{
	ends(f, s);
	reads(f, s);
}

/* These add to *f.  v: the current view. */
void footprint_at_8(
    struct footprint *f, const struct ca_view *v, const struct ca_admin *c);
void footprint_at_9(
    struct footprint *f, const struct ca_view *v, const struct ca_admin *c);

#endif
