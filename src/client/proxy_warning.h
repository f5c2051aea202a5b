/* proxy_warning.h -- Tells a program of proxy variables that its requests
 * ignore.  libquorate sets no hook, and so stays silent. */
#ifndef QUORATE_CLIENT_PROXY_WARNING_H
#define QUORATE_CLIENT_PROXY_WARNING_H

/* `warn` is called once for each unusable variable, by the first thread whose
 * connection it would have applied to.  `why` never quotes the value.  Call
 * this before any thread makes a request. */
void proxy_warning_set(void (*warn)(const char *variable, const char *why));
/* Warns now of what would apply to any server, http or https. */
void proxy_warning_check(void);

#endif
