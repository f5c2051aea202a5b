#include "kube/others.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "base/shown.h"
#include "base/text.h"
#include "net/lookup.h"
#include "kube/kept.h"

#define EVERY_MS 60000
#define RETRY_MS 15000
#define ALARM_MS 60000 /* of failed look-ups */
#define LOOKUP_MS 1000
#define SLICE_NAME_MAX 300

/* An EndpointSlice holds addresses of one family. */
enum family { IPV4, IPV6, FAMILIES };
static const struct {
	const char *name, *suffix;
} families[FAMILIES] = {{"IPv4", "ipv4"}, {"IPv6", "ipv6"}};

struct host {
	char name[254];
	struct addresses at;
	bool resolved;       /* since the start */
	uint64_t failing_ms; /* since when; or 0 */
};

struct others {
	struct kube_service c;
	char service[254];
	struct buf hosts;
	struct host *each; /* of hosts; NULL: they are not known yet */
	size_t n;
	/* Addresses in the slices that may be an unresolved host's, as keys. */
	json_t *inherited;
	unsigned slices_read;
	bool reading;
	char why[400];
	uint64_t look_ms;
	struct kept slices[FAMILIES];
};

static void slice_name(
    const struct others *o, enum family f, char out[SLICE_NAME_MAX])
{
	snprintf(out, SLICE_NAME_MAX, "%s-others-%s", o->service,
	    families[f].suffix);
}

/* ---- What is written ---- */

static void add_endpoint(json_t *list, const char *address)
{
	json_array_append_new(list,
	    json_pack("{s:[s], s:{s:b, s:b, s:b}}", "addresses", address,
		"conditions", "ready", 0, "serving", 1, "terminating", 1));
}

static void add_address(json_t *lists[FAMILIES], const char *address)
{
	add_endpoint(
	    lists[strchr(address, ':') != NULL ? IPV6 : IPV4], address);
}

/* Takes endpoints. */
static char *render(
    const struct others *o, enum family family, json_t *endpoints)
{
	const struct kube_service *c = &o->c;
	char name[SLICE_NAME_MAX];
	json_t *body;
	char *text;

	slice_name(o, family, name);
	body = json_pack("{s:s, s:s, s:{s:s, s:{s:s, s:s}}, s:s, s:o,"
			 " s:[{s:s, s:i}, {s:s, s:i}, {s:s, s:i}]}",
	    "apiVersion", "discovery.k8s.io/v1", "kind", "EndpointSlice",
	    "metadata", "name", name, "labels", "kubernetes.io/service-name",
	    o->service, "endpointslice.kubernetes.io/managed-by", "quorate.io",
	    "addressType", families[family].name, "endpoints", endpoints,
	    "ports", "name", "tls-grpc", "port", (int)c->grpc, "name", "https",
	    "port", (int)c->https, "name", "http", "port", (int)c->http);
	text = body == NULL ? NULL : json_dumps(body, JSON_COMPACT);
	json_decref(body);
	return text;
}

static void want_slices(struct others *o)
{
	json_t *lists[FAMILIES] = {json_array(), json_array()}, *value;
	const char *address;

	for (const struct host *h = o->each; h < o->each + o->n; h++)
		for (unsigned i = 0; i < h->at.n; i++) {
			add_address(lists, h->at.text[i]);
			json_object_del(o->inherited, h->at.text[i]);
		}
	json_object_foreach(o->inherited, address, value)
	{
		add_address(lists, address);
	}
	for (enum family f = 0; f < FAMILIES; f++) {
		char *body = render(o, f, lists[f]);

		if (body != NULL)
			(void)!kept_want(&o->slices[f], span_str(body), NULL);
		free(body);
	}
}

/* ---- What was written before ---- */

static bool inherit(struct others *o, const json_t *slice)
{
	const json_t *all = json_object_get(slice, "endpoints");
	bool ok = json_is_string(json_object_get(slice, "addressType"));

	for (size_t i = 0; ok && i < json_array_size(all); i++) {
		const json_t *list =
		    json_object_get(json_array_get(all, i), "addresses");

		ok = json_object_set_new(o->inherited,
			 json_string_value(json_array_get(list, 0)),
			 json_true()) == 0;
	}
	return ok;
}

static void read_slices(struct others *o);

static void on_slice(void *arg, const struct api_answer *a)
{
	struct others *o = arg;
	json_t *slice =
	    json_loadb((const char *)a->body.p, a->body.len, 0, NULL);

	o->reading = false;
	if (api_says_absent(a) || inherit(o, slice)) {
		o->slices_read++;
		read_slices(o);
	}
	json_decref(slice);
}

