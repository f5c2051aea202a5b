/* token.c -- service-account tokens: what the claims must say. */
#include <string.h>

#include <openssl/err.h>

#include "auth/internal.h"
#include "ca/model/names.h"
#include "pki/pki.h"

#define LEEWAY_S 60 /* nbf and iat only: clocks differ */
#define SUB_PREFIX "system:serviceaccount:"

/* A claim that is text; SPAN_EMPTY if it is not there. */
static struct span text_of(const json_t *o, const char *name)
{
	const json_t *v = json_object_get(o, name);

	if (!json_is_string(v))
		return SPAN_EMPTY;
	return span_of(json_string_value(v), json_string_length(v));
}

/* A NumericDate (RFC 7519 §2) that is not negative. */
static bool date_of(const json_t *claims, const char *name, double *out)
{
	const json_t *v = json_object_get(claims, name);

	if (!json_is_number(v))
		return false;
	*out = json_number_value(v);
	return *out >= 0;
}

static enum code check_times(
    const json_t *claims, uint64_t now_s, struct err *e)
{
	double now = (double)now_s, at;

	if (!date_of(claims, "exp", &at))
		return err_set(e, E_UNAUTH,
		    "the service-account token has no expiry (exp)");
	if (at <= now)
		return err_set(
		    e, E_UNAUTH, "the service-account token has expired");
	if (json_object_get(claims, "nbf") != NULL &&
	    (!date_of(claims, "nbf", &at) || at > now + LEEWAY_S))
		return err_set(e, E_UNAUTH,
		    "the service-account token is not valid yet (nbf)");
	if (json_object_get(claims, "iat") != NULL &&
	    (!date_of(claims, "iat", &at) || at > now + LEEWAY_S))
		return err_set(e, E_UNAUTH,
		    "the service-account token was issued in the future (iat)");
	return E_OK;
}

/* What a token is shown for. */
struct use {
	uint64_t now_s;
	struct span clusterid;
	struct span audience; /* a door's; empty: one of its cluster's */
};

static bool is_text(const json_t *v, struct span text)
{
	return json_is_string(v) && span_eq(text, span_of(json_string_value(v),
						      json_string_length(v)));
}

/* RFC 7519 §4.1.3: text, or a list of which one is enough. */
static bool is_for(const json_t *claims, struct span audience)
{
	const json_t *aud = json_object_get(claims, "aud");
	bool is = is_text(aud, audience);

	for (size_t i = 0; !is && i < json_array_size(aud); i++)
		is = is_text(json_array_get(aud, i), audience);
	return is;
}

static enum code check_audience(const struct ca_cluster *c,
    const json_t *claims, const struct use *u, struct err *e)
{
	if (u->audience.len > 0)
		return is_for(claims, u->audience)
			   ? E_OK
			   : err_set(e, E_UNAUTH,
				 "the service-account token's audience is not "
				 "%.*s",
				 SPAN_ARG(u->audience));
	for (size_t i = 0; i < c->audiences_n; i++)
		if (is_for(claims, c->audiences[i]))
			return E_OK;
	return err_set(e, E_UNAUTH,
	    "the service-account token's audience is not registered for "
	    "cluster \"%.*s\"",
	    (int)c->name.len, (const char *)c->name.p);
}

static enum code check_cluster(const struct ca_cluster *c, const json_t *claims,
    struct span clusterid, struct err *e)
{
	bool ok = clusterid.len == 0 || span_eq(clusterid, c->name);

	for (size_t i = 0; !ok && i < c->aliases_n; i++)
		ok = span_eq(clusterid, c->aliases[i]);
	if (!ok)
		return err_set(e, E_UNAUTH,
		    "the service-account token is from cluster \"%.*s\", but "
		    "the clusterid header names another",
		    (int)c->name.len, (const char *)c->name.p);
	if (c->issuer.len != 0 && !span_eq(text_of(claims, "iss"), c->issuer))
		return err_set(e, E_UNAUTH,
		    "the service-account token's issuer (iss) is not the one "
		    "registered for cluster \"%.*s\"",
		    (int)c->name.len, (const char *)c->name.p);
	return E_OK;
}

