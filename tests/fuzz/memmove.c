/* Clang's AddressSanitizer moves memory one byte at a time, so inserting ten
 * thousand rows into a struct mem takes seconds, which libFuzzer reports as a
 * hang.  This makes the same range checks, and lets glibc move the bytes. */
#include <stddef.h>

void *first_poisoned(const void *p, size_t n) __asm__(
    "__asan_region_is_poisoned");
void *asan_move(void *to, const void *from, size_t n) __asm__(
    "__real___asan_memmove");
/* The sanitizer intercepts memmove, but not this entry point. */
void *glibc_move(void *to, const void *from, size_t n, size_t room) __asm__(
    "__memmove_chk");
void *checked_move(void *to, const void *from, size_t n) __asm__(
    "__wrap___asan_memmove");

void *checked_move(void *to, const void *from, size_t n)
{
	/* Or the compiler would turn the call back into memmove. */
	volatile size_t room = n;

	if (first_poisoned(to, n) != NULL || first_poisoned(from, n) != NULL)
		return asan_move(to, from, n); /* reports the error */
	return glibc_move(to, from, n, room);
}
