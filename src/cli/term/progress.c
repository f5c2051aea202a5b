#include "cli/term/progress.h"

#include <unistd.h>

#include "base/clock.h"

#define PROGRESS_MS 1000

void progress_begin(struct progress *p, const struct cli_args *a)
{
	*p = (struct progress){.told_ms = clock_mono_ms()};
	if (isatty(fileno(a->err)))
		p->f = a->err;
}

void progress_show(struct progress *p, uint64_t done)
{
	uint64_t now = clock_mono_ms();

	if (p->f == NULL || now - p->told_ms < PROGRESS_MS)
		return;
	p->told_ms = now;
	p->told = true;
	fprintf(p->f, "\r%llu entries ", (unsigned long long)done);
	fflush(p->f);
}

void progress_end(struct progress *p)
{
	if (p->told)
		fputs("\n", p->f);
}