/* A pod's UID: opaque, but short and printable. */
static bool uid_valid(struct span s)
{
	if (s.len == 0 || s.len > 63)
		return false;
	for (size_t i = 0; i < s.len; i++)
		if (s.p[i] <= ' ' || s.p[i] > '~')
			return false;
	return true;
}

/* system:serviceaccount:NS:SA */
static bool parse_subject(struct span sub, struct span *ns, struct span *sa)
{
	const size_t skip = sizeof(SUB_PREFIX) - 1;
	const uint8_t *colon;

	if (sub.len <= skip || memcmp(sub.p, SUB_PREFIX, skip) != 0)
		return false;
	sub = span_of(sub.p + skip, sub.len - skip);
	colon = memchr(sub.p, ':', sub.len);
	if (colon == NULL)
		return false;
	*ns = span_of(sub.p, (size_t)(colon - sub.p));
	*sa = span_of(colon + 1, sub.len - ns->len - 1);
	return name_is_label(*ns) && name_is_object(*sa);
}

static void put_text(char *out, size_t size, struct span s)
{
	size_t n = s.len < size ? s.len : size - 1;

	if (n > 0)
		memcpy(out, s.p, n);
	out[n] = '\0';
}

/* Of a machine, which is no pod (Istio's "virtual machine" workloads). */
static bool is_of_machine(
    const struct ca_cluster *c, const json_t *pod, struct span ns)
{
	return pod == NULL && ca_namespace_has_vms(c, ns);
}

static enum code check_pod(struct span name, struct span uid, struct err *e)
{
	if (name.len == 0 || uid.len == 0)
		return err_set(e, E_UNAUTH,
		    "the service-account token is not bound to a pod "
		    "(kubernetes.io/pod): use a projected token; for a VM, "
		    "allow its namespace: quorate cluster set-jwks "
		    "--vm-namespaces");
	if (!name_is_object(name))
		return err_set(e, E_UNAUTH,
		    "the service-account token's pod name is not a Kubernetes "
		    "name (at most 253 of a-z, 0-9, '-' and '.'); use a token "
		    "that the API server issued");
	if (!uid_valid(uid))
		return err_set(e, E_UNAUTH,
		    "the service-account token's pod UID is not at most 63 "
		    "printable characters; use a token that the API server "
		    "issued");
	return E_OK;
}

/* sub, and the private claims a bound token has (docs/concepts/identity.md). */
static enum code take_subject(const struct ca_cluster *c, const json_t *claims,
    const struct use *u, struct auth_identity *out, struct err *e)
{
	const json_t *k8s = json_object_get(claims, "kubernetes.io");
	const json_t *pod = json_object_get(k8s, "pod");
	struct span sub = text_of(claims, "sub"), ns, sa;
	struct span pod_name = text_of(pod, "name");
	struct span pod_uid = text_of(pod, "uid");
	struct span machine = text_of(json_object_get(k8s, "node"), "name");
	enum code rc;

	if (!parse_subject(sub, &ns, &sa))
		return err_set(e, E_UNAUTH,
		    "the service-account token's subject is not " SUB_PREFIX
		    "NAMESPACE:NAME");
	if (!span_eq(text_of(k8s, "namespace"), ns) ||
	    !span_eq(
		text_of(json_object_get(k8s, "serviceaccount"), "name"), sa))
		return err_set(e, E_UNAUTH,
		    "the service-account token's kubernetes.io claims do not "
		    "agree with its "
		    "subject");
	if (!is_of_machine(c, pod, ns) &&
	    (pod != NULL || u->audience.len == 0) &&
	    (rc = check_pod(pod_name, pod_uid, e)) != E_OK)
		return rc;
	put_text(out->ns, sizeof(out->ns), ns);
	put_text(out->sa, sizeof(out->sa), sa);
	put_text(out->requester, sizeof(out->requester), sub);
	put_text(out->pod_name, sizeof(out->pod_name), pod_name);
	put_text(out->pod_uid, sizeof(out->pod_uid), pod_uid);
	if (pod != NULL && name_is_object(machine))
		put_text(out->machine, sizeof(out->machine), machine);
	return E_OK;
}

