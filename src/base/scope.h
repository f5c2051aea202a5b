/* scope.h -- Clean-up that is tied to a scope.  GCC and clang call the function
 * with the variable's address, however its block is left.  So the variable must
 * have a value where it is declared, and no goto may jump past that. */
#ifndef QUORATE_BASE_SCOPE_H
#define QUORATE_BASE_SCOPE_H

#define CLEANUP(function) __attribute__((cleanup(function)))

#endif
