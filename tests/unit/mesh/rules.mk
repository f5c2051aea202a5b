LDFLAGS_test_aios := -Wl,--wrap=nng_stream_dialer_dial,--wrap=nng_stream_send
LDFLAGS_test_hangup := -Wl,--wrap=nng_stream_recv
