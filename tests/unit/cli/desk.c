#include "desk.h"

#include "base/clock.h"
#include "cli/change/foresight.h"
#include "cli/change/left.h"
#include "cli/term/output.h"
#include "cli/session/session.h"
#include "json/json.h"
#include "base/values.h"

char desk_top[SCRATCH_MAX];
static EVP_PKEY *operator_key;
static struct fake *node;
static struct said last;
static struct ca_envelope *posted;
static struct wire_memory *posted_memory;

/* ---- An operator's folder that trusts the fake ---- */

void desk_put(const char *name, struct span data, mode_t mode)
{
	char path[PATH_MAX];

	MUST(fs_join(path, sizeof(path), desk_top, name, &err));
	MUST(fs_write(path, data, mode, &err));
}

void desk_begin(const struct fake_route *routes)
{
	struct buf pem = {0}, der = {0}, cert = {0};

	scratch_make(desk_top);
	MUST(pki_key_new(CA_KEY_P256, &operator_key, &err));
	MUST(pki_key_to_pem(&pem, operator_key, &err));
	MUST(pki_operator_cert(&der, operator_key, span_str("alice"),
	    clock_unix_ms() / 1000, &err));
	MUST(pki_pem_add(&cert, "CERTIFICATE", buf_span(&der), &err));
	desk_put("operator.key", buf_span(&pem), 0600);
	desk_put("operator.pem", buf_span(&cert), 0644);
	desk_put("root.pem", fake_root_pem(), 0644);
	desk_put("trust-domain", span_str("corp.example\n"), 0644);
	desk_put("servers", span_str("127.0.0.1:1\n"), 0644);
	setenv("QUORATE_IDENTITY", desk_top, 1);
	pki_wipe(&pem);
	buf_free(&der);
	buf_free(&cert);
	if (routes != NULL)
		desk_serve(routes);
}

/* Another CA: other.pem and other.key. */
static void put_other_ca(void)
{
	EVP_PKEY *key;
	FREED struct buf der = {0}, cert = {0}, pem = {0};

	MUST(pki_key_new(CA_KEY_P256, &key, &err));
	MUST(pki_root_make(&der, key, span_str("other.example"),
	    clock_unix_ms() / 1000, &err));
	MUST(pki_pem_add(&cert, "CERTIFICATE", buf_span(&der), &err));
	MUST(pki_key_to_pem(&pem, key, &err));
	desk_put("other.pem", buf_span(&cert), 0644);
	desk_put("other.key", buf_span(&pem), 0600);
	EVP_PKEY_free(key);
}

EVP_PKEY *desk_root(struct buf *root)
{
	EVP_PKEY *key;
	struct buf sealed = {0}, pem = {0};

	buf_init(root);
	MUST(pki_key_new(CA_KEY_P256, &key, &err));
	MUST(pki_root_make(
	    root, key, span_str("corp.example"), clock_unix_ms() / 1000, &err));
	MUST(pki_pem_add(&pem, "CERTIFICATE", buf_span(root), &err));
	buf_add_span(&pem, fake_root_pem());
	desk_put("root.pem", buf_span(&pem), 0644);
	buf_clear(&pem);
	MUST(pki_key_to_pem(&pem, key, &err));
	MUST(pki_seal(&sealed, "root key", buf_span(&pem),
	    span_str("open sesame"), true, &err));
	desk_put("root.key", buf_span(&sealed), 0600);
	desk_put("phrase", span_str("open sesame\n"), 0600);
	desk_put("wrong", span_str("open barley\n"), 0600);
	put_other_ca();
	buf_free(&sealed);
	pki_wipe(&pem);
	return key;
}

static void forget_node(void)
{
	if (node != NULL)
		fake_stop(node);
	node = NULL;
}

static void forget_posted(void)
{
	wire_free(posted_memory);
	free(posted);
	posted_memory = NULL;
	posted = NULL;
}

void desk_end(void)
{
	forget_node();
	forget_posted();
	EVP_PKEY_free(operator_key);
	unsetenv("QUORATE_SERVER");
	scratch_remove(desk_top);
}

void before_all(void)
{
	assert_true(sodium_init() >= 0);
	fake_global_init();
	/* What the person at the keyboard has set does not count here. */
	unsetenv("QUORATE_SERVER");
	unsetenv("QUORATE_IDENTITY");
	unsetenv("COLUMNS");
	unsetenv("XDG_CONFIG_HOME");
	setenv("HOME", "/nonexistent", 1);
}

/* ---- Whom the commands trust: what the fake says, without a signature ---- */