static enum code take_uri(
    const struct ca_view *v, struct auth_identity *out, struct err *e)
{
	struct buf uri;
	enum code rc;

	buf_init(&uri);
	rc = spiffe_format(
	    &uri, v->trust_domain, span_str(out->ns), span_str(out->sa), e);
	if (rc == E_OK && uri.len > CA_URI_MAX)
		rc = err_set(e, E_UNAUTH, "the identity is too long");
	if (rc == E_OK)
		put_text(out->uri, sizeof(out->uri), buf_span(&uri));
	buf_free(&uri);
	return rc;
}

static enum code check_claims(const struct auth_keys *k,
    const struct ca_cluster *c, const json_t *claims, const struct use *u,
    struct auth_identity *out, struct err *e)
{
	enum code rc;

	if ((rc = check_times(claims, u->now_s, e)) != E_OK ||
	    (rc = check_cluster(c, claims, u->clusterid, e)) != E_OK ||
	    (rc = check_audience(c, claims, u, e)) != E_OK ||
	    (rc = take_subject(c, claims, u, out, e)) != E_OK ||
	    (rc = take_uri(keys_view(k), out, e)) != E_OK)
		return rc;
	out->via = CA_VIA_TOKEN;
	put_text(out->cluster, sizeof(out->cluster), c->name);
	if (!ca_namespace_allowed(c, span_str(out->ns)))
		return err_set(e, E_DENIED,
		    "cluster \"%s\" may not request certificates for namespace "
		    "\"%s\"",
		    out->cluster, out->ns);
	return E_OK;
}

static enum code check_token(const struct auth_keys *k, struct span token,
    const struct use *u, struct auth_identity *out, struct err *e)
{
	const struct ca_cluster *c;
	json_t *claims = NULL;
	struct jwt j;
	enum code rc;

	*out = (struct auth_identity){0};
	if ((rc = jwt_parse(token, &j, e)) != E_OK)
		return rc;
	c = keys_verify(k, &j);
	if (c == NULL) {
		rc = err_set(e, E_UNAUTH,
		    "no registered signing key of any cluster verifies the "
		    "service-account token");
	} else {
		rc = jwt_claims(&j, &claims, e);
		if (rc == E_OK)
			rc = check_claims(k, c, claims, u, out, e);
	}
	json_decref(claims);
	jwt_free(&j);
	ERR_clear_error(); /* of keys that did not verify */
	return rc;
}

enum code auth_token(const struct auth_keys *k, struct span token,
    struct span clusterid, uint64_t now_s, struct auth_identity *out,
    struct err *e)
{
	const struct use u = {.now_s = now_s, .clusterid = clusterid};

	return check_token(k, token, &u, out, e);
}

enum code auth_token_for(const struct auth_keys *k, struct span token,
    struct span audience, uint64_t now_s, struct auth_identity *out,
    struct err *e)
{
	const struct use u = {.now_s = now_s, .audience = audience};

	return check_token(k, token, &u, out, e);
}

void auth_token_claimed(struct span token, struct auth_claimed *out)
{
	json_t *claims = NULL;
	struct span ns, sa, pod;
	struct jwt j;

	*out = (struct auth_claimed){0};
	if (token.len == 0 || jwt_parse(token, &j, NULL) != E_OK)
		return;
	if (jwt_claims(&j, &claims, NULL) == E_OK &&
	    parse_subject(text_of(claims, "sub"), &ns, &sa)) {
		const json_t *k8s = json_object_get(claims, "kubernetes.io");

		put_text(out->ns, sizeof(out->ns), ns);
		put_text(out->sa, sizeof(out->sa), sa);
		pod = text_of(json_object_get(k8s, "pod"), "name");
		if (name_is_object(pod))
			put_text(out->pod_name, sizeof(out->pod_name), pod);
	}
	json_decref(claims);
	jwt_free(&j);
}
