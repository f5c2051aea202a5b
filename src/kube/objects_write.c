/* objects_write.c -- Writes the objects that are due, as fast as the API server
 * takes them, and notes which namespaces refuse them. */
#include "kube/objects_internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "base/clock.h"
#include "base/log_event.h"
#include "base/shown.h"

/* A namespace's admission webhook can take 30 s to fail. */
#define ASKED_REFUSED_MAX 8
/* So many in a row are a lasting refusal: after 1.5 s, and for server errors,
 * which is how a webhook that is down shows, after 7.5 s. */
#define REFUSALS 3
#define REFUSALS_5XX 5
#define THROTTLED_QUIET 4 /* so many in a row are no alarm */

/* A write under way.  Its namespace may go meanwhile. */
struct put {
	struct objects *o;
	enum kind kind;
	char place[64];
	uint64_t sum;     /* of its content */
	bool was_refused; /* it counts in asked_refused */
	bool had_failed;  /* and in asked_again */
};

static void log_refusal(const struct place *p, enum kind kind, const char *why)
{
	log_event(EV_object_refused, "namespace=%s name=%s why=\"%s\"", p->name,
	    object_kinds[kind].name, why);
}

static void note_failure(
    struct objects *o, const struct place *p, const char *why)
{
	text_fit(
	    o->refused, sizeof(o->refused), "namespace %s: %s", p->name, why);
}

/* 401 is about our token, whatever the namespace. */
static bool refusal_lasts(struct copy *c, int status)
{
	return status != 401 &&
	       ++c->refusals >= (status < 500 ? REFUSALS : REFUSALS_5XX);
}

static void put_refused(struct objects *o, struct place *p, enum kind kind,
    const struct api_answer *a)
{
	struct copy *c = &p->copies[kind];

	if (kind < MAPS && !c->refused && refusal_lasts(c, a->status)) {
		c->refused = true;
		o->refused[0] = '\0'; /* objects_refusals takes over */
		log_refusal(p, kind, a->why);
	}
	if (c->refused) {
		buf_clear(&p->why);
		buf_add_str(&p->why, a->why);
		return;
	}
	if (o->refused[0] == '\0') /* it may be the same for all of them */
		log_refusal(p, kind, a->why);
	note_failure(o, p, a->why);
}

static void throttle(struct objects *o, const struct api_answer *a)
{
	if (write_rate_throttle(
		&o->rate, o->asked, a->retry_after_s, clock_mono_ms()))
		log_event(EV_kubernetes_throttled, "why=\"%s\"", a->why);
}

static void put_failed(struct objects *o, struct place *p, enum kind kind,
    const struct api_answer *a)
{
	struct copy *c = &p->copies[kind];
	uint64_t now = clock_mono_ms();

	c->due = true;
	c->retry_ms = watch_retry_at(now, c->failures);
	if (a->status == 0 && !a->lost)
		return; /* the connection is gone, and comes back */
	c->failures++;
	/* Only in the last case do rotations stop waiting for the namespace. */
	if (a->lost || a->status / 100 == 2) {
		note_failure(o, p, a->lost ? a->why : API_NO_OBJECT);
	} else if (a->status == 429 || a->retry_after_s > 0) {
		throttle(o, a);
		if (c->failures > THROTTLED_QUIET)
			note_failure(o, p, a->why);
	} else {
		put_refused(o, p, kind, a);
	}
}

/* A mutating admission webhook or policy changes a write that it accepts. */
static bool was_altered(const struct put *put, const json_t *stored)
{
	const char *kind = json_string_value(json_object_get(stored, "kind"));
	const char *content = objects_content(stored, put->kind);

	if (kind == NULL || strcmp(kind, "PartialObjectMetadata") == 0)
		return false;
	return content == NULL || objects_sum(span_str(content)) != put->sum;
}

static const struct api_answer altered = {
    .status = 422, .why = "an admission webhook or policy changes its content"};

