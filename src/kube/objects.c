/* objects.c -- which of them is not as it should be; objects_write.c mends it.
 *
 * Contents are read back only in the API server's answer to a write.  That has
 * the object's new version; as long as the version that is seen there is this one,
 * nobody else has written.  What is written anew although it was right changes
 * nothing, and no version, so in doubt it is written. */
#include "kube/objects_internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "base/clock.h"
#include "base/list.h"
#include "base/log_event.h"
#include "base/sha256.h"
#include "base/shown.h"

/* ---- Namespaces ---- */

/* Where it is, or belongs. */
static size_t place_at(const struct objects *o, const char *name)
{
	size_t from = 0, to = o->n;

	while (from < to) {
		size_t mid = from + (to - from) / 2;

		if (strcmp(o->places[mid].name, name) < 0)
			from = mid + 1;
		else
			to = mid;
	}
	return from;
}

struct place *objects_place(const struct objects *o, const char *name)
{
	size_t i = name != NULL ? place_at(o, name) : o->n;

	return i < o->n && strcmp(o->places[i].name, name) == 0 ? &o->places[i]
								: NULL;
}

/* Only a CA in the selected namespaces is the incumbent: the others may belong
 * to another mesh, which stays. */
static void count_kept(struct objects *o, struct place *p, enum kind kind)
{
	struct incumbent *i =
	    &o->incumbents[kind == CRL_MAP ? CRL_MAP : ROOT_MAP];
	struct copy *c = &p->copies[kind];
	bool kept = c->foreign && p->scope == SCOPE_SELECTED;

	if (kind != CRL_MAP && (kept || c->kept))
		o->judge_ms = 0;
	i->n += (size_t)kept - (size_t)c->kept;
	c->kept = kept;
	if (kept && kind != CRL_MAP && !i->gone)
		incumbent_has(i, buf_span(&p->roots));
}

const char *objects_content(const json_t *object, enum kind kind)
{
	const char *key = object_kinds[kind].key;

	return json_string_value(
	    json_object_get(json_object_get(object, key ? "data" : "spec"),
		key ? key : "trustBundle"));
}

/* A manager of the content that is this program, or that is not; or NULL.  All
 * who wrote the same value share it (Kubernetes, "Server-Side Apply"). */
static const char *manager(const json_t *metadata, enum kind kind, bool us)
{
	const char *part =
	    object_kinds[kind].signer != NULL ? "f:spec" : "f:data";
	char field[40];
	const json_t *all = json_object_get(metadata, "managedFields");

	snprintf(field, sizeof(field), "f:%s",
	    object_kinds[kind].signer != NULL ? "trustBundle"
					      : object_kinds[kind].key);
	for (size_t i = 0; i < json_array_size(all); i++) {
		const json_t *one = json_array_get(all, i);
		const char *who =
		    json_string_value(json_object_get(one, "manager"));
		const json_t *fields =
		    json_object_get(json_object_get(one, "fieldsV1"), part);

		if (who != NULL && (strcmp(who, MANAGER) == 0) == us &&
		    json_object_get(fields, field) != NULL)
			return who;
	}
	return NULL;
}

static const char *annotation(const json_t *metadata, const char *name)
{
	return json_string_value(
	    json_object_get(json_object_get(metadata, "annotations"), name));
}

uint64_t objects_sum(struct span pem)
{
	uint8_t sum[SHA256_LEN];

	sha256_of(sum, pem);
	return get_u64be(sum);
}

const char *objects_sum_text(char out[SUM_ROOM], uint64_t sum)
{
	snprintf(out, SUM_ROOM, "%016llx", (unsigned long long)sum);
	return out;
}

/* A backup may lose the field managers, but keeps the annotations.  Roots that
 * another CA has written since then have another sum. */
static bool has_our_roots(const json_t *object, const char *roots)
{
	const char *said =
	    annotation(json_object_get(object, "metadata"), ROOTS_SUM);
	char sum[SUM_ROOM];

	return said != NULL && roots != NULL &&
	       strcmp(said, objects_sum_text(sum, objects_sum(span_str(roots)))) == 0;
}

