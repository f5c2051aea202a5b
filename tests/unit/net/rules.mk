# A name server that the test plays.
LDFLAGS_test_lookup := -Wl,--wrap=getaddrinfo
LDFLAGS_test_answers := -Wl,--wrap=getaddrinfo
