#include "cli/kube/pool.h"

#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct kube_block {
	struct kube_block *next;
	max_align_t bytes[];
};

void *kube_pool_alloc(struct kube_pool *p, size_t size)
{
	struct kube_block *b = malloc(sizeof(*b) + size);

	if (b == NULL) {
		p->failed = true;
		return NULL;
	}
	b->next = p->blocks;
	p->blocks = b;
	return b->bytes;
}

/* A list's capacity is the least power of two that holds its rows. */
void *kube_pool_room(struct kube_pool *p, void *rows, size_t n, size_t size)
{
	void *grown;

	if ((n & (n - 1)) != 0)
		return rows;
	grown = kube_pool_alloc(p, (n > 0 ? 2 * n : 1) * size);
	if (grown != NULL && n > 0)
		memcpy(grown, rows, n * size);
	return grown;
}

const char *kube_pool_printf(struct kube_pool *p, const char *format, ...)
{
	va_list ap;
	char *text, *kept;
	int len;

	va_start(ap, format);
	len = vasprintf(&text, format, ap);
	va_end(ap);
	if (len < 0) {
		p->failed = true;
		return "";
	}
	if ((kept = kube_pool_alloc(p, (size_t)len + 1)) != NULL)
		memcpy(kept, text, (size_t)len + 1);
	free(text);
	return kept != NULL ? kept : "";
}

json_t *kube_pool_hold(struct kube_pool *p, json_t *value)
{
	if (p->held == NULL)
		p->held = json_array();
	if (value == NULL || json_array_append_new(p->held, value) == 0)
		return value;
	p->failed = true;
	return NULL;
}

void kube_pool_free(struct kube_pool *p)
{
	while (p->blocks != NULL) {
		struct kube_block *b = p->blocks;

		p->blocks = b->next;
		free(b);
	}
	json_decref(p->held);
	*p = (struct kube_pool){0};
}

bool kube_texts_have(struct kube_texts list, const char *text)
{
	KUBE_EACH(one, list)
		if (strcmp(*one, text) == 0)
			return true;
	return false;
}
