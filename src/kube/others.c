#include "kube/others.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "net/lookup.h"
#include "kube/kept.h"

#define EVERY_MS 60000
#define LOOKUP_MS 1000
#define SLICE_NAME_MAX 300

/* An EndpointSlice holds addresses of one family. */
enum family { IPV4, IPV6, FAMILIES };
static const struct {
	const char *name, *suffix;
} families[FAMILIES] = {{"IPv4", "ipv4"}, {"IPv6", "ipv6"}};

struct others {
	struct kube_service c;
	char service[254];
	struct buf hosts;
	bool known; /* are they? */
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

static void add_host(json_t *lists[FAMILIES], const char *host)
{
	struct addresses at;

	if (lookup(&at, host, LOOKUP_MS, NULL) != E_OK)
		return; /* it comes with the next turn */
	for (unsigned i = 0; i < at.n; i++)
		add_endpoint(
		    lists[strchr(at.text[i], ':') != NULL ? IPV6 : IPV4],
		    at.text[i]);
}

static void look_up(const struct others *o, json_t *lists[FAMILIES])
{
	const char *at = (const char *)o->hosts.p;
	const char *end = at + o->hosts.len;
	char host[254];

	while (at < end) {
		const char *line = memchr(at, '\n', (size_t)(end - at));
		size_t n = (size_t)((line != NULL ? line : end) - at);

		snprintf(host, sizeof(host), "%.*s", (int)n, at);
		add_host(lists, host);
		at += n + 1;
	}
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

static void look_again(struct others *o)
{
	json_t *lists[FAMILIES] = {json_array(), json_array()};

	look_up(o, lists);
	for (enum family f = 0; f < FAMILIES; f++) {
		char *body = render(o, f, lists[f]);

		if (body != NULL)
			(void)!kept_want(&o->slices[f], span_str(body), NULL);
		free(body);
	}
}

void others_tick(struct others *o, uint64_t now_ms)
{
	if (o->known && now_ms >= o->look_ms) {
		look_again(o);
		o->look_ms = now_ms + EVERY_MS;
	}
	for (int f = 0; f < FAMILIES; f++)
		kept_tick(&o->slices[f], now_ms);
}

enum code others_want(struct others *o, struct span hosts, struct err *e)
{
	struct buf now = {0};

	if (o->known && span_eq(hosts, buf_span(&o->hosts)))
		return E_OK;
	if (!buf_add_span(&now, hosts))
		return err_nomem(e);
	buf_free(&o->hosts);
	o->hosts = now;
	o->known = true;
	o->look_ms = 0;
	return E_OK;
}

const char *others_alarm(const struct others *o)
{
	return o->slices[o->slices[IPV4].why[0] != '\0' ? IPV4 : IPV6].why;
}

/* ---- Life ---- */

enum code others_open(struct others **out, struct api *api,
    const char *credentials, const struct kube_service *s, struct err *e)
{
	char name[SLICE_NAME_MAX];
	struct others *o = calloc(1, sizeof(*o));
	enum code rc = E_OK;

	*out = o;
	if (o == NULL)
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
	free(o);
}
