/* Preloaded, it delays another node's answer that has an API certificate.
 * While the file LATE_FILE exists, the thread that has received such an answer
 * writes a line to that file, and waits until the file is removed. */
#include <dlfcn.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include <jansson.h>

#define REAL(name) (__extension__(__typeof__(name) *) dlsym(RTLD_NEXT, #name))
#define LOOK_US 20000

static void wait_for_removal(const char *file)
{
	int fd = open(file, O_WRONLY | O_CLOEXEC);

	if (fd < 0)
		return;
	if (write(fd, "\n", 1) != 1)
		abort();
	close(fd);
	while (access(file, F_OK) == 0)
		usleep(LOOK_US);
}

json_t *json_loadb(
    const char *buffer, size_t buflen, size_t flags, json_error_t *error)
{
	json_t *parsed = REAL(json_loadb)(buffer, buflen, flags, error);
	const char *file = getenv("LATE_FILE");

	if (file != NULL && json_object_get(parsed, "api_cert") != NULL)
		wait_for_removal(file);
	return parsed;
}
