#include "ca/state/long_lived.h"

#define NAME "\001long-lived" /* no token can name such a pod */

void long_lived_name(uint8_t out[SHA256_LEN], struct span pod)
{
	struct sha256 h;

	sha256_init(&h);
	sha256_add(&h, NAME, sizeof(NAME));
	if (pod.len > 0)
		sha256_add(&h, pod.p, pod.len);
	sha256_end(&h, out);
}

enum code long_lived_next(const struct ca *ca, struct span pod, uint64_t from,
    struct record_row *out, struct err *e)
{
	uint8_t name[SHA256_LEN];
	enum code rc;

	long_lived_name(name, pod);
	while ((rc = index_next(ca, CA_T_POD, name, from, out, e)) == E_OK &&
	       !out->long_lived)
		from = out->record.index + 1;
	return rc;
}

/* Records' times only grow. */
enum code long_lived_first(const struct ca *ca, struct span pod,
    uint64_t since_ms, uint64_t more_s, struct record_row *out, struct err *e)
{
	const uint64_t life_ms = (CA_LONG_LIFE_MAX_S + more_s + 3600) * 1000;
	uint64_t from = 0, to = ca->meta.applied + 1;

	if (ca->meta.time_ms > life_ms && since_ms < ca->meta.time_ms - life_ms)
		since_ms = ca->meta.time_ms - life_ms;
	while (from < to) {
		uint64_t mid = from + (to - from) / 2;
		enum code rc = long_lived_next(ca, pod, mid, out, e);

		if (rc != E_OK && rc != E_NOTFOUND)
			return rc;
		if (rc == E_NOTFOUND || out->record.time_ms >= since_ms)
			to = mid;
		else
			from = out->record.index + 1;
	}
	return long_lived_next(ca, pod, from, out, e);
}

enum code long_lived_reach_back(
    const struct ca *ca, struct span pod, uint64_t *index, struct err *e)
{
	struct record_row row;
	enum code rc = long_lived_first(ca, pod, 0, 0, &row, e);

	if (rc == E_OK && row.record.index < *index)
		*index = row.record.index;
	return rc == E_NOTFOUND ? E_OK : rc;
}

/* ---- How many ---- */

enum code long_lived_count(struct ca *ca, struct err *e)
{
	uint8_t row[8];
	uint64_t n;
	enum code rc = meta_number(ca, META_LONG_LIVED, &n, e);

	return rc == E_OK ? state_put(ca, CA_T_META, span_str(META_LONG_LIVED),
				number_key(row, n + 1), e)
			  : rc;
}

enum code long_lived_agree(const struct ca *ca, uint64_t found, struct err *e)
{
	uint64_t n;
	enum code rc = meta_number(ca, META_LONG_LIVED, &n, e);

	if (rc != E_OK || n == found)
		return rc;
	return err_set(e, E_CORRUPT,
	    "%llu of the %llu long-lived certificates are present",
	    (unsigned long long)found, (unsigned long long)n);
}

enum code long_lived_check(const struct ca *ca, struct err *e)
{
	struct record_row row = {0};
	uint64_t found = 0;
	enum code rc;

	while ((rc = long_lived_next(
		    ca, SPAN_EMPTY, row.record.index + 1, &row, e)) == E_OK)
		found++;
	return rc == E_NOTFOUND ? long_lived_agree(ca, found, e) : rc;
}
