#include "cli/certs/unrenewed.h"

#include "cli/certs/cutoff.h"
#include "verdict/renewals.h"

static enum code note_page(void *renewals, json_t *certs, struct err *e)
{
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < json_array_size(certs); i++) {
		struct cert_row row = cert_row_at(certs, i);
		struct mesh_cert cert = cert_row_in_mesh(&row);

		if (cutoff_is_of_mesh(&row))
			rc = renewals_note(renewals, &cert, e);
	}
	return rc;
}

static enum code read_cluster(struct session *s, struct renewals *r,
    const char *cluster, bool *any_partial, struct err *e)
{
	bool partial;
	enum code rc =
	    cutoff_each(s, &(struct ca_select){.cluster = span_str(cluster)},
		note_page, r, &partial, e);

	*any_partial |= partial;
	if (rc == E_OK && partial && renewals_lack_narrowed(r, cluster))
		return err_set(e, E_EXHAUSTED,
		    "only the newest %d certificates of cluster %s were read",
		    CUTOFF_READ_MAX, cluster);
	return rc;
}

/* One cluster's error does not hide the workloads of another. */
enum code unrenewed_add(struct session *s, const struct node_status *status,
    json_t *rows, bool *partial, struct err *e)
{
	json_auto_t *refusals = refusals_of(status->json);
	CLEANUP(renewals_freep) struct renewals *r = renewals_new(refusals);
	enum code rc = E_OK;
	const char *cluster;
	json_t *row;

	*partial = false;
	if (r == NULL)
		return err_nomem(e);
	json_object_foreach(refusals_clusters(refusals), cluster, row)
	{
		enum code one =
		    read_cluster(s, r, cluster, partial, rc == E_OK ? e : NULL);

		rc = rc == E_OK ? one : rc;
	}
	return renewals_add_rows(r, rows, NULL) == E_OK ? rc : err_nomem(e);
}
