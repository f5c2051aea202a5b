#include "cli/session/order_file.h"

#include <stdio.h>

#include "base/clock.h"
#include "base/fs.h"
#include "base/text.h"
#include "base/text_file.h"
#include "pki/pki.h"
#include "wire/wire.h"

#define FILE_MAX (96U << 20) /* a recovery has all trust entries */

enum code order_file_read(struct order_file *f, const char *path, struct err *e)
{
	struct buf text = {0};
	enum code rc = text_file_read(path, FILE_MAX, &text, e);

	if (rc == E_OK)
		rc = pki_pem_first(buf_span(&text), ORDER_LABEL, &f->msg, e);
	if (rc == E_OK)
		rc = wire_envelope_decode(
		    buf_span(&f->msg), &f->env, &f->mem, e);
	if (rc == E_OK && pki_pem_first(buf_span(&text), ORDER_RECOVERY_LABEL,
			      &f->recovery, NULL) == E_NOMEM)
		rc = err_nomem(e);
	buf_free(&text);
	if (rc == E_OK && f->env.expires_ms < clock_unix_ms())
		return err_set(e, E_CONFLICT,
		    "the approval request has expired: run the original "
		    "command again");
	return rc;
}

void order_file_free(struct order_file *f)
{
	wire_free(f->mem);
	buf_free(&f->msg);
	buf_free(&f->recovery);
}

enum code order_file_text(struct buf *out, struct span signed_msg,
    struct span recovery, struct err *e)
{
	enum code rc = pki_pem_add(out, ORDER_LABEL, signed_msg, e);

	return rc == E_OK && recovery.len > 0
		   ? pki_pem_add(out, ORDER_RECOVERY_LABEL, recovery, e)
		   : rc;
}

enum code order_file_create(struct span signed_msg, struct span recovery,
    char name[ORDER_NAME_MAX], struct err *e)
{
	uint8_t sum[SHA256_LEN];
	struct buf text = {0};
	char hex[9];
	enum code rc = order_file_text(&text, signed_msg, recovery, e);

	sha256_of(sum, signed_msg);
	hex_encode(hex, sum, 4);
	(void)snprintf(name, ORDER_NAME_MAX, "order-%s.pem", hex);
	if (rc == E_OK)
		rc = fs_create(name, buf_span(&text), 0644, e);
	buf_free(&text);
	return rc == E_OK
		   ? rc
		   : err_wrap(e, rc, "cannot write the approval request");
}
