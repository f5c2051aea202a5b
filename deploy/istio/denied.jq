# Lists the principals that a proxy refuses by quorate's deny rules.  The input is
# Envoy's config_dump (docs/runbooks/stolen-key.md).  A namespace is a prefix.
[
  .configs[].dynamic_listeners[]?.active_state
  | .. | .policies? | objects | to_entries[]
  | select(.key | test("-policy\\[quorate-deny(-manual)?]-"))
  | .. | objects | .exact // .prefix // empty
]
| unique[]
# The placeholder of a policy without blocks.
| select(endswith("/ns/-/sa/-") | not)
