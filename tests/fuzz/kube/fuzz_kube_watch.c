/* What an API server says: lists, changes, and answers to writes.  Each ends
 * with a NUL byte, and its first byte says to which request it is. */
#include <string.h>

#include "../../unit/kube/fake.h"
#include "../fuzz.h"
#include "kube/objects.h"
#include "kube/pods.h"

#define SIGNING_MAX 64

static void *signing[SIGNING_MAX];
static size_t signing_n;

static void on_sign(void *ctx, const struct kube_pod *pod, void *request)
{
	(void)ctx;
	(void)pod;
	HOLDS(signing_n < SIGNING_MAX);
	signing[signing_n++] = request;
}

static void answer_pod(struct pods *p)
{
	const struct kube_certificate c = {
	    .why = "", .chain = span_str("CHAIN\n"), .not_after_s = 3600};

	pods_signed(p, signing[--signing_n], &c);
}

static void say(struct pods *p, char to, const char *text)
{
	const char *request = to == 'w'   ? "watch=1"
			      : to == 'l' ? "limit="
					  : "PATCH";

	if (to == 's' && signing_n > 0)
		answer_pod(p);
	else if (to == 's' || fake_asked_n(request) == 0)
		return;
	else if (to == 'w')
		(void)fake_tell(request, text);
	else
		fake_answer(request, to == 'x' ? 403 : 200, text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct span pem[CONTENTS] = {
	    span_str("ROOT\n"), span_str("CRL\n")};
	char selector[] = "mesh in (on,),!off", other[] = "a!=b",
	     gke[] = "gke-*";
	char *selectors[] = {selector, other}, *excluded[] = {gke};
	const struct kube_namespaces rules = {selectors, 2, excluded, 1};
	struct buf lacking = {0};
	struct objects *o;
	struct pods *p;
	char text[4096], why[400];

	MUST(objects_open(&o, fake_api(), &err));
	objects_select(o, &rules);
	objects_bundles(o, size % 2 == 0 ? NULL : "v1");
	MUST(objects_want(o, pem, &err));
	MUST(pods_open(&p, fake_api(), on_sign, NULL, &err));
	pods_served(p, "v1");
	for (size_t n; size > 1; data += n + 1, size -= n + 1) {
		const uint8_t *end = memchr(data, 0, size);

		n = end != NULL ? (size_t)(end - data) : size - 1;
		if (signing_n < SIGNING_MAX / 2)
			pods_tick(p);
		objects_tick(o);
		if (n == 0 || n >= sizeof(text))
			continue;
		memcpy(text, data + 1, n - 1);
		text[n - 1] = '\0';
		say(p, (char)data[0], text);
	}
	(void)objects_alarm(o, why, sizeof(why));
	objects_refusals(o, why, sizeof(why));
	objects_lacking(o, CONTENT_CRLS, &lacking);
	buf_free(&lacking);
	fake_down();
	while (signing_n > 0)
		answer_pod(p);
	fake_up();
	pods_close(p);
	objects_close(o);
	return 0;
}
