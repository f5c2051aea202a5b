/* scope.h -- Clean-up that is tied to a scope:
 *
 *	CLEANUP(buf_free) struct buf text = {0};
 *	CLEANUP(pki_wipe) struct buf secret = {0};
 *	CLEANUP(client_closep) struct client *c = NULL;
 *	json_auto_t *answer = NULL;
 *
 * GCC and clang call the function with the variable's address, however its
 * block is left, and after a return value has been computed.  So the variable
 * must have a value where it is declared, and must not be handed on. */
#ifndef QUORATE_BASE_SCOPE_H
#define QUORATE_BASE_SCOPE_H

#define CLEANUP(function) __attribute__((cleanup(function)))

/* Defines RELEASEp(), the clean-up of a pointer that may be NULL. */
#define CLEANUP_FOR(type, release)                                             \
	static inline void release##p(type **pointer)                          \
	{                                                                      \
		if (*pointer != NULL)                                          \
			release(*pointer);                                     \
	}

#endif
