/* sds.c -- Envoy's secret discovery service: as much of xDS v3 as a server of
 * validation contexts needs. */
#include <string.h>

#include "wire/field.h"
#include "wire/sds_spiffe.h"

#define NAME_MAX_LEN 1024
#define FAULT_MAX 65536
#define TLS_V3 "type.googleapis.com/envoy.extensions.transport_sockets.tls.v3."
#define SECRET TLS_V3 "Secret"

enum code wire_sds_request_decode(struct span in, struct wire_sds_request *out,
    struct wire_memory **mem, struct err *e)
{
	struct fields f;
	Quorate__DiscoveryRequest *w =
	    fields_read(&f, in, &quorate__discovery_request__descriptor,
		WIRE_LOOSE, "DiscoveryRequest", e);

	memset(out, 0, sizeof(*out));
	if (w != NULL) {
		field_names(&f, &w->n_resource_names, &w->resource_names,
		    out->names, &out->names_n, NAME_MAX_LEN, "resource name");
		field_name(&f, &w->version_info, &out->version, NAME_MAX_LEN,
		    "version_info");
		field_name(&f, &w->response_nonce, &out->nonce, NAME_MAX_LEN,
		    "response_nonce");
		if (w->error_detail != NULL)
			field_name(&f, &w->error_detail->message, &out->fault,
			    FAULT_MAX, "error_detail");
	}
	return fields_read_end(&f, mem);
}

static enum code encode_secret(struct buf *out, struct span name,
    struct span version, Quorate__ValidationContext *context, struct err *e)
{
	Quorate__Secret secret = QUORATE__SECRET__INIT;
	Quorate__PbAny any = QUORATE__PB_ANY__INIT;
	Quorate__DiscoveryResponse r = QUORATE__DISCOVERY_RESPONSE__INIT;
	struct buf packed;
	enum code rc;

	secret.name = bytes_of(name);
	secret.validation_context = context;
	buf_init(&packed);
	rc = memory_pack(&packed, &secret, e);
	any.type_url = r.type_url = bytes_of(span_str(SECRET));
	any.value = bytes_of(buf_span(&packed));
	r.version_info = r.nonce = bytes_of(version);
	r.resources = &any;
	if (rc == E_OK)
		rc = memory_pack(out, &r, e);
	buf_free(&packed);
	return rc;
}

enum code wire_sds_response_encode(
    struct buf *out, const struct wire_sds_trust *t, struct err *e)
{
	Quorate__DataSource ca = QUORATE__DATA_SOURCE__INIT;
	Quorate__DataSource crl = QUORATE__DATA_SOURCE__INIT;
	Quorate__ValidationContext context = QUORATE__VALIDATION_CONTEXT__INIT;

	ca.inline_bytes = bytes_of(t->roots);
	crl.inline_bytes = bytes_of(t->crls);
	context.trusted_ca = &ca;
	context.crl = &crl;
	return encode_secret(out, t->name, t->version, &context, e);
}

enum code wire_sds_store_add(struct buf *stores, struct span trust_domain,
    struct span pem, struct err *e)
{
	Quorate__DataSource source = QUORATE__DATA_SOURCE__INIT;
	Quorate__SpiffeStore store = QUORATE__SPIFFE_STORE__INIT;
	Quorate__SpiffeValidator one = QUORATE__SPIFFE_VALIDATOR__INIT;

	source.inline_bytes = bytes_of(pem);
	store.name = bytes_of(trust_domain);
	store.trust_bundle = &source;
	one.trust_domains = &store;
	return memory_pack(stores, &one, e);
}

enum code wire_sds_spiffe_encode(struct buf *out, struct span name,
    struct span version, struct span stores, struct err *e)
{
	Quorate__PbAny any = QUORATE__PB_ANY__INIT;
	Quorate__TypedExtension validator = QUORATE__TYPED_EXTENSION__INIT;
	Quorate__ValidationContext context = QUORATE__VALIDATION_CONTEXT__INIT;

	any.type_url = bytes_of(span_str(TLS_V3 "SPIFFECertValidatorConfig"));
	any.value = bytes_of(stores);
	validator.name = bytes_of(span_str("envoy.tls.cert_validator.spiffe"));
	validator.typed_config = &any;
	context.custom_validator_config = &validator;
	return encode_secret(out, name, version, &context, e);
}
