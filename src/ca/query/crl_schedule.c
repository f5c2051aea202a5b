#include "ca/query/crl_schedule.h"

#define HOUR_S 3600ULL
#define DAY_S (24 * HOUR_S)
/* A CRL that lasts longer is an offline CA's, which people have to make. */
#define AUTOMATIC_LIFE_S (45 * DAY_S)
#define EARLIEST_S (30 * DAY_S)
#define FETCH_S 600 /* for a published CRL to reach the log */

static uint64_t least(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

/* A life a little above a day, a week or a month is that period and an overlap.
 * A very small excess is only a backdated thisUpdate. */
static uint64_t implied_period_s(uint64_t life_s)
{
	static const uint64_t periods[] = {
	    31 * DAY_S, 14 * DAY_S, 7 * DAY_S, DAY_S, HOUR_S};

	for (size_t i = 0; i < sizeof(periods) / sizeof(periods[0]); i++)
		if (life_s >= periods[i] + periods[i] / 24)
			return periods[i];
	return 0;
}

/* The second longest, so that one late CRL does not become the schedule. */
static uint64_t seen_period_s(
    const struct ca_upstream_crl *row, uint64_t life_s)
{
	uint64_t first_s = 0, second_s = 0;

	for (size_t i = 0; row != NULL && i < CA_CRL_AGES; i++) {
		uint64_t age_s = row->ages_s[i];

		if (age_s >= life_s || age_s <= second_s)
			continue;
		second_s = least(first_s, age_s);
		first_s = first_s > age_s ? first_s : age_s;
	}
	return second_s != 0 ? second_s : first_s;
}

static uint64_t expected_s(
    const struct ca_crl_facts *c, const struct ca_upstream_crl *row)
{
	uint64_t life_s = c->next_s - c->this_s;
	uint64_t implied_s = implied_period_s(life_s),
		 seen_s = seen_period_s(row, life_s);

	if (c->publish_s > c->this_s && c->publish_s < c->next_s)
		return c->publish_s;
	return c->this_s + (seen_s > implied_s ? seen_s : implied_s);
}

/* When a quarter of its life is left, and a quarter of the overlap has passed.
 */
uint64_t crl_overdue_s(
    const struct ca_crl_facts *c, const struct ca_upstream_crl *row)
{
	uint64_t life_s = c->next_s - c->this_s;
	uint64_t at_s = c->next_s - least(life_s / 4, EARLIEST_S);
	uint64_t due_s = expected_s(c, row), overlap_s = c->next_s - due_s;

	due_s += overlap_s / 4 > FETCH_S ? overlap_s / 4
					 : least(overlap_s / 2, FETCH_S);
	return life_s <= AUTOMATIC_LIFE_S && due_s > at_s ? due_s : at_s;
}
