/* A signer signs leaves only for a node that is in touch with those who vote:
 * not for one that was removed, and not for an old copy of its folder. */
#include "one.h"

#include <sys/mman.h>

#include "base/clock.h"
#include "base/fs.h"

#define HOUR_MS 3600000

/* ---- The clock: the signer process has this page as well ---- */

static uint64_t *later_ms;

uint64_t __real_clock_unix_ms(void);
uint64_t __wrap_clock_unix_ms(void);

uint64_t __wrap_clock_unix_ms(void)
{
	return __real_clock_unix_ms() + *later_ms;
}

void before_all(void)
{
	later_ms = mmap(NULL, sizeof(*later_ms), PROT_READ | PROT_WRITE,
	    MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	assert_true(later_ms != MAP_FAILED);
}

void after_all(void)
{
	munmap(later_ms, sizeof(*later_ms));
}

/* ---- A signer ---- */

static void start(void)
{
	const struct signer_config c = config();

	MUST(signer_start(&s, &c, &err));
}

void before_each(void)
{
	*later_ms = 0;
	begin();
}

void after_each(void)
{
	end();
}

/* ---- The log ---- */

#define LOG_MAX 12
static struct buf fed[LOG_MAX]; /* trust entries, from index 1 */

static void feed_again(uint64_t index)
{
	struct ca_trust_entry t = {
	    index, w.now_s * 1000, buf_span(&fed[index])};

	MUST(signer_feed(s, &t, &err));
}

/* The next entry; its bytes are freed by forget. */
static void log_raw(struct buf raw)
{
	world_took(&w, buf_span(&raw));
	assert_in_range(w.index, 1, LOG_MAX - 1);
	fed[w.index] = raw;
}

static void log_command(struct ca_admin c)
{
	const struct envelope env = {
	    .signers = {w.op[0]}, .commands = &c, .n = 1};
	struct buf raw;

	world_envelope(&w, &env, &raw);
	log_raw(raw);
}

static void log_member(uint64_t node, enum ca_member to)
{
	const struct ca_signed_head h =
	    world_head(&w, w.index, w.now_s * 1000, 1U << (node - 1));
	struct ca_set_member m = {.node = node, .to = to, .head = h.head};
	struct buf raw = {0};

	memcpy(m.sig, h.by[0].sig, sizeof(m.sig));
	MUST(wire_set_member_encode(&raw, 0, 0, &m, &err));
	log_raw(raw);
}

static void log_genesis(void)
{
	struct buf raw = {0};

	buf_add_span(&raw, buf_span(&w.genesis));
	log_raw(raw);
}

static void forget(void)
{
	while (w.index > 0)
		buf_free(&fed[w.index--]);
}

/* ---- What comes of it ---- */

static struct signer_answer answer(void)
{
	const struct ca_issue i = world_leaf(&w, URI);
	struct signer_answer a;

	ask(1, &i);
	wait_answer(&a);
	return a;
}

static void waits_for_a_head(void)
{
	const struct signer_answer a = answer();

	assert_int_equal(a.code, E_UNAVAILABLE);
	assert_non_null(strstr(a.why, "majority"));
}

static void signs(void)
{
	const struct signer_answer a = answer();

	if (a.code != E_OK)
		fail_msg("%s", a.why);
}

static enum code show(const struct ca_signed_head *h)
{
	return signer_show_head(s, h, &err);
}

static enum code sign_crl(uint64_t number)
{
	const struct signer_crl c = {.issuer = first_issuer(),
	    .number = number,
	    .this_s = w.now_s,
	    .next_s = clock_unix_ms() / 1000 + 3600};
	uint8_t sig[CA_ANY_SIG_MAX], sum[SHA256_LEN];
	size_t len;

	return signer_sign_crl(s, &c, sig, &len, sum, &err);
}

/* ---- Tests ---- */

TEST(a_leaf_wants_a_new_head_and_a_crl_does_not)
{
	const uint64_t now_ms = w.now_s * 1000;
	struct ca_signed_head h;

	log_genesis();
	feed_again(1);
	assert_int_equal(signer_until_ms(s), 0);
	waits_for_a_head();
	MUST(sign_crl(1));
	h = world_head(&w, 5, now_ms, 0);
	assert_int_equal(show(&h), E_DENIED);
	h = world_head(&w, 5, now_ms, 1);
	h.head.chain[0] ^= 1;
	assert_int_equal(show(&h), E_STALE);
	waits_for_a_head();
	h.head.chain[0] ^= 1;
	MUST(show(&h));
	assert_int_equal(signer_until_ms(s), now_ms + HOUR_MS);
	signs();
	h = world_head(&w, 4, now_ms + 1000, 1); /* an older one */
	MUST(show(&h));
	assert_int_equal(signer_until_ms(s), now_ms + HOUR_MS);
	*later_ms = HOUR_MS;
	waits_for_a_head();
	MUST(sign_crl(2));
	h = world_head(&w, 6, now_ms + HOUR_MS, 1);
	MUST(show(&h));
	signs();
	h = world_head(&w, 7, UINT64_MAX, 1);
	MUST(show(&h));
	assert_true(signer_until_ms(s) <= clock_unix_ms() + HOUR_MS);
	forget();
}

TEST(an_offline_window_extends_the_hour_to_its_own_length)
{
	struct ca_genesis *g = calloc(1, sizeof(*g));
	const uint64_t now_ms = w.now_s * 1000;
	struct ca_signed_head h;
	struct buf raw;

	world_genesis(&w, g);
	g->level = (struct ca_level){CA_LEVEL_1_1, span_str("1.1.0")};
	g->policy.offline_window_s = 72 * 3600;
	world_sign_genesis(&w, g, w.root_key, &raw);
	free(g);
	log_raw(raw);
	feed_again(1);
	waits_for_a_head();
	h = world_head(&w, 5, now_ms, 1);
	MUST(show(&h));
	assert_int_equal(signer_until_ms(s), now_ms + HOUR_MS);
	*later_ms = 71ULL * HOUR_MS;
	signs();
	*later_ms = 72ULL * HOUR_MS;
	waits_for_a_head();
	forget();
}

/* Its node process keeps the removal from it, shows it all that was signed
 * before, and has it sign what it likes. */
TEST(a_removed_node_is_disarmed_within_the_hour)
{
	const uint64_t now_ms = w.now_s * 1000;
	struct ca_signed_head before, own, after;
	uint64_t known;

	log_genesis();
	for (uint64_t node = 2; node <= 3; node++) {
		log_command(world_set_node(&w, node));
		log_member(node, CA_MEMBER_LEARNER);
		log_member(node, CA_MEMBER_VOTER);
	}
	known = w.index;
	for (uint64_t i = 1; i <= known; i++)
		feed_again(i);
	before = world_head(&w, 100, now_ms, 7);
	own = world_head(&w, 200, now_ms + HOUR_MS, 1);
	own.by[own.by_n++] = own.by[0]; /* one vote, however often */
	log_command(world_remove_node(1));
	after = world_head(&w, 201, now_ms + HOUR_MS, 6);

	MUST(show(&before));
	signs();
	*later_ms = HOUR_MS;
	waits_for_a_head();
	MUST(show(&before)); /* and changes nothing */
	assert_int_equal(show(&own), E_DENIED);
	assert_int_equal(show(&after), E_STALE);
	waits_for_a_head();

	/* the truth is no way out */
	feed_again(w.index);
	MUST(show(&after));
	assert_int_equal(answer().code, E_CONFLICT);
	forget();
}

/* No signer can know of voters whom nobody ever showed it:
 * docs/concepts/threat-model.md says so. */
TEST(who_was_taken_while_it_voted_alone_goes_on)
{
	struct ca_signed_head own;

	log_genesis();
	feed_again(1);
	own = world_head(&w, 200, w.now_s * 1000 + HOUR_MS, 1);
	log_command(world_set_node(&w, 2));
	log_member(2, CA_MEMBER_LEARNER);
	log_member(2, CA_MEMBER_VOTER);
	log_command(world_remove_node(1));
	*later_ms = HOUR_MS;
	MUST(show(&own));
	signs();
	forget();
}

/* The node process could otherwise go back to what was trusted before. */
TEST(after_a_start_it_signs_once_all_was_fed)
{
	struct ca_signed_head old, newest;
	uint64_t index;

	log_genesis();
	old = world_head(&w, 8, w.now_s * 1000, 1);
	log_command(world_set_policy(7200, 1));
	newest = world_head(&w, 7, w.now_s * 1000, 1);
	feed_again(1);
	feed_again(2);
	MUST(show(&newest));
	signer_stop(s);
	MUST(signer_head_index(w.dir, &index, &err));
	assert_int_equal(index, 7);

	start();
	feed_again(1);
	assert_int_equal(show(&old), E_STALE);
	waits_for_a_head();
	feed_again(2);
	signs(); /* the head that it kept is new enough */
	signer_stop(s);

	*later_ms = HOUR_MS; /* an old copy of the folder */
	start();
	feed_again(1);
	feed_again(2);
	waits_for_a_head();
	forget();
}

TEST(a_damaged_file_is_as_good_as_none)
{
	static const size_t keep[] = {0, 1, 40, 87};
	char path[256];
	struct buf file = {0};

	snprintf(path, sizeof(path), "%s/" SIGNER_HEAD, w.dir);
	log_genesis();
	feed_again(1);
	world_show_head(&w, s);
	signer_stop(s);
	MUST(fs_read(path, 88, &file, &err));
	for (size_t i = 0; i <= ROWS(keep); i++) {
		struct span bytes = buf_span(&file);

		if (i < ROWS(keep))
			bytes.len = keep[i];
		else
			file.p[20] ^= 1;
		MUST(fs_write(path, bytes, 0600, &err));
		start();
		feed_again(1);
		waits_for_a_head();
		world_show_head(&w, s);
		signs();
		signer_stop(s);
	}
	start();
	buf_free(&file);
	forget();
}
