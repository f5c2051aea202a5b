# Corrects sentences in the audit trail of the releases up to 1.3.0.  They counted
# the roots in the trust domain's own bundle as if no other root were trusted.
(.. | objects | select(.kind == "bundle" and .name == "quorate.test") | .what | strings) |= (
  sub("^0 roots are trusted"; "only the active root is trusted")
  | sub("^(?<n>[0-9]+) roots are trusted"; "besides the active root, \(.n) roots are trusted"))
# They also denied that a federated root without an authority key identifier is an anchor.
| (.. | objects | select(.role == "federated" and has("anchor")) | .anchor) = true