/* The chart's Role allows no GET, but an empty patch returns the object. */
static void read_slices(struct others *o)
{
	if (o->slices_read == FAMILIES) {
		want_slices(o);
		return;
	}
	o->reading = api_ask(
	    o->slices[0].api, &(struct api_request){.method = "PATCH",
				  .path = o->slices[o->slices_read].path,
				  .accept = "application/json",
				  .type = "application/merge-patch+json",
				  .body = span_str("{}"),
				  .done = on_slice,
				  .arg = o});
}

/* ---- Names ---- */

static void look_up(struct others *o, struct host *h, uint64_t now_ms)
{
	struct addresses at;
	struct err e = {0};
	enum code rc = lookup(&at, h->name, LOOKUP_MS, &e);

	if (rc == E_OK) {
		h->at = at;
		h->resolved = true;
		h->failing_ms = 0;
		return;
	}
	o->look_ms = now_ms + RETRY_MS;
	if (h->failing_ms == 0)
		h->failing_ms = now_ms;
	if (now_ms - h->failing_ms >= ALARM_MS)
		text_fit(o->why, sizeof(o->why),
		    "workloads may be unable to fail over to %s; check DNS "
		    "in this cluster: %s",
		    h->name, e.text);
}

static void look_again(struct others *o, uint64_t now_ms)
{
	bool all = true;

	o->why[0] = '\0';
	o->look_ms = now_ms + EVERY_MS;
	for (struct host *h = o->each; h < o->each + o->n; h++) {
		look_up(o, h, now_ms);
		all = all && h->resolved;
	}
	if (all) {
		json_object_clear(o->inherited);
		o->slices_read = FAMILIES;
	}
	read_slices(o);
}

void others_tick(struct others *o, uint64_t now_ms)
{
	if (o->each != NULL && !o->reading && now_ms >= o->look_ms)
		look_again(o, now_ms);
	for (int f = 0; f < FAMILIES; f++)
		kept_tick(&o->slices[f], now_ms);
}

/* A host that stays keeps what is known of it.  False: out of memory. */
static bool take_hosts(struct others *o, struct span hosts)
{
	struct span rest = hosts, name;
	struct host *each;
	size_t n = 0;

	while (span_line(&rest, &name))
		n++;
	if ((each = calloc(n + 1, sizeof(*each))) == NULL)
		return false;
	for (struct host *h = each; span_line(&hosts, &name); h++) {
		snprintf(h->name, sizeof(h->name), "%.*s", SPAN_ARG(name));
		for (size_t i = 0; i < o->n; i++)
			/* NOLINTNEXTLINE(*NonNull*): n counts `each` */
			if (strcmp(o->each[i].name, h->name) == 0)
				*h = o->each[i];
	}
	free(o->each);
	o->each = each;
	o->n = n;
	return true;
}

enum code others_want(struct others *o, struct span hosts, struct err *e)
{
	struct buf now = {0};

	if (o->each != NULL && span_eq(hosts, buf_span(&o->hosts)))
		return E_OK;
	if (!buf_add_span(&now, hosts) || !take_hosts(o, hosts)) {
		buf_free(&now);
		return err_nomem(e);
	}
	buf_free(&o->hosts);
	o->hosts = now;
	o->look_ms = 0;
	return E_OK;
}

const char *others_alarm(const struct others *o)
{
	for (int f = 0; f < FAMILIES; f++)
		if (o->slices[f].why[0] != '\0')
			return o->slices[f].why;
	return o->why;
}

/* ---- Life ---- */

enum code others_open(struct others **out, struct api *api,
    const char *credentials, const struct kube_service *s, struct err *e)
{
	char name[SLICE_NAME_MAX];
	struct others *o = calloc(1, sizeof(*o));
	enum code rc = E_OK;

	*out = o;
	if (o == NULL || (o->inherited = json_object()) == NULL)
		return err_nomem(e);
	o->c = *s;
	snprintf(o->service, sizeof(o->service), "%s", s->name);
	for (enum family f = 0; f < FAMILIES && rc == E_OK; f++) {
		o->slices[f].api = api;
		slice_name(o, f, name);
		rc = place_object(o->slices[f].path, credentials,
		    "discovery.k8s.io/v1", "endpointslices", name, e);
	}
	return rc;
}

void others_close(struct others *o)
{
	if (o == NULL)
		return;
	for (int f = 0; f < FAMILIES; f++)
		kept_free(&o->slices[f]);
	buf_free(&o->hosts);
	json_decref(o->inherited);
	free(o->each);
	free(o);
}
