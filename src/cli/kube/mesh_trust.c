#include "cli/kube/mesh_trust.h"

#include "cli/kube/mesh_parts.h"
#include "cli/kube/shape.h"

/* ---- ConfigMaps ---- */

/* Hundreds of copies of the CRLs would exceed the limit on kubectl's output, so
 * it prints a text only if it is not one of the last two. */
#define MAPS(key)                                                              \
	"--output=go-template={{$a := \"\"}}{{$b := \"\"}}{{range .items}}"    \
	"{{$t := \"\"}}{{with .data}}{{with index . \"" key "\"}}{{$t = .}}"   \
	"{{end}}{{end}}{{.metadata.namespace}} "                               \
	"{{.metadata.creationTimestamp}} {{if eq $t $a}}0{{else if eq $t $b}}" \
	"1{{else}}{{printf \"%q\" $t}}{{$b = $a}}{{$a = $t}}{{end}}"           \
	"{{\"\\n\"}}{{end}}"

/* last: the two texts that a line can refer to. */
static bool add_map(json_t *maps, struct span line, json_t *last[2])
{
	struct span ns = shape_word(&line), created = shape_word(&line);
	bool older = span_eq_str(line, "1");
	char name[64];

	if (line.len == 0 || !text_is_word(ns) ||
	    !span_copy(name, sizeof(name), ns))
		return false;
	if (!older && !span_eq_str(line, "0")) {
		json_decref(last[1]);
		last[1] = last[0];
		last[0] = json_loadb(
		    (const char *)line.p, line.len, JSON_DECODE_ANY, NULL);
		if (!json_is_string(last[0])) {
			json_decref(last[0]);
			last[0] = json_string("?");
		}
	}
	return json_object_set_new(maps, name,
		   json_pack("{s:O, s:s%}", "text", last[older], "created",
		       (const char *)created.p, created.len)) == 0;
}

json_t *map_copies_parse(struct span lines)
{
	json_t *maps = json_object();
	json_t *last[2] = {json_string(""), json_string("")};
	struct span line;
	bool ok = true;

	while (ok && span_line(&lines, &line))
		ok = add_map(maps, line, last);
	json_decref(last[0]);
	json_decref(last[1]);
	if (ok && lines.len == 0)
		return maps;
	json_decref(maps);
	return NULL;
}

struct map_copies mesh_read_root_maps(struct mesh *m)
{
	return (struct map_copies){mesh_get_as(m, "the ConfigMaps " ROOT_MAP,
	    WORDS("configmaps", "--all-namespaces",
		("--field-selector=metadata.name=" ROOT_MAP),
		(MAPS("root-cert.pem"))),
	    map_copies_parse)};
}

struct map_copies mesh_read_crl_maps(struct mesh *m)
{
	return (struct map_copies){mesh_get_as(m, "the ConfigMaps " CRL_MAP,
	    WORDS("configmaps", "--all-namespaces",
		("--field-selector=metadata.name=" CRL_MAP),
		(MAPS("ca-crl.pem"))),
	    map_copies_parse)};
}

/* text is null if there is no such object, and NULL if that is not known. */
static struct pem_object pem_object_of(const json_t *text, const char *created)
{
	return (struct pem_object){
	    .exists = {json_is_string(text), json_is_null(text)},
	    .pem = span_of(shape_text(text), json_string_length(text)),
	    .created = created,
	};
}

struct pem_object map_copy_in(struct map_copies maps, const char *ns)
{
	const json_t *map = AT(maps.by_ns, ns);

	if (maps.by_ns != NULL && map == NULL)
		return pem_object_of(json_null(), "");
	return pem_object_of(AT(map, "text"), TEXT_AT(map, "created"));
}

/* ---- Single objects ---- */

static json_t *parse_text(struct span text)
{
	return json_stringn(text.len > 0 ? (const char *)text.p : "", text.len);
}

struct pem_object mesh_read_root_bundle(struct mesh *m)
{
	const json_t *text = mesh_get_as(m, "the ClusterTrustBundle",
	    WORDS("clustertrustbundle", ROOT_BUNDLE,
		"--output=jsonpath={.spec.trustBundle}"),
	    parse_text);

	return pem_object_of(text, "");
}

/* "NAME BASE64", or nothing if there is no Secret. */
static json_t *parse_serving(struct span text)
{
	CLEANUP(buf_free) struct buf pem = {0};
	json_t *o = NULL;

	if (text.len == 0)
		return json_null();
	shape_word(&text);
	if (base64_decode(&pem, text, BASE64_STD, NULL) == E_OK)
		o = parse_text(buf_span(&pem));
	return o;
}

/* kubectl prints only the certificate, so the key stays there. */
struct pem_object mesh_read_serving(struct mesh *m)
{
	const json_t *text = mesh_get_as(m, "istiod-tls",
	    WORDS("secret", "istiod-tls",
		"--output=jsonpath={.metadata.name} {.data.tls\\.crt}"),
	    parse_serving);

	return pem_object_of(text, "");
}
