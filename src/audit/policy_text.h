/* policy_text.h -- The policy in the words of ca/model/policy.def.  Any thread.
 */
#ifndef QUORATE_AUDIT_POLICY_TEXT_H
#define QUORATE_AUDIT_POLICY_TEXT_H

#include "json/json.h"

/* Appends one line for the audit trail and the signer, with "; " between its
 * parts.  It leaves out most settings that are not set. */
void policy_text_line(struct buf *out, const struct ca_policy *p);
/* [{name, value}...] of every setting, for the compliance report and the web
 * UI.  NULL: out of memory. */
json_t *policy_text_rows(const struct ca_policy *p);

#endif
