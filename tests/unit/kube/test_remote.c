/* The thread of a remote cluster: it follows its kubeconfig, and answers every
 * question.  No kubeconfig here is accepted, so it connects nowhere. */
#include "../test.h"

#include <limits.h>
#include <time.h>

#include "base/fs.h"
#include "base/thread.h"
#include "kube/remote.h"

#define QUESTIONS 200

static const struct kube_neighbour question = {.agent_ns = "istio-system",
    .agent_pod = "ztunnel",
    .agent_uid = "1",
    .ns = "shop",
    .account = "cart"};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static char problem[400], why[400]; /* the last ones; under the lock */
static unsigned unavailable;        /* answers; under the lock */
static char dir[SCRATCH_MAX], path[PATH_MAX];
static struct remote *remote;

static void on_report(void *arg, const struct access_report *r)
{
	(void)arg;
	pthread_mutex_lock(&lock);
	snprintf(problem, sizeof(problem), "%s", r->problem);
	pthread_mutex_unlock(&lock);
}

static void on_found(void *arg, const struct kube_found *f)
{
	(void)arg;
	pthread_mutex_lock(&lock);
	unavailable += f->code == E_UNAVAILABLE;
	snprintf(why, sizeof(why), "%s", f->why);
	pthread_mutex_unlock(&lock);
}

static bool comes_to_say(const char *text, const char *part)
{
	static const struct timespec pause = {.tv_nsec = 10000000};
	bool says = false;

	for (int i = 0; i < 2000 && !says; i++) {
		nanosleep(&pause, NULL);
		pthread_mutex_lock(&lock);
		says = strstr(text, part) != NULL;
		pthread_mutex_unlock(&lock);
	}
	return says;
}

void before_each(void)
{
	const struct remote_config c = {
	    .kubeconfig = path, .report = on_report};

	problem[0] = why[0] = '\0';
	unavailable = 0;
	scratch_make(dir);
	snprintf(path, sizeof(path), "%s/west", dir);
	MUST(remote_start(&remote, &c, &err));
}

void after_each(void)
{
	remote_free(remote);
	scratch_remove(dir);
}

TEST(a_question_is_refused_with_the_current_fault_of_the_kubeconfig)
{
	assert_true(comes_to_say(problem, "west does not exist"));
	MUST(fs_write(path, span_str("kind: Secret"), 0600, &err));
	assert_true(comes_to_say(problem, "manifest of a Secret"));
	MUST(remote_find(remote, &question, on_found, NULL, &err));
	assert_true(comes_to_say(why, "manifest of a Secret"));
}

static void *ask_all(void *arg)
{
	for (int i = 0; i < QUESTIONS; i++)
		HOLDS(remote_find(remote, &question, on_found, NULL, NULL) ==
		      E_OK);
	return arg;
}

TEST(questions_before_during_and_after_a_stop_are_each_answered_once)
{
	pthread_t other;

	ask_all(NULL);
	MUST(thread_start(&other, ask_all, NULL, &err));
	remote_stop(remote);
	pthread_join(other, NULL);
	ask_all(NULL);
	assert_int_equal(unavailable, 3 * QUESTIONS);
	assert_non_null(strstr(why, "shutting down"));
}
