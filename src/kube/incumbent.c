#include "kube/incumbent.h"

#include <string.h>

static const json_t *managers(const json_t *object)
{
	return json_object_get(
	    json_object_get(object, "metadata"), "managedFields");
}

static bool is_us(const json_t *manager)
{
	const char *who =
	    json_string_value(json_object_get(manager, "manager"));

	return who != NULL && strcmp(who, "quorate") == 0;
}

/* A field that another one writes is its own from then on; the label or signer
 * that both write stays ours, too (Kubernetes, "Server-Side Apply"). */
bool incumbent_was_ours(const json_t *object)
{
	const json_t *all = managers(object);

	for (size_t i = 0; i < json_array_size(all); i++)
		if (is_us(json_array_get(all, i)))
			return true;
	return false;
}

/* The signer is immutable, so its first writer stays one of its managers. */
bool incumbent_made_bundle(const json_t *bundle)
{
	const json_t *all = managers(bundle);

	for (size_t i = 0; i < json_array_size(all); i++) {
		const json_t *one = json_array_get(all, i);
		const json_t *spec =
		    json_object_get(json_object_get(one, "fieldsV1"), "f:spec");

		if (!is_us(one) &&
		    json_object_get(spec, "f:signerName") != NULL)
			return true;
	}
	return false;
}

void incumbent_has(struct incumbent *i, struct span roots)
{
	/* Without memory nobody vouches for us, and it stays. */
	buf_clear(&i->roots);
	buf_add_span(&i->roots, roots);
}

bool incumbent_is_there(const struct incumbent *i)
{
	return !i->gone && i->n > 0;
}

void incumbent_free(struct incumbent *i)
{
	buf_free(&i->roots);
}