static void on_put(void *arg, const struct api_answer *a)
{
	struct put *put = arg;
	struct objects *o = put->o;
	struct place *p = objects_place(o, put->place);
	struct copy *c = p == NULL ? NULL : &p->copies[put->kind];
	json_t *now = json_loadb((const char *)a->body.p, a->body.len, 0, NULL);
	const char *version = json_string_value(json_object_get(
	    json_object_get(now, "metadata"), "resourceVersion"));

	o->asked--;
	o->asked_refused -= put->was_refused;
	o->asked_again -= put->had_failed;
	if (c != NULL)
		c->asked = false;
	if (c != NULL && version == NULL) {
		put_failed(o, p, put->kind, a);
	} else if (c != NULL && was_altered(put, now)) {
		snprintf(c->written, sizeof(c->written), "%s", version);
		put_failed(o, p, put->kind, &altered);
	} else if (c != NULL) {
		if (put->kind < MAPS)
			o->incumbents[put->kind].gone = true;
		snprintf(c->written, sizeof(c->written), "%s", version);
		c->failures = c->refusals = 0;
		c->behind_ms = 0;
		/* With newer content due, it lacks what others may have. */
		c->refused = c->refused && c->due;
		o->refused[0] = '\0';
		if (c->doubted[0] != '\0' && strcmp(c->doubted, version) != 0)
			objects_contested(o, p, c, put->kind, OTHER_NODE);
		c->doubted[0] = '\0';
		/* Somebody else wrote while we did: before us or after? */
		if (c->touched && strcmp(c->seen, c->written) != 0)
			c->due = true;
	}
	json_decref(now);
	free(put);
	objects_write_due(o);
}

/* Every node with these CRLs writes the same number, so a second write of them
 * still changes nothing. */
static bool annotate_crls(json_t *body, const struct objects *o)
{
	const struct kube_age *age = &o->age;
	char text[48], sum[SUM_ROOM];

	objects_sum_text(sum, o->sums[CONTENT_CRLS]);
	snprintf(text, sizeof(text), "%llu.%llu",
	    (unsigned long long)age->crl_index,
	    (unsigned long long)age->unlogged);
	if (age->unlogged == 0)
		text[strcspn(text, ".")] = '\0';
	return age->crl_index == 0 ||
	       json_object_set_new(json_object_get(body, "metadata"),
		   "annotations",
		   json_pack("{s:s, s:s, s:s*}", CRL_INDEX, text, CRL_SUM, sum,
		       RESTORED, o->marks_restore ? "true" : NULL)) == 0;
}

static bool annotate(json_t *body, const struct objects *o, enum kind kind)
{
	char sum[SUM_ROOM];

	if (kind == CRL_MAP)
		return annotate_crls(body, o);
	objects_sum_text(sum, o->sums[CONTENT_ROOTS]);
	return !object_kinds[kind].is_istio_s ||
	       json_object_set_new(json_object_get(body, "metadata"),
		   "annotations", json_pack("{s:s}", ROOTS_SUM, sum)) == 0;
}

static bool render(struct objects *o, enum kind kind)
{
	const struct buf *pem = &o->pem[object_kinds[kind].content];
	char version[80];
	json_t *body;
	char *text;

	if (o->body[kind].len > 0)
		return true;
	snprintf(version, sizeof(version), "certificates.k8s.io/%s",
	    o->version != NULL ? o->version : "");
	body =
	    object_kinds[kind].signer != NULL
		? json_pack("{s:s, s:s, s:{s:s}, s:{s:s, s:s%}}", "apiVersion",
		      version, "kind", "ClusterTrustBundle", "metadata", "name",
		      object_kinds[kind].name, "spec", "signerName",
		      object_kinds[kind].signer, "trustBundle",
		      (const char *)pem->p, pem->len)
		: json_pack("{s:s, s:s, s:{s:s, s:{s:s}}, s:{s:s%}}",
		      "apiVersion", "v1", "kind", "ConfigMap", "metadata",
		      "name", object_kinds[kind].name, "labels",
		      "istio.io/config", "true", "data", object_kinds[kind].key,
		      (const char *)pem->p, pem->len);
	text = body == NULL || !annotate(body, o, kind)
		   ? NULL
		   : json_dumps(body, JSON_COMPACT);
	json_decref(body);
	if (text == NULL || !buf_add_str(&o->body[kind], text))
		buf_free(&o->body[kind]);
	free(text);
	return o->body[kind].len > 0;
}

