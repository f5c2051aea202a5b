# Pins of wrong results, and what they have become.
# RFC 8555 section 7.2 requires 204.
s|^\(route 8444 GET /acme/new-nonce as anyone:\) 200 .*|\1 204 application/json|
# 1.2.0 warned that a shared issuer did not exclude a node's new address.  By default it now excludes
# no addresses, so tour_7.sh causes no warning.  tour_8.sh still pins the type of one.
/^json .*status\( at level 7\|, offline\) \.warnings\.\[\] string$/d
# That reason is there only if the command is faster than the CRL.  Other pins have its type.
/^json revoke --block \.enforcement\.\[\]\.crl\.why string$/d
# An outcome is counted only if an entry had it, and a conflict needs two proposals that cross.
# The pins of the other outcomes have the type.
/^json log verify --all.* \.outcomes\.conflict number$/d
# The tour's offline certificate and its revocation are merged by two entries, so this field is there
# only if both fall into one second.  offline_revoke.sh checks it where one entry does both.
/^json log follow at level 7 \.data\.revoked_at_merge boolean$/d
