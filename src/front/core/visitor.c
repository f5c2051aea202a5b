/* visitor.c -- Admits browsers: login links for clients without a certificate,
 * and the checks against cross-site requests (docs/internals/adr/0047). */
#include <stdlib.h>
#include <string.h>

#include <openssl/x509v3.h>

#include "base/clock.h"
#include "base/text.h"
#include "front/core/service.h"

/* ---- Other sites' pages ---- */

/* Their owner's name server can have any name lead here (DNS rebinding), but
 * no address, no localhost, and no name that this node's certificate has. */
static bool is_our_name(SSL *ssl, struct span host)
{
	X509 *cert = ssl == NULL ? NULL : SSL_get_certificate(ssl);
	char name[256] = "", *port;
	ASN1_OCTET_STRING *ip;

	if (host.len >= sizeof(name) || host.len == 0 || host.p[0] == '[')
		return host.len > 0 && host.p[0] == '[';
	memcpy(name, host.p, host.len);
	port = strchr(name, ':');
	if (port != NULL)
		*port = '\0';
	ip = a2i_IPADDRESS(name);
	ASN1_OCTET_STRING_free(ip);
	return ip != NULL || strcasecmp(name, "localhost") == 0 ||
	       (cert != NULL && X509_check_host(cert, name, 0, 0, NULL) == 1);
}

enum code browser_check(
    struct exchange *x, const struct http1_request *r, struct err *e)
{
	static const char https[] = "https://";
	struct span from = r->origin;

	if (r->origin.len == 0 && r->fetch_site.len == 0)
		return E_OK; /* no browser */
	if (from.len > sizeof(https) - 1)
		from = span_of(
		    from.p + sizeof(https) - 1, from.len - (sizeof(https) - 1));
	if ((r->fetch_site.len > 0 && !span_eq_str(r->fetch_site, "none") &&
		!span_eq_str(r->fetch_site, "same-origin")) ||
	    (r->origin.len > 0 && !span_eq(from, r->host)))
		return err_set(
		    e, E_DENIED, "cross-origin requests are not allowed");
	if (is_our_name(link_tls(x->http.link), r->host))
		return E_OK;
	return err_set(e, E_DENIED,
	    "this node's certificate does not have the name \"%.*s\"; use the "
	    "node's own address",
	    (int)r->host.len, (const char *)r->host.p);
}

/* ---- Passes: a link, which is good once, and the visit that it opens ---- */

#define PASSES_MAX 64
#define PASSES_EACH 16
#define SECRET_LEN 32
#define LINK_S 120
#define VISIT_S (8 * 3600)

struct pass {
	bool visit;
	uint64_t until_ms;       /* clock_mono_ms; 0: free */
	uint8_t sum[SHA256_LEN]; /* of the secret */
	struct buf key;          /* of the operator who asked for it */
};

struct passes {
	struct pass all[PASSES_MAX];
};

struct passes *passes_new(void)
{
	return calloc(1, sizeof(struct passes));
}

void passes_free(struct passes *p)
{
	for (size_t i = 0; p != NULL && i < PASSES_MAX; i++)
		buf_free(&p->all[i].key);
	free(p);
}

/* The one that ends first; of an operator's own, if those are many. */
static struct pass *pass_room(struct pass *all, struct span key)
{
	struct pass *any = all, *own = NULL;
	size_t owned = 0;

	for (struct pass *p = all; p < all + PASSES_MAX; p++) {
		if (p->until_ms < any->until_ms)
			any = p;
		if (span_eq(buf_span(&p->key), key) &&
		    (owned++ == 0 || p->until_ms < own->until_ms))
			own = p;
	}
	return owned >= PASSES_EACH ? own : any;
}

/* Its secret goes into x->out. */
static enum code pass_give(
    struct exchange *x, bool visit, struct span key, struct err *e)
{
	unsigned life_s = visit ? VISIT_S : LINK_S;
	struct pass *p = pass_room(x->front->passes->all, key);
	char text[2 * SECRET_LEN + 1];
	uint8_t secret[SECRET_LEN];
	json_t *o = json_object();

	buf_clear(&p->key);
	buf_add_span(&p->key, key);
	random_bytes(secret, sizeof(secret));
	hex_encode(text, secret, sizeof(secret));
	sha256_of(p->sum, span_str(text));
	p->visit = visit;
	p->until_ms = clock_mono_ms() + life_s * 1000ULL;
	json_set(o, visit ? "visit" : "code", json_string(text));
	json_set(o, "ends_in_s", json_u64(life_s));
	return json_finish(x, o, e);
}

static struct pass *pass_find(
    struct exchange *x, bool visit, struct span secret, struct err *e)
{
	struct pass *all = x->front->passes->all;
	uint64_t now = clock_mono_ms();
	uint8_t sum[SHA256_LEN];

	sha256_of(sum, secret);
	for (size_t i = 0; i < PASSES_MAX; i++)
		if (all[i].visit == visit && all[i].until_ms > now &&
		    memcmp(all[i].sum, sum, sizeof(sum)) == 0)
			return &all[i];
	err_set(e, E_UNAUTH,
	    "this link was already used or has expired; run `quorate page` for "
	    "a new one");
	return NULL;
}

enum code page_link(struct exchange *x, struct err *e)
{
	return pass_give(x, false, buf_span(&x->asker), e);
}

enum code page_visit(struct exchange *x, struct err *e)
{
	json_t *o = json_loadb((const char *)x->http.body.p, x->http.body.len,
	    JSON_REJECT_DUPLICATES, NULL);
	const char *code = json_string_value(json_object_get(o, "code"));
	struct pass *p =
	    pass_find(x, false, code == NULL ? SPAN_EMPTY : span_str(code), e);
	enum code rc = E_UNAUTH;

	if (p != NULL) {
		p->until_ms = 0;
		rc = buf_add_span(&x->asker, buf_span(&p->key))
			 ? pass_give(x, true, buf_span(&x->asker), e)
			 : err_nomem(e);
	}
	json_decref(o);
	return rc;
}

enum code browser_visitor(
    struct exchange *x, struct span authorization, struct err *e)
{
	static const char bearer[] = "Bearer ";
	const size_t n = sizeof(bearer) - 1;
	const struct pass *p;

	if (authorization.len <= n || memcmp(authorization.p, bearer, n) != 0)
		return err_set(e, E_UNAUTH,
		    "the request has no web UI session credential");
	p = pass_find(
	    x, true, span_of(authorization.p + n, authorization.len - n), e);
	if (p == NULL)
		return E_UNAUTH;
	x->session_until_ms = p->until_ms;
	buf_add_span(&x->asker, buf_span(&p->key));
	return buf_check(&x->asker, e);
}
