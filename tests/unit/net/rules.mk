# A name server that the test plays.
LDFLAGS_test_lookup := -Wl,--wrap=getaddrinfo
