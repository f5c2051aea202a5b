#include "ca/model/suspension.h"

static size_t place_of(const struct suspensions *all, uint64_t node)
{
	size_t at = 0;

	while (at < all->n && all->v[at].node != node)
		at++;
	return at;
}

const struct suspension *suspensions_find(
    const struct suspensions *all, uint64_t node)
{
	size_t at = place_of(all, node);

	return at < all->n ? &all->v[at] : NULL;
}

bool suspensions_put(struct suspensions *all, struct suspension one)
{
	size_t at = place_of(all, one.node);

	if (at == CA_LIST_MAX)
		return false;
	if (at == all->n)
		all->n++;
	else if (all->v[at].since_ms < one.since_ms)
		one.since_ms = all->v[at].since_ms;
	all->v[at] = one;
	return true;
}

void suspensions_remove(struct suspensions *all, uint64_t node)
{
	size_t kept = 0;

	for (size_t i = 0; i < all->n; i++)
		if (all->v[i].node != node)
			all->v[kept++] = all->v[i];
	all->n = kept;
}

bool suspensions_read(struct suspensions *out, struct span row)
{
	struct reader in;

	reader_init(&in, row);
	out->changed = read_u64be(&in);
	for (out->n = 0; !in.bad && in.left > 0 && out->n < CA_LIST_MAX;
	     out->n++) {
		out->v[out->n].node = read_u64be(&in);
		out->v[out->n].since_ms = read_u64be(&in);
		out->v[out->n].index = read_u64be(&in);
	}
	return !in.bad && in.left == 0;
}

void suspensions_write(struct buf *row, const struct suspensions *all)
{
	buf_add_u64be(row, all->changed);
	for (size_t i = 0; i < all->n; i++) {
		buf_add_u64be(row, all->v[i].node);
		buf_add_u64be(row, all->v[i].since_ms);
		buf_add_u64be(row, all->v[i].index);
	}
}