/* Whose is this object?  NULL: it is not there.  by: its other manager. */
static void set_owner(struct objects *o, struct place *p, enum kind kind,
    const json_t *object, const char *by)
{
	struct copy *c = &p->copies[kind];
	const char *roots = objects_content(object, kind);
	bool was_ours = incumbent_was_ours(object);

	if (!object_kinds[kind].is_istio_s ||
	    (kind < MAPS) == (p->name[0] == '\0'))
		return;
	/* A bundle of ours says nothing: the mesh may not read it. */
	if (kind == ISTIO_BUNDLE)
		o->bundle_inherited = incumbent_made_bundle(object);
	else if (was_ours)
		o->incumbents[kind].gone = true;
	c->ours =
	    (was_ours && by == NULL) ||
	    (kind == CRL_MAP && manager(json_object_get(object, "metadata"),
				    kind, true) != NULL);
	c->foreign = object != NULL && !was_ours && by != NULL;
	if (kind != CRL_MAP) {
		c->restored = has_our_roots(object, roots);
		buf_free(&p->roots);
		if (c->foreign && roots != NULL &&
		    !o->incumbents[ROOT_MAP].gone)
			buf_add_str(&p->roots, roots);
	}
	count_kept(o, p, kind);
}

static void place_drop(struct objects *o, size_t i)
{
	for (enum kind k = 0; k < MAPS; k++)
		set_owner(o, &o->places[i], k, NULL, NULL);
	buf_free(&o->places[i].why);
	memmove(&o->places[i], &o->places[i + 1],
	    (--o->n - i) * sizeof(o->places[0]));
}

/* NULL if memory is short, or it is no name: then the next list brings it
 * again. */
static struct place *place_add(struct objects *o, const char *name)
{
	struct place *list = list_grow(o->places, o->n, &o->cap, sizeof(*list));
	struct place *p;
	size_t i;

	if (list == NULL)
		return NULL;
	o->places = list;
	if (strlen(name) >= sizeof(p->name))
		return NULL;
	i = place_at(o, name);
	p = &list[i];
	memmove(p + 1, p, (o->n++ - i) * sizeof(*p));
	*p = (struct place){0};
	snprintf(p->name, sizeof(p->name), "%s", name);
	for (int k = 0; k < KINDS; k++)
		p->copies[k].due = true;
	return p;
}

static void namespaces_begun(void *arg)
{
	struct objects *o = arg;

	for (size_t i = 1; i < o->n; i++)
		o->places[i].found = false;
}

static void namespace_seen(void *arg, const json_t *object, bool gone)
{
	struct objects *o = arg;
	const json_t *metadata = json_object_get(object, "metadata");
	const char *name = watch_name(object, "name");
	struct place *p = objects_place(o, name);
	enum scope was = p != NULL ? p->scope : SCOPE_SELECTED;

	if (gone && p != NULL)
		place_drop(o, place_at(o, name));
	if (gone || name == NULL)
		return;
	if (p == NULL)
		p = place_add(o, name);
	if (p == NULL)
		return;
	p->found = true;
	p->ending = json_object_get(metadata, "deletionTimestamp") != NULL;
	p->scope =
	    scope_of(&o->rules, name, json_object_get(metadata, "labels"));
	for (enum kind k = 0; k < MAPS && p->scope != was; k++)
		count_kept(o, p, k);
}

static void namespaces_listed(void *arg)
{
	struct objects *o = arg;

	for (size_t i = o->n; i-- > 1;)
		if (!o->places[i].found)
			place_drop(o, i);
}

/* ---- What others do to them ---- */

/* Two programs that each put right what the other did would go on without end:
 * this one takes its time, a minute in the end. */
void objects_contested(struct objects *o, const struct place *p, struct copy *c,
    enum kind kind, const char *by)
{
	uint64_t now = clock_mono_ms();
	char help[200] = "";

