/* import_strays.c -- See import_strays.h. */
#include "cli/certs/import_strays.h"

#include <fnmatch.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/text.h"
#include "base/text_file.h"
#include "base/values.h"

#define HEAD_MAX 16384
#define SERIAL_DIGITS_MIN 16 /* more than a date and a time have */

bool import_is_stray(const FTSENT *f)
{
	static const char *const names[] = {"._*", ".DS_Store", "__MACOSX",
	    ".AppleDouble", ".Spotlight-V100", ".fseventsd", ".Trash*",
	    "Thumbs.db", "[Dd]esktop.ini", "$RECYCLE.BIN",
	    "System Volume Information", "*:Zone.Identifier", "@eaDir",
	    ".directory", "lost+found", "~$*", ".#*", ".~lock.*", ".*.sw?"};

	for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++)
		if (fnmatch(names[i], f->fts_name, 0) == 0)
			return f->fts_level != FTS_ROOTLEVEL;
	return false;
}

static bool is_named_as_one(const char *name)
{
	static const char *const ends[] = {
	    ".pem", ".crt", ".cer", ".der", ".crl", ".p7b", ".p7c"};
	const char *end = strrchr(name, '.');

	for (size_t i = 0; end != NULL && i < sizeof(ends) / sizeof(*ends); i++)
		if (strcasecmp(end, ends[i]) == 0)
			return true;
	return false;
}

/* A long SEQUENCE that begins with another, or with PKCS #7's OID.  Keys and
 * PKCS #12 begin with an INTEGER. */
static bool begins_as_der(struct span s)
{
	size_t at;

	if (s.len < 2 || s.p[0] != 0x30 || s.p[1] < 0x80 || s.p[1] > 0x84)
		return false;
	at = 2 + (s.p[1] - 0x80U);
	return at >= s.len || s.p[at] == 0x30 || s.p[at] == 0x06;
}

/* A README may mention these too, but inside a line. */
static bool has_boundary(struct span text)
{
	struct span line;

	while (span_line(&text, &line)) {
		line = text_trim(line);
		if ((span_skip(&line, "-----BEGIN ") ||
			span_skip(&line, "-----END ")) &&
		    (span_skip(&line, "CERTIFICATE-") ||
			span_skip(&line, "X509 ") ||
			span_skip(&line, "TRUSTED ") ||
			span_skip(&line, "PKCS7")))
			return true;
	}
	return false;
}

static bool begins_as_one(const char *path)
{
	uint8_t head[HEAD_MAX + 1], decoded[18];
	FILE *f = fopen(path, "rb");
	size_t len, kept = 0;
	bool failed;

	if (f == NULL)
		return true;
	len = fread(head, 1, HEAD_MAX, f);
	failed = ferror(f) != 0;
	(void)fclose(f);
	if (failed || begins_as_der(span_of(head, len)))
		return true;
	/* The ASCII of a text in any encoding. */
	for (size_t i = 0; i < len; i++)
		if (head[i] != 0 && head[i] < 0x80)
			head[kept++] = head[i];
	head[kept++] = '\n';
	if (kept > 24 &&
	    base64_exactly(decoded, sizeof(decoded), span_of(head, 24)) &&
	    (begins_as_der(span_of(decoded, sizeof(decoded))) ||
		memcmp(decoded, "-----BEGIN CERTIFI", sizeof(decoded)) == 0))
		return true;
	return has_boundary(span_of(head, kept));
}

bool import_must_read(const FTSENT *f)
{
	char serial[VALUE_TEXT_MAX];

	if (is_named_as_one(f->fts_name))
		return true;
	/* Vault names a certificate by its serial. */
	return f->fts_info == FTS_F &&
	       (f->fts_statp->st_size == 0
		       ? hex_spelled(serial, sizeof(serial),
			     span_str(f->fts_name)) >= SERIAL_DIGITS_MIN
		       : begins_as_one(f->fts_path));
}