static enum code get(struct session *s, const char *path, struct buf *out)
{
	const struct client_request r = {.method = "GET", .path = path};
	struct client_answer answer = {0};
	enum code rc = client_call(s->client, &r, &answer, NULL);

	buf_clear(out);
	buf_add_span(out, buf_span(&answer.body));
	client_answer_free(&answer);
	return rc;
}

enum code __wrap_session_trust(
    struct session *s, const struct ca_view **out, struct err *e);
enum code __wrap_session_confirm(
    struct session *s, json_t **head, struct err *e);

static struct span decoded(const json_t *base64)
{
	static struct buf kept[32];
	static size_t next;
	struct buf *b = &kept[next++ % ROWS(kept)];

	buf_clear(b);
	if (json_is_string(base64))
		(void)!base64_decode(
		    b, span_str(json_string_value(base64)), BASE64_STD, NULL);
	return buf_span(b);
}

static size_t texts_of(const json_t *row, const char *name, struct span *out)
{
	const json_t *list = json_object_get(row, name);

	for (size_t i = 0; i < json_array_size(list); i++)
		out[i] = span_str(json_string_value(json_array_get(list, i)));
	return json_array_size(list);
}

static bool is_set(const json_t *row, const char *name)
{
	return json_is_true(json_object_get(row, name));
}

static void take_issuer(struct ca_issuer *is, const json_t *row)
{
	const char *state = output_string(row, "state");
	const char *key_id = output_string(row, "key_id");
	uint64_t end_ms = UINT32_MAX * 1000ULL;

	(void)!time_read(json_text(row, "not_after"), &end_ms);
	*is = (struct ca_issuer){.node = output_number(row, "node"),
	    .name = json_text(row, "name"),
	    .cert = decoded(json_object_get(row, "cert")),
	    .not_after_s = end_ms / 1000,
	    .state = strcmp(state, "active") == 0    ? CA_ISSUER_ACTIVE
		     : strcmp(state, "retired") == 0 ? CA_ISSUER_RETIRED
						     : CA_ISSUER_REVOKED};
	(void)!hex_decode(is->key_id, strlen(key_id) / 2, key_id, NULL);
}

static void take_cluster(struct ca_cluster *c, const json_t *row)
{
	const json_t *key;
	size_t i;

	*c = (struct ca_cluster){.name = json_text(row, "name"),
	    .keys_by_node = is_set(row, "keys_by_node"),
	    .keys_node = output_number(row, "keys_node"),
	    .removed = is_set(row, "removed")};
	c->audiences_n = texts_of(row, "audiences", c->audiences);
	c->aliases_n = texts_of(row, "aliases", c->aliases);
	c->namespaces_n = texts_of(row, "namespaces", c->namespaces);
	json_array_foreach(json_object_get(row, "keys"), i, key)
	{
		c->keys[c->keys_n++] =
		    (struct ca_token_key){.kid = json_text(key, "kid"),
			.alg = json_text(key, "alg"),
			.spki = decoded(json_object_get(key, "spki"))};
	}
}

/* Without has_issuer, so that no command asks it for the keys of successors. */
static void take_node(struct ca_node *n, const json_t *row)
{
	*n = (struct ca_node){.id = output_number(row, "id"),
	    .cluster = json_text(row, "cluster"),
	    .mesh_address = json_text(row, "mesh_address"),
	    .api_port = (uint32_t)output_number(row, "api_port"),
	    .removed = is_set(row, "removed")};
	n->api_addresses_n = texts_of(row, "api_addresses", n->api_addresses);
	(void)!hex_decode(n->mesh_key, sizeof(n->mesh_key),
	    output_string(row, "mesh_key"), NULL);
	(void)!hex_decode(n->log_key, sizeof(n->log_key),
	    output_string(row, "log_key"), NULL);
}

static void take_operator(struct ca_operator *op, const json_t *row)
{
	*op = (struct ca_operator){.name = json_text(row, "name"),
	    .spki = decoded(json_object_get(row, "spki")),
	    .roles = CA_ROLE_ADMIN,
	    .removed = is_set(row, "removed")};
}

static void take_bundle(struct ca_bundle *b, const json_t *row)
{
	const json_t *cert;
	size_t i;

	*b = (struct ca_bundle){.trust_domain = json_text(row, "trust_domain"),
	    .cross = decoded(json_object_get(row, "cross")),
	    .of = strstr(output_string(row, "of"), "root") != NULL
		      ? CA_BUNDLE_NEXT
		      : CA_BUNDLE_OTHERS,
	    .sequence = output_number(row, "sequence")};
	json_array_foreach(json_object_get(row, "certs"), i, cert)
	{
		b->certs[b->certs_n++] = decoded(cert);
	}
}

