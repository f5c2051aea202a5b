/* The rule for the corporate anchor in ambient mode.  ztunnel allows a CA for
 * which it has no CRL, so nothing keeps the company's other CAs out. */
#include "cli/mesh/doctor/rules_parts.h"

/* A note, because doctor has passed such meshes before. */
void corporate_anchor_check(struct exam *x)
{
	static const struct check open = {"corporate-anchor", SEVERITY_NOTE,
	    ENFORCED_YES, false,
	    "Let workloads trust only quorate's root: quorate root renew "
	    "--anchor own."};

	if (x->f->view != NULL && ca_upstream_anchors(&x->f->view->upstream) &&
	    x->m->ztunnels.n > 0)
		findings_find(x->r, NULL, &open,
		    "Workloads trust the corporate root, so ztunnel accepts a "
		    "SPIFFE ID of this trust domain from every CA under that "
		    "root, even with CRLs turned on.");
}