#define APPLY "?fieldManager=" MANAGER "&force=true"

static void put_path(const struct objects *o, const struct place *p,
    enum kind kind, char *out, size_t size)
{
	if (object_kinds[kind].signer != NULL)
		snprintf(out, size, "%s/%s" APPLY, o->bundles,
		    object_kinds[kind].name);
	else
		snprintf(out, size, "/api/v1/namespaces/%s/configmaps/%s" APPLY,
		    p->name, object_kinds[kind].name);
}

static bool put(struct objects *o, const struct place *p, enum kind kind)
{
	char path[250];
	struct api_request r = {.method = "PATCH",
	    .path = path,
	    .accept = "application/json",
	    .type = "application/apply-patch+yaml",
	    .done = on_put};
	struct put *put = malloc(sizeof(*put));

	if (put == NULL || !render(o, kind)) {
		free(put);
		return false;
	}
	*put = (struct put){.o = o,
	    .kind = kind,
	    .was_refused = p->copies[kind].refused,
	    .had_failed = p->copies[kind].failures > 0};
	put->sum = o->sums[object_kinds[kind].content];
	snprintf(put->place, sizeof(put->place), "%s", p->name);
	put_path(o, p, kind, path, sizeof(path));
	r.body = buf_span(&o->body[kind]);
	r.arg = put;
	if (api_ask(o->api, &r))
		return true;
	free(put);
	return false;
}

/* False: no more now. */
static bool write_copies(struct objects *o, struct place *p, uint64_t now_ms)
{
	unsigned limit = write_rate_limit(&o->rate, now_ms);

	for (enum kind k = 0; k < KINDS; k++) {
		struct copy *c = &p->copies[k];

		if (!c->due || c->asked || now_ms < c->retry_ms ||
		    !objects_belongs(o, p, k) ||
		    objects_may_be_newer(o, p, k) ||
		    o->pem[object_kinds[k].content].len == 0)
			continue;
		if (o->asked >= limit)
			return false;
		/* A quarter is for namespaces that have not failed. */
		if ((c->refused && o->asked_refused >= ASKED_REFUSED_MAX) ||
		    (c->failures > 0 && o->asked_again >= limit - limit / 4))
			continue;
		if (!put(o, p, k))
			return false;
		o->asked++;
		o->asked_refused += c->refused;
		o->asked_again += c->failures > 0;
		c->due = c->touched = false;
		c->asked = true;
	}
	return true;
}

void objects_all_due(struct objects *o, enum kind kind)
{
	buf_free(&o->body[kind]);
	for (size_t i = 0; i < o->n; i++) {
		o->places[i].copies[kind].due = true;
		o->places[i].copies[kind].doubted[0] = '\0';
	}
}

/* Our write removes the evidence of a restore, so it carries a note for the
 * next process while the restored roots stay. */
static void mark_restore(struct objects *o)
{
	bool marks =
	    o->restored && incumbent_is_there(&o->incumbents[ROOT_MAP]);

	if (marks != o->marks_restore)
		objects_all_due(o, CRL_MAP);
	o->marks_restore = marks;
}

/* Whoever was not served goes first the next time. */
void objects_write_due(struct objects *o)
{
	uint64_t now = clock_mono_ms();

	/* Whose they are is known once all were seen. */
	if (o->rests || !api_is_up(o->api) || !objects_are_listed(o))
		return;
	mark_restore(o);
	for (size_t i = 0; i < o->n; i++, o->next++)
		if (!write_copies(o, &o->places[o->next % o->n], now))
			return;
}
