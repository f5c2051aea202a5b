#include "cli/cmd/lost.h"

#include <string.h>

#include "base/clock.h"
#include "cli/session/view.h"
#include "cli/term/output.h"
#include "datadir/datadir.h"
#include "datadir/recovery/offline.h"
#include "json/json.h"

uint64_t lost_trust(const struct session *s, const struct ca_view *v)
{
	uint64_t known =
	    s->trust == NULL ? 0 : ca_applied(ca_replay_state(s->trust));

	return known > v->trust_index ? known : 0;
}

void lost_tell(FILE *f, const struct session *s, const struct ca_view *v,
    uint64_t last_index, uint64_t last_time_ms)
{
	char last[32];

	time_text_s(last, last_time_ms / 1000);
	fprintf(f,
	    "This log ends at entry %llu (%s). Anything that other nodes "
	    "committed later is lost:\n"
	    "  certificates: they stay valid until they expire, at most "
	    "%llu h after issuance\n"
	    "  revocations and other operator commands: you must repeat "
	    "them\n",
	    (unsigned long long)last_index, last,
	    (unsigned long long)(v->policy.ttl_max_s + 3599) / 3600);
	if (lost_trust(s, v) != 0)
		fprintf(f,
		    "Entries are definitely lost: %s has trust changes up "
		    "to entry %llu, but this log has them only up to entry "
		    "%llu.\n",
		    s->dir, (unsigned long long)lost_trust(s, v),
		    (unsigned long long)v->trust_index);
}

enum code lost_forget(
    const struct session *s, const struct ca_view *v, struct err *e)
{
	return lost_trust(s, v) != 0 ? datadir_drop(s->dir, SESSION_TRUST, e)
				     : E_OK;
}

/* Does the line name that node?  Nodes may share a host, and a port may be
 * left out. */
static bool names(const char *line, const struct ca_node *n, bool exactly)
{
	char name[300];

	for (size_t i = 0; i < n->api_addresses_n; i++)
		if (server_name(
			n->api_addresses[i], n->api_port, name, sizeof(name)) &&
		    (exactly ? strcmp(line, name) == 0
			     : server_same_host(line, name)))
			return true;
	return false;
}

static bool names_another(
    const char *line, const struct ca_view *v, const struct ca_node *stays)
{
	for (size_t i = 0; i < v->nodes_n; i++)
		if (v->nodes[i].id != stays->id &&
		    names(line, &v->nodes[i], false))
			return true;
	return false;
}

/* What is no node's address stays: it may be a load balancer's. */
static void keep_servers(struct buf *kept, char *list, const struct ca_view *v,
    const struct ca_node *stays)
{
	static const char gaps[] = ", \t\r\n";
	struct buf rest = {0};
	bool named = false;
	char name[300], *at;

	for (char *line = strtok_r(list, gaps, &at); line != NULL;
	     line = strtok_r(NULL, gaps, &at)) {
		if (!names(line, stays, true) && names_another(line, v, stays))
			continue;
		named |= names(line, stays, false);
		buf_printf(&rest, "%s\n", line);
	}
	if (!named && stays->api_addresses_n > 0 &&
	    server_name(
		stays->api_addresses[0], stays->api_port, name, sizeof(name)))
		buf_printf(kept, "%s\n", name);
	buf_add_span(kept, buf_span(&rest));
	kept->failed |= rest.failed;
	buf_free(&rest);
}

void lost_servers(const struct session *s, const struct ca_view *v,
    const struct ca_node *stays)
{
	struct buf text = {0}, kept = {0};
	struct err why = {0};
	enum code rc = datadir_get(s->dir, "servers", &text, &why);

	if (rc == E_OK && !buf_add_u8(&text, 0))
		rc = err_nomem(&why);
	if (rc == E_OK) {
		keep_servers(&kept, (char *)text.p, v, stays);
		rc = buf_check(&kept, &why);
	}
	if (rc == E_OK)
		rc =
		    datadir_put(s->dir, "servers", buf_span(&kept), 0644, &why);
	if (rc != E_OK && rc != E_NOTFOUND) {
		(void)err_wrap(&why, rc,
		    "warning: the file servers still names removed nodes; "
		    "edit it");
		output_error(s->err, why.text);
	}
	buf_free(&text);
	buf_free(&kept);
}

/* As many as fit into one envelope. */
static size_t remove_some(const struct ca_view *v, uint64_t stays,
    struct ca_admin c[CA_BATCH_MAX], size_t n)
{
	for (size_t i = 0; i < v->nodes_n && n < CA_BATCH_MAX; i++) {
		if (v->nodes[i].id == stays || v->nodes[i].removed)
			continue;
		c[n].kind = CA_ADMIN_SET_NODE;
		c[n].force = true; /* who stays may not vote or issue yet */
		c[n].u.set_node =
		    (struct ca_node){.id = v->nodes[i].id, .removed = true};
		n++;
	}
	return n;
}

enum code lost_order(const struct session *s, const struct ca_view *v,
    uint64_t stays, struct ca_admin c[CA_BATCH_MAX], size_t n,
    struct offline *log, struct err *e)
{
	enum code rc = E_OK;

	while (rc == E_OK && (n = remove_some(v, stays, c, n)) > 0) {
		struct buf signed_msg = {0};

		rc = pki_envelope_sign(&signed_msg, s->key, v->trust_domain,
		    span_of(v->chain, SHA256_LEN),
		    clock_unix_ms() + CA_ENVELOPE_LIFE_MAX_MS / 2, c, n, e);
		if (rc == E_OK)
			rc = offline_order(log, buf_span(&signed_msg), &v, e);
		buf_free(&signed_msg);
		n = 0;
	}
	return rc;
}
