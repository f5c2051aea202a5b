/* play.h -- what the makers of fuzz_apply.c's entries share. */
#ifndef TESTS_FUZZ_PLAY_H
#define TESTS_FUZZ_PLAY_H

#include "../unit/pki/domain.h"
#include "ca/state/mem.h"
#include "fuzz.h"

#define ISSUED 8 /* serials that are remembered */

struct play {
	const struct domain *d;
	struct reader r;
	struct mem mem[2];
	struct ca *ca[2];
	struct ca_view *view; /* before the entry that is made */
	uint64_t now_ms, made;
	uint8_t issued[ISSUED][CA_SERIAL_LEN];
	uint8_t decided_on[SHA256_LEN]; /* an earlier chain value */
	struct buf last;                /* the entry before */
	struct buf crls[CA_BATCH_MAX];  /* what the commands borrow from */
};

/* Mostly v. */
static inline uint64_t nearly(struct play *p, uint64_t v)
{
	uint8_t how = read_u8(&p->r);

	if (how < 200)
		return v;
	switch (how % 5) {
	case 0: return v + 1;
	case 1: return v - 1;
	case 2: return 0;
	case 3: return UINT64_MAX;
	default: return read_u64be(&p->r);
	}
}

static inline unsigned pick(struct play *p, unsigned n)
{
	return read_u8(&p->r) % n;
}

static inline bool rarely(struct play *p)
{
	return read_u8(&p->r) >= 200;
}

static inline enum domain_sign way(struct play *p)
{
	return rarely(p) ? (enum domain_sign)pick(p, SIGN_WAYS) : SIGN_WELL;
}

static inline const char *host(struct play *p)
{
	static const char *const all[] = {
	    "a.example", "*.example", "node.example", "*"};

	return all[pick(p, sizeof(all) / sizeof(all[0]))];
}

static inline struct span identity(struct play *p)
{
	static const char *const all[] = {"spiffe://td/ns/app/sa/web",
	    "spiffe://td/ns/app/sa/db", "spiffe://td/ns/kube-system/sa/x",
	    "spiffe://other/ns/app/sa/web", ""};

	return span_str(all[pick(p, sizeof(all) / sizeof(all[0]))]);
}

static inline struct span pod(struct play *p)
{
	static const char *const all[] = {"", "pod-1", "pod-2"};

	return span_str(all[pick(p, 3)]);
}

static inline void key_id(
    const struct play *p, unsigned node, uint8_t out[CA_KEY_ID_LEN])
{
	MUST(pki_key_id(buf_span(&p->d->spki[KEY_ISSUER + node]), out, &err));
}

/* play_commands.c: an envelope of any operator commands. */
void make_admin(struct play *p, struct buf *out);

/* play_doors.c: the envelope that opens doors, and any entry of theirs. */
void doors_open(struct play *p, struct buf *out);
void make_at_door(struct play *p, struct buf *out);
void doors_strict(struct ca_profile *f); /* that envelope's profile, strict */

/* play_upstream.c; the command borrows from own, which is empty. */
void make_upstream(struct play *p, struct ca_admin *c, struct buf *own);
void make_upstream_crl(struct play *p, struct buf *out); /* an entry */

/* play_level_8.c.  Each addition of that level must be applied and refused. */
void make_level_8(struct play *p, struct buf *out);
void level_8_count(const struct ca_entry *en, bool refused);
int level_8_missing(void);

/* play_level_9.c, likewise. */
void make_level_9(struct play *p, struct buf *out);
void level_9_count(const struct ca_entry *en, bool refused);
int level_9_missing(void);

/* play_reached.c */
void reached_count(const struct ca_entry *en, const struct ca_result *r);
void reached_print(void);

#endif