	if (now - c->contested_ms > CONTEST_MS)
		c->contests = 0;
	c->contested_ms = now;
	if (c->contests > 0)
		c->retry_ms =
		    now + (1000ULL << (c->contests < 6 ? c->contests : 6));
	c->contests++;
	log_event(EV_object_overwritten, "namespace=%s name=%s by=\"%.60s\"",
	    p->name, object_kinds[kind].name, by);
	if (c->contests < 2)
		return;
	o->rival_ms = now;
	if (strcmp(by, "pilot-discovery") == 0)
		snprintf(help, sizeof(help),
		    ": set pilot.env.ENABLE_CA_SERVER=false for that istiod "
		    "(kubectl get deployments -A -l app=istiod); if it uses "
		    "a CA from quorate issuer delegate, %s",
		    kind == CRL_MAP ? "set PILOT_ENABLE_CA_CRL=false"
				    : "delegate again and restart it");
	else if (strcmp(by, OTHER_NODE) == 0)
		snprintf(help, sizeof(help),
		    ": check that the quorate nodes in this cluster can "
		    "reach each other");
	else if (kind == ROOT_MAP)
		snprintf(help, sizeof(help),
		    ": if that is istio-csr, set the chart value "
		    "protocolsOnly=true, then delete the ConfigMaps %s and %s "
		    "in all namespaces",
		    object_kinds[ROOT_MAP].name, object_kinds[CRL_MAP].name);
	snprintf(o->rival, sizeof(o->rival),
	    "\"%.40s\" keeps overwriting %s, most recently in namespace "
	    "\"%.63s\"%s",
	    by, object_kinds[kind].name, p->name, help);
}

static void copies_begun(void *arg)
{
	struct follower *f = arg;

	for (size_t i = 0; i < f->o->n; i++)
		f->o->places[i].copies[f->kind].found = false;
}

/* INDEX, or INDEX.CORPORATE. */
static void take_age(struct copy *c, const json_t *metadata)
{
	const char *text = annotation(metadata, CRL_INDEX);
	const char *sum = annotation(metadata, CRL_SUM);
	char *end = NULL;

	c->crl_sum = sum != NULL ? strtoull(sum, NULL, 16) : 0;
	c->crl_index = text != NULL ? strtoull(text, &end, 10) : 0;
	c->unlogged =
	    end != NULL && *end == '.' ? strtoull(end + 1, NULL, 10) : 0;
}

static void copy_seen(void *arg, const json_t *object, bool gone)
{
	struct follower *f = arg;
	const json_t *metadata = json_object_get(object, "metadata");
	const char *in = watch_name(object, "namespace");
	const char *version =
	    json_string_value(json_object_get(metadata, "resourceVersion"));
	const char *by = manager(metadata, f->kind, false);
	struct place *p = objects_place(f->o, in != NULL ? in : "");
	struct copy *c = p == NULL ? NULL : &p->copies[f->kind];

	if (c == NULL)
		return; /* it is written when its namespace is seen */
	set_owner(f->o, p, f->kind, gone ? NULL : object, by);
	c->found = !gone;
	take_age(c, f->kind == CRL_MAP ? metadata : NULL);
	/* A backup may lose the field managers, but keeps our annotation. */
	if (c->foreign && c->crl_index != 0)
		c->ours = f->o->restored = true;
	f->o->restored |= annotation(metadata, RESTORED) != NULL;
	snprintf(c->seen, sizeof(c->seen), "%s",
	    gone || version == NULL ? "" : version);
	c->touched = true;
	if (c->asked || strcmp(c->seen, c->written) == 0)
		return; /* on_put looks again */
	c->due = true;
	if (gone || f->o->rests || c->written[0] == '\0' ||
	    objects_may_be_newer(f->o, p, f->kind) ||
	    !objects_belongs(f->o, p, f->kind))
		return;
	if (by != NULL)
		objects_contested(f->o, p, c, f->kind, by);
	else /* on_put finds out whether its content is another */
		memcpy(c->doubted, c->seen, sizeof(c->doubted));
}

static void copies_listed(void *arg)
{
	struct follower *f = arg;

	for (size_t i = 0; i < f->o->n; i++) {
		struct copy *c = &f->o->places[i].copies[f->kind];

		if (!c->found) {
			set_owner(f->o, &f->o->places[i], f->kind, NULL, NULL);
			c->seen[0] = '\0';
			c->due = true;
		}
	}
}

void objects_tick(struct objects *o)
{
	uint64_t now = clock_mono_ms();

	watch_tick(&o->namespaces, now);
	for (int k = 0; k < KINDS; k++)
		if (o->protocols_only ? !object_kinds[k].is_istio_s
				      : o->namespaces.complete)
			watch_tick(&o->followers[k].watch, now);
	objects_judge_roots(o, now);
	objects_note_delays(o, now);
	if (objects_pending(o) == 0) /* the namespace went that it was about */
		o->refused[0] = '\0';
	objects_write_due(o);
}

/* ---- What is wanted ---- */

