/* mesh_parts.h -- What the readers of a mesh share.  Private to mesh*.c. */
#ifndef QUORATE_CLI_MESH_PARTS_H
#define QUORATE_CLI_MESH_PARTS_H

#include "cli/kube/mesh.h"

/* Pieces of kubectl's Go templates, in which $m is an object's metadata.  `js`
 * escapes tabs and line feeds, so an object's author cannot add fields or
 * lines.
 */
#define TAB "{{\"\\t\"}}"
#define TEXT(path) "{{with " path "}}{{js .}}{{end}}"
#define OWNER(member)                                                          \
	"{{range $i, $o := $m.ownerReferences}}{{if or $o.controller "         \
	"(eq (len $m.ownerReferences) 1)}}" TEXT(                              \
	    "$o." member) "{{end}}{{end}}"
#define META(of, key) "{{with $m." of "}}" TEXT("index . \"" key "\"") "{{end}}"
/* The last of a name counts, as it does for the kubelet. */
#define VARIABLE(name)                                                         \
	"{{$x := \"\"}}{{range .env}}{{if eq .name \"" name "\"}}"             \
	"{{$x = or .value \"\"}}{{end}}{{end}}{{js $x}}"

#define WORDS(...) ((const char *const[]){__VA_ARGS__, NULL})

/* Fills m->workloads and m->has_pods. */
void mesh_read_pods(struct mesh *m);
/* Adds the pods of the lines that kubectl prints for that.  It takes any text,
 * and alters it.  False: a line is not UTF-8, or memory ran out. */
bool mesh_take_pods(struct mesh *m, char *text);
/* Fills m->remote_secrets and m->remote. */
void mesh_read_topology(struct mesh *m);

/* The output of `kubectl get` as a string, which the caller frees.  NULL: it is
 * unseen, and listed as `what`. */
char *mesh_get_text(struct mesh *m, const char *what, const char *const *words);
/* The same with words that end with --output=json.  It is the pool's. */
json_t *mesh_get(struct mesh *m, const char *what, const char *const *words);

/* The same by a parser that returns NULL for malformed text.  what is NULL if a
 * failure is not to be listed. */
json_t *mesh_get_as(struct mesh *m, const char *what, const char *const *words,
    json_t *(*parse)(struct span text));

#endif