static void take_profile(struct ca_profile *p, const json_t *row)
{
	*p = (struct ca_profile){.name = json_text(row, "name"),
	    .doors = json_array_size(json_object_get(row, "doors")) > 0};
	p->clusters_n = texts_of(row, "clusters", p->clusters);
	p->accounts_n = texts_of(row, "accounts", p->accounts);
	p->dns_n = texts_of(row, "dns", p->dns);
}

/* Over the values of VIEW. */
static void take_policy(struct ca_policy *p, const json_t *o)
{
	uint32_t admins = (uint32_t)output_number(o, "admin_signatures");

	*p = (struct ca_policy){.version = 3,
	    .ttl_default_s = 86400,
	    .ttl_max_s = 86400,
	    .renew_max_s = 86400,
	    .issuer_settle_ms = 120000,
	    .admin_signatures = admins > 0 ? admins : 1,
	    .cluster_signatures =
		(uint32_t)output_number(o, "cluster_signatures"),
	    .offline_window_s = output_number(o, "offline_window_s"),
	    .retention_s = 2592000,
	    .witnesses = {span_str("a"), span_str("b")},
	    .witnesses_n = 2};
}

/* One without certificates gets an empty one. */
static void take_upstream(struct ca_upstream *u, const json_t *o)
{
	const json_t *certs = json_object_get(o, "certs");

	*u = (struct ca_upstream){.certs_n = o != NULL,
	    .anchor = span_eq_str(json_text(o, "anchor"), "corporate")
			  ? CA_ANCHOR_CORPORATE
			  : CA_ANCHOR_OWN};
	for (size_t i = 0; i < json_array_size(certs); i++) {
		u->certs[i] = decoded(json_array_get(certs, i));
		u->certs_n = i + 1;
	}
}