enum code objects_want(
    struct objects *o, const struct span pem[CONTENTS], struct err *e)
{
	for (int i = 0; i < CONTENTS; i++) {
		struct buf now = {0};

		if (pem[i].len == 0)
			return err_set(e, E_INVAL, "there are no %s yet",
			    i == CONTENT_ROOTS ? "roots" : "CRLs");
		if (span_eq(pem[i], buf_span(&o->pem[i])))
			continue;
		if (!buf_add_span(&now, pem[i]))
			return err_nomem(e);
		buf_free(&o->pem[i]);
		o->pem[i] = now;
		o->sums[i] = objects_sum(pem[i]);
		o->judge_ms = 0;
		for (enum kind k = 0; k < KINDS; k++)
			if ((int)object_kinds[k].content == i)
				objects_all_due(o, k);
	}
	return E_OK;
}

void objects_age(struct objects *o, const struct kube_age *age)
{
	o->age = *age;
}

void objects_select(struct objects *o, const struct kube_namespaces *rules)
{
	o->rules = *rules;
}

void objects_protocols_only(struct objects *o)
{
	o->protocols_only = true;
	o->namespaces.path = NULL;
}

void objects_bundles(struct objects *o, const char *version)
{
	o->version = version;
	o->version_known = true;
	snprintf(o->bundles, sizeof(o->bundles),
	    "/apis/certificates.k8s.io/%s/clustertrustbundles",
	    version != NULL ? version : "");
	for (enum kind k = 0; k < KINDS; k++)
		if (object_kinds[k].signer != NULL) {
			o->followers[k].watch.path =
			    version != NULL ? o->bundles : NULL;
			objects_all_due(o, k);
		}
}

/* What the other one wrote last is not known here. */
void objects_rest(struct objects *o, bool rests)
{
	for (enum kind k = 0; k < KINDS && o->rests && !rests; k++)
		objects_all_due(o, k);
	o->rests = rests;
}

/* ---- A mesh that had a CA ---- */

bool objects_incumbent(const struct objects *o, struct span *roots)
{
	*roots = buf_span(&o->incumbents[ROOT_MAP].roots);
	return !objects_are_listed(o) ||
	       incumbent_is_there(&o->incumbents[ROOT_MAP]);
}

bool objects_were_restored(const struct objects *o)
{
	return o->restored && objects_are_listed(o);
}

void objects_judge(struct objects *o, kube_judge_fn *judge, void *ctx)
{
	o->judge = judge;
	o->judge_ctx = ctx;
}

void objects_take(struct objects *o)
{
	o->incumbents[ROOT_MAP].gone = true;
}

void objects_moving(struct objects *o, bool moving)
{
	o->moving = moving;
}

/* ---- Life ---- */

enum code objects_open(struct objects **out, struct api *api, struct err *e)
{
	struct objects *o = calloc(1, sizeof(*o));

	*out = o;
	if (o == NULL || place_add(o, "") == NULL) {
		free(o);
		*out = NULL;
		return err_nomem(e);
	}
	o->api = api;
	o->namespaces = (struct watch){.api = api,
	    .path = "/api/v1/namespaces",
	    .seen = namespace_seen,
	    .begun = namespaces_begun,
	    .listed = namespaces_listed,
	    .arg = o};
	for (enum kind k = 0; k < KINDS; k++) {
		struct follower *f = &o->followers[k];

		f->o = o;
		f->kind = k;
		f->watch = (struct watch){.api = api,
		    .path = object_kinds[k].signer != NULL
				? NULL
				: "/api/v1/configmaps",
		    .select = "metadata.name",
		    .value = object_kinds[k].name,
		    .whole = k == ROOT_MAP || k == ISTIO_BUNDLE,
		    .seen = copy_seen,
		    .begun = copies_begun,
		    .listed = copies_listed,
		    .arg = f};
	}
	return E_OK;
}

void objects_close(struct objects *o)
{
	if (o == NULL)
		return;
	watch_free(&o->namespaces);
	for (int k = 0; k < KINDS; k++) {
		watch_free(&o->followers[k].watch);
		buf_free(&o->body[k]);
	}
	for (int i = 0; i < CONTENTS; i++)
		buf_free(&o->pem[i]);
	for (int k = 0; k < MAPS; k++)
		incumbent_free(&o->incumbents[k]);
	for (size_t i = 0; i < o->n; i++) {
		buf_free(&o->places[i].roots);
		buf_free(&o->places[i].why);
	}
	free(o->places);
	free(o);
}
