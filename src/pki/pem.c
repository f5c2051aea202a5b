/* pem.c -- textual encoding (RFC 7468). */
#include "pki/internal.h"

#include <limits.h>
#include <string.h>

#include <openssl/pem.h>

#define PEM_LINE 48 /* bytes: 64 characters (§2) */

static void put_boundary(struct buf *out, const char *start, const char *label)
{
	buf_add_str(out, start);
	buf_add_str(out, label);
	buf_add_str(out, "-----\n");
}

enum code pki_pem_add(
    struct buf *out, const char *label, struct span der, struct err *e)
{
	uint8_t line[PEM_LINE / 3 * 4 + 1];

	/* One allocation: the text is 65/48 of der, and two boundaries. */
	(void)buf_reserve(out, der.len + der.len / 2 + 2 * strlen(label) + 40);
	put_boundary(out, "-----BEGIN ", label);
	for (size_t at = 0; at < der.len; at += PEM_LINE) {
		size_t left = der.len - at;
		int n = EVP_EncodeBlock(
		    line, der.p + at, left < PEM_LINE ? (int)left : PEM_LINE);

		line[n] = '\n';
		buf_add(out, line, (size_t)n + 1);
	}
	put_boundary(out, "-----END ", label);
	return buf_check(out, e);
}

/* The next block; false at the end, or at one that is broken. */
static bool next_block(BIO *in, const char *label, struct buf *der, bool *found)
{
	char *name = NULL, *headers = NULL;
	uint8_t *data = NULL;
	long len = 0;

	if (PEM_read_bio(in, &name, &headers, &data, &len) != 1)
		return false;
	*found = strcmp(name, label) == 0;
	if (*found)
		buf_add(der, data, (size_t)len);
	OPENSSL_free(name);
	OPENSSL_free(headers);
	OPENSSL_clear_free(data, (size_t)len);
	return true;
}

enum code pki_pem_first(
    struct span pem, const char *label, struct buf *der, struct err *e)
{
	bool found = false;
	BIO *in = NULL;
	enum code rc;

	if (pem.len > 0 && pem.len <= INT_MAX) {
		in = BIO_new_mem_buf(pem.p, (int)pem.len);
		if (in == NULL)
			return openssl_fault(e, "could not read PEM");
	}
	while (in != NULL && !found && next_block(in, label, der, &found))
		continue;
	BIO_free(in);
	rc = found ? buf_check(der, e)
		   : err_set(e, E_NOTFOUND, "no PEM block %s", label);
	return openssl_done(rc);
}
