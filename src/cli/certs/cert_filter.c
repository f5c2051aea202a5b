/* cert_filter.c -- Reads those filters, and writes them as a query. */
#include "cli/certs/cert_filter.h"

#include "base/clock.h"
#include "base/url.h"
#include "ca/model/names.h"

static const char *const valued[] = {
    "--until", "--account", "--search", "--state", "--expiring"};

static enum code read_state(
    struct cert_filter *f, const struct cli_args *a, struct err *e)
{
	const char *state = cli_value(a, "--state");

	if (state != NULL && !cert_state_read(span_str(state), &f->state))
		return cli_usage(
		    e, "--state %s: expected valid, expired or revoked", state);
	if (!cli_flag(a, "--revoked"))
		return E_OK;
	if (state != NULL && f->state != CERT_REVOKED)
		return cli_usage(
		    e, "--revoked contradicts --state %s; give one", state);
	f->state = CERT_REVOKED;
	f->given = "--revoked";
	return E_OK;
}

static enum code read_expiry(
    struct cert_filter *f, const char *within, struct err *e)
{
	uint64_t within_s;
	enum code rc = cli_duration(within, &within_s, e);

	if (rc != E_OK)
		return rc;
	if (f->state == CERT_EXPIRED)
		return cli_usage(
		    e, "--expiring contradicts --state expired; give one");
	if (f->state == CERT_ANY)
		f->state = CERT_VALID;
	f->expires_after_ms = clock_unix_ms();
	f->expires_before_ms = within_s < CA_TIME_MAX_MS / 1000
				   ? f->expires_after_ms + within_s * 1000
				   : UINT64_MAX;
	return E_OK;
}

enum code cert_filter_read(
    struct cert_filter *out, const struct cli_args *a, struct err *e)
{
	const char *account = cli_value(a, "--account");
	const char *name = cli_value(a, "--search");
	const char *within = cli_value(a, "--expiring");
	enum code rc;

	*out = (struct cert_filter){0};
	for (size_t i = 0; i < sizeof(valued) / sizeof(*valued); i++) {
		const char *value = cli_value(a, valued[i]);

		if (value != NULL && value[0] == '\0')
			return cli_usage(e, "%s is empty", valued[i]);
		if (value != NULL)
			out->given = valued[i];
	}
	if (account != NULL &&
	    !name_is_object(out->account = span_str(account)))
		return cli_usage(e,
		    "--account takes a service account's name without its "
		    "namespace (give that with --namespace), not \"%s\"",
		    account);
	if (name != NULL)
		out->name = span_str(name);
	if ((rc = period_read(a, &out->period, e)) != E_OK ||
	    (rc = read_state(out, a, e)) != E_OK)
		return rc;
	return within == NULL ? E_OK : read_expiry(out, within, e);
}

static void add_time(struct buf *path, const char *name, uint64_t ms)
{
	if (ms != 0)
		buf_printf(path, "&%s=%llu", name, (unsigned long long)ms);
}

void cert_filter_query(struct buf *path, const struct cert_filter *f)
{
	if (f->account.len > 0)
		url_query_add(path, "account", f->account);
	if (f->name.len > 0)
		url_query_add(path, "name", f->name);
	if (f->state != CERT_ANY)
		buf_printf(path, "&state=%s", cert_state_name(f->state));
	add_time(path, "until_ms", f->period.until_ms);
	add_time(path, "expires_after_ms", f->expires_after_ms);
	add_time(path, "expires_before_ms", f->expires_before_ms);
}
