#include "signer/leaf_request.h"

#include <string.h>

static enum code check_lengths(const struct ca_issue *i, struct err *e)
{
	if (i->uri.len > CA_URI_MAX ||
	    i->common_name.len > MSG_COMMON_NAME_MAX ||
	    i->spki.len > CA_ANY_SPKI_MAX || i->cluster.len > CA_NAME_MAX ||
	    i->profile_name.len > CA_NAME_MAX ||
	    i->requester.len > CA_URI_MAX || i->pod_uid.len > CA_NAME_MAX ||
	    i->agent_uid.len > CA_NAME_MAX ||
	    i->status.ocsp.len > CA_STATUS_URL_MAX ||
	    i->status.crl.len > CA_STATUS_URL_MAX || i->dns_n > CA_LIST_MAX ||
	    i->ip_n > CA_LIST_MAX || i->subject.len > CA_SUBJECT_MAX ||
	    i->emails.len > CA_EMAILS_MAX)
		return err_set(e, E_INVAL, "a name or the key is too long");
	for (size_t k = 0; k < i->dns_n; k++)
		if (i->dns[k].len > MSG_DNS_MAX)
			return err_set(
			    e, E_INVAL, "DNS name %zu is too long", k + 1);
	for (size_t k = 0; k < i->ip_n; k++)
		if (i->ip[k].len != 4 && i->ip[k].len != 16)
			return err_set(e, E_INVAL, "address %zu has %zu octets",
			    k + 1, i->ip[k].len);
	return E_OK;
}

#define LEAF_PARTS (13 + 2 * CA_LIST_MAX)

/* The message, and where its parts are; returns their number. */
static size_t write_leaf(struct msg_leaf *m, struct span parts[LEAF_PARTS],
    uint64_t id, const struct ca_issue *i)
{
	size_t n = 0;

	memset(m, 0, sizeof(*m));
	m->kind = MSG_LEAF;
	m->profile = i->profile;
	m->via = i->via;
	m->door = i->door;
	m->usages = i->usages;
	m->key_usages = i->key_usages;
	m->subject_len = (uint16_t)i->subject.len;
	m->emails_len = (uint16_t)i->emails.len;
	m->id = id;
	m->ttl_s = i->ttl_s;
	memcpy(m->serial, i->serial, sizeof(m->serial));
	memcpy(m->issuer, i->issuer, sizeof(m->issuer));
	m->uri_len = (uint16_t)i->uri.len;
	m->common_name_len = (uint16_t)i->common_name.len;
	m->spki_len = (uint16_t)i->spki.len;
	m->cluster_len = (uint16_t)i->cluster.len;
	m->profile_len = (uint16_t)i->profile_name.len;
	m->requester_len = (uint16_t)i->requester.len;
	m->pod_uid_len = (uint8_t)i->pod_uid.len;
	m->agent_uid_len = (uint8_t)i->agent_uid.len;
	m->ocsp_len = (uint16_t)i->status.ocsp.len;
	m->crl_len = (uint16_t)i->status.crl.len;
	m->dns_n = (uint16_t)i->dns_n;
	m->ip_n = (uint16_t)i->ip_n;
	parts[n++] = span_of(m, sizeof(*m));
	parts[n++] = i->uri;
	parts[n++] = i->common_name;
	parts[n++] = i->spki;
	parts[n++] = i->cluster;
	parts[n++] = i->profile_name;
	parts[n++] = i->requester;
	parts[n++] = i->pod_uid;
	parts[n++] = i->agent_uid;
	parts[n++] = i->status.ocsp;
	parts[n++] = i->status.crl;
	parts[n++] = i->subject;
	parts[n++] = i->emails;
	for (size_t k = 0; k < i->dns_n; k++) {
		m->dns_len[k] = (uint8_t)i->dns[k].len;
		parts[n++] = i->dns[k];
	}
	for (size_t k = 0; k < i->ip_n; k++) {
		m->ip_len[k] = (uint8_t)i->ip[k].len;
		parts[n++] = i->ip[k];
	}
	return n;
}

enum code leaf_request_write(struct leaf_packet *out, uint64_t id,
    const struct ca_issue *i, struct err *e)
{
	struct span parts[LEAF_PARTS];
	struct msg_leaf m;
	size_t n, len = out->len;
	enum code rc = check_lengths(i, e);

	if (rc != E_OK)
		return rc;
	n = write_leaf(&m, parts, id, i);
	for (size_t k = 0; k < n; k++) {
		if (parts[k].len > sizeof(out->bytes) - len)
			return err_set(e, E_INVAL, "the request is too long");
		if (parts[k].len > 0)
			memcpy(out->bytes + len, parts[k].p, parts[k].len);
		len += parts[k].len;
	}
	out->len = len;
	return E_OK;
}

/* The spans that follow the fixed part, as its lengths say. */
static void read_spans(
    struct ca_issue *i, const struct msg_leaf *m, struct reader *r)
{
	i->uri = read_span(r, m->uri_len);
	i->common_name = read_span(r, m->common_name_len);
	i->spki = read_span(r, m->spki_len);
	i->cluster = read_span(r, m->cluster_len);
	i->profile_name = read_span(r, m->profile_len);
	i->requester = read_span(r, m->requester_len);
	i->pod_uid = read_span(r, m->pod_uid_len);
	i->agent_uid = read_span(r, m->agent_uid_len);
	i->status.ocsp = read_span(r, m->ocsp_len);
	i->status.crl = read_span(r, m->crl_len);
	i->subject = read_span(r, m->subject_len);
	i->emails = read_span(r, m->emails_len);
	i->dns_n = m->dns_n;
	for (size_t k = 0; k < i->dns_n; k++)
		i->dns[k] = read_span(r, m->dns_len[k]);
	i->ip_n = m->ip_n;
	for (size_t k = 0; k < i->ip_n; k++) {
		i->ip[k] = read_span(r, m->ip_len[k]);
		if (i->ip[k].len != 4 && i->ip[k].len != 16)
			r->bad = true;
	}
}

bool leaf_request_read(struct reader *r, uint64_t *id, struct ca_issue *i)
{
	struct msg_leaf m;

	if (!read_bytes(r, &m, sizeof(m)) || m.kind != MSG_LEAF ||
	    m.dns_n > CA_LIST_MAX || m.ip_n > CA_LIST_MAX)
		return false;
	*id = m.id;
	*i = (struct ca_issue){
	    .profile = (enum ca_leaf_profile)m.profile,
	    .via = (enum ca_via)m.via,
	    .door = m.door,
	    .usages = m.usages,
	    .key_usages = m.key_usages,
	    .ttl_s = m.ttl_s,
	};
	memcpy(i->serial, m.serial, CA_SERIAL_LEN);
	memcpy(i->issuer, m.issuer, CA_KEY_ID_LEN);
	read_spans(i, &m, r);
	return !r->bad;
}