#define TAKE(list, type, take)                                                 \
	do {                                                                   \
		static type rows[8];                                           \
		const json_t *all = json_object_get(shown, #list);             \
                                                                               \
		view->list = rows;                                             \
		view->list##_n = json_array_size(all);                         \
		assert_true(view->list##_n <= ROWS(rows));                     \
		for (size_t i = 0; i < view->list##_n; i++)                    \
			take(&rows[i], json_array_get(all, i));                \
	} while (0)

/* As /v1/view has them.  A command may still borrow from an earlier answer.
 * False: the answer is not JSON. */
static bool take_shown(struct session *s, struct ca_view *view)
{
	FREED struct buf text = {0};
	json_t *shown;
	enum code rc = get(s, "/v1/view", &text);

	shown = json_loadb((const char *)text.p, text.len, 0, NULL);
	if (shown != NULL)
		assert_int_equal(session_keep(s, shown, NULL), E_OK);
	TAKE(issuers, struct ca_issuer, take_issuer);
	TAKE(clusters, struct ca_cluster, take_cluster);
	TAKE(nodes, struct ca_node, take_node);
	TAKE(operators, struct ca_operator, take_operator);
	TAKE(bundles, struct ca_bundle, take_bundle);
	TAKE(profiles, struct ca_profile, take_profile);
	take_policy(&view->policy, json_object_get(shown, "policy"));
	take_upstream(&view->upstream, json_object_get(shown, "upstream"));
	return rc != E_OK || shown != NULL;
}

enum code __wrap_session_trust(
    struct session *s, const struct ca_view **out, struct err *e)
{
	static struct ca_view view = {.level = CA_LEVEL_1_0};
	static struct buf root, crl;

	if (!take_shown(s, &view))
		return err_set(e, E_CORRUPT, "the answer is not JSON");
	buf_clear(&root);
	*out = &view;
	(void)get(s, "/v1/crl?issuer=root", &crl);
	view.root_crl = buf_span(&crl);
	if (pki_pem_first(buf_span(&s->root_pem), "CERTIFICATE", &root, e) !=
	    E_OK)
		return E_INTERNAL;
	view.trust_domain = span_str("corp.example");
	view.root_cert = buf_span(&root);
	/* The fake's own is no root of ours: only its TLS has that one. */
	if (!pki_ca_crypto().root(NULL, view.root_cert, &view.root, NULL))
		view.root = (struct ca_cert_facts){0};
	return E_OK;
}

enum code __wrap_session_confirm(
    struct session *s, json_t **head, struct err *e)
{
	*head = json_pack("{s:I}", "time_ms", (json_int_t)clock_unix_ms());
	return session_keep(s, *head, e);
}

enum code __wrap_session_prove(
    struct session *s, uint64_t index, struct span sent, struct err *e);
enum code __wrap_session_prove(
    struct session *s, uint64_t index, struct span sent, struct err *e)
{
	(void)s;
	(void)index;
	(void)sent;
	(void)e;
	return E_OK;
}

struct said desk_run(const char *line)
{
	char words[1000], paths[64][300], *argv[65];
	size_t out_len, err_len;
	int argc = 0;
	FILE *out, *told;

	free(last.out);
	free(last.err);
	out = open_memstream(&last.out, &out_len);
	told = open_memstream(&last.err, &err_len);
	snprintf(words, sizeof(words), "quorate %s", line);
	for (char *w = strtok(words, " "); w != NULL; w = strtok(NULL, " ")) {
		argv[argc] = w;
		if (w[0] == '@') {
			snprintf(paths[argc], sizeof(paths[argc]), "%.200s%s",
			    desk_top, w + 1);
			argv[argc] = paths[argc];
		}
		argc++;
	}
	argv[argc] = NULL;
	last.exit = cli_main(argc, argv, out, told);
	fclose(out);
	fclose(told);
	return last;
}

struct said desk_last(void)
{
	return last;
}

void desk_says(const char *line, const char *out, const char *told)
{
	struct said s = desk_run(line);

	assert_string_equal(s.err, told);
	assert_string_equal(s.out, out);
	assert_int_equal(s.exit, EXIT_DONE);
}

static void expect(const char *line, int status, const char *what, bool printed)
{
	struct said s = desk_run(line);

	if (s.exit != status || strstr(printed ? s.out : s.err, what) == NULL)
		fail_msg("%s: exit %d: %s%s", line, s.exit, s.out, s.err);
}

void desk_expect(const char *line, int status, const char *what)
{
	expect(line, status, what, status == EXIT_DONE);
}

void desk_expect_told(const char *line, int status, const char *what)
{
	expect(line, status, what, false);
}

void desk_serve(const struct fake_route *r)
{
	forget_node();
	node = fake_start_routes(r);
	setenv("QUORATE_SERVER", fake_name(node), 1);
}

const char *desk_server(void)
{
	return fake_name(node);
}

bool desk_was_posted(void)
{
	FREED struct buf body = {0};

	fake_posted(node, &body);
	return body.len > 0;
}

struct ca_envelope *desk_posted(void)
{
	struct ca_envelope *env = calloc(1, sizeof(*env));
	FREED struct buf body = {0}, spki = {0};

	forget_posted();
	posted = env;
	assert_non_null(env);
	fake_posted(node, &body);
	MUST(wire_envelope_decode(buf_span(&body), env, &posted_memory, &err));
	assert_true(span_eq_str(env->trust_domain, "corp.example"));
	assert_int_equal(env->signatures_n, 1);
	MUST(pki_key_spki(&spki, operator_key, &err));
	assert_true(span_eq(env->signatures[0].spki, buf_span(&spki)));
	assert_true(pki_verify(
	    buf_span(&spki), env->signed_bytes, env->signatures[0].sig));
	assert_true(env->expires_ms > clock_unix_ms());
	return env;
}

/* A made-up view has no log on which commands could be tried.  The check of a
 * removal needs only the status. */
enum code __wrap_review_own(struct session *s, const struct ca_admin *commands,
    size_t n, bool for_approval, struct err *e);
enum code __wrap_review_own(struct session *s, const struct ca_admin *commands,
    size_t n, bool for_approval, struct err *e)
{
	const struct ca_node *gone = &commands->u.set_node;

	(void)n, (void)for_approval;
	return commands->kind == CA_ADMIN_SET_NODE && gone->removed &&
		       !commands->force
		   ? left_without_node(s, &(struct ca_view){0}, gone->id, e)
		   : E_OK;
}

/* For the same reason, a preview finds that view before and after. */
enum code __wrap_foresight_make(struct foresight *out, struct session *s,
    const struct ca_admin *commands, size_t n, struct span decided_on,
    struct err *e);
enum code __wrap_foresight_make(struct foresight *out, struct session *s,
    const struct ca_admin *commands, size_t n, struct span decided_on,
    struct err *e)
{
	enum code rc;

	(void)commands, (void)n, (void)decided_on;
	*out = (struct foresight){0};
	rc = __wrap_session_trust(s, &out->was, e);
	out->is = out->was;
	return rc;
}
