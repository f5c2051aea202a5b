/* browser.c -- Serves the files of the web UI. */
#include <string.h>

#include "front/core/service.h"

/* ---- The files of browser_files.def, as the compiler found them ---- */

#define FILE_AT(name, dir, path, type)                                         \
	__asm__(".section .rodata\n.global page_" #name "\npage_" #name        \
		":\n.incbin \"" dir path "\"\n.global page_" #name             \
		"_end\npage_" #name "_end:\n.previous\n");                     \
	extern const uint8_t page_##name[], page_##name##_end[];
#include "front/api/browser_files.def"
#undef FILE_AT

static const struct {
	const char *path, *type;
	const uint8_t *p, *end;
} files[] = {
#define FILE_AT(name, dir, path, type)                                         \
	{path, type, page_##name, page_##name##_end},
#include "front/api/browser_files.def"
#undef FILE_AT
};

/* Nothing but these files, and no other site's page around them. */
#define HEADERS                                                                \
	"Content-Security-Policy: default-src 'none'; script-src 'self'; "     \
	"style-src 'self'; img-src 'self'; connect-src 'self'; "               \
	"base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "        \
	"require-trusted-types-for 'script'; trusted-types 'none'\r\n"         \
	"Cross-Origin-Opener-Policy: same-origin\r\n"                          \
	"Cross-Origin-Resource-Policy: same-origin\r\n"                        \
	"Referrer-Policy: no-referrer\r\n"

/* The route's path is the file's, or that of its directory. */
static bool is_asked_for(const struct exchange *x, const char *path)
{
	const char *route =
	    strcmp(x->route->path, "/") == 0 ? "/page.html" : x->route->path;

	return strncmp(path, route, strlen(route)) == 0 &&
	       strcmp(path + strlen(route), x->rest) == 0;
}

enum code page_file_get(struct exchange *x, struct err *e)
{
	for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
		if (!is_asked_for(x, files[i].path))
			continue;
		x->type = files[i].type;
		x->keep = HTTP_KEEP_SHORTLY;
		buf_add_str(&x->headers, HEADERS);
		buf_add_span(&x->out,
		    span_of(files[i].p, (size_t)(files[i].end - files[i].p)));
		return buf_check(&x->out, e);
	}
	return err_set(e, E_NOTFOUND, "the web UI has no such file");
}
