# Pins of wrong results, and what they have become.
# RFC 8555 section 7.2 requires 204.
s|^\(route 8444 GET /acme/new-nonce as anyone:\) 200 .*|\1 204 application/json|
