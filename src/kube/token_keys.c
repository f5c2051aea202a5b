#include "kube/token_keys.h"

#include "base/log_event.h"

/* A token with a new key may reach only another cluster's node, which cannot
 * have that key logged. */
#define EVERY_MS 15000
#define DEMAND_MS 5000
#define ANSWER_MS 10000
#define RETRY_MS 5000
/* An API server that starts or is overloaded refuses for a moment. */
#define FAILURES_MAX 3

/* An API server whose --service-account-issuer is not an https URL has no such
 * path, so 404 needs no second try. */
static void failed(struct token_keys_source *s, const struct api_answer *a)
{
	if (s->told || (++s->failures < FAILURES_MAX && a->status != 404))
		return;
	s->told = true;
	log_event(EV_token_keys_failed, "code=%s status=%d why=\"%s\"",
	    code_name(E_UNAVAILABLE), a->status, a->why);
	s->heard(s->arg, SPAN_EMPTY);
}

static void on_answer(void *arg, const struct api_answer *a)
{
	struct token_keys_source *s = arg;

	s->asked = false;
	if (a->status != 200 || a->body.len == 0) {
		failed(s, a);
		return;
	}
	s->failures = 0;
	s->told = false;
	s->next_ms += EVERY_MS - RETRY_MS;
	s->heard(s->arg, a->body);
}

bool token_keys_demanded(struct token_keys_demand *d, uint64_t now_ms)
{
	uint64_t misses = d->misses != NULL ? d->misses() : 0;

	if (misses == d->seen || now_ms < d->next_ms)
		return false;
	d->seen = misses;
	d->next_ms = now_ms + DEMAND_MS;
	return true;
}

void token_keys_tick(struct token_keys_source *s, uint64_t now_ms)
{
	const struct api_request r = {.method = "GET",
	    .path = "/openid/v1/jwks",
	    .accept = "application/jwk-set+json, application/json",
	    .until_ms = now_ms + ANSWER_MS,
	    .done = on_answer,
	    .arg = s};

	if (s->asked || !api_is_up(s->api) ||
	    (!token_keys_demanded(&s->demand, now_ms) && now_ms < s->next_ms))
		return;
	s->next_ms = now_ms + RETRY_MS;
	s->asked = api_ask(s->api, &r);
}
