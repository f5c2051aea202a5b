#include "node/observe/alarm_gauge.h"

#include <stdlib.h>

#include "base/alarms.h"
#include "base/metrics.h"
#include "node/core/node.h"
#include "node/observe/report.h"

void alarm_gauge_set(struct node *n)
{
	struct front_status *status = calloc(1, sizeof(*status));
	struct metric_series series[ALARM_KINDS];
	size_t kinds = 0;

	if (status == NULL)
		return; /* the gauge keeps its values */
	report_fill(n, status);
	for (enum alarm_kind kind = 0; kind < ALARM_KINDS; kind++) {
		const struct alarm_advice *advice = alarm_advice(kind);
		uint64_t count = 0;

		for (size_t i = 0; i < status->alarms_n; i++)
			count += status->advice[i] == advice;
		if (count > 0)
			series[kinds++] =
			    (struct metric_series){{advice->kind}, count};
	}
	metric_set_series(M_alarms, series, kinds);
	free(status);
}
