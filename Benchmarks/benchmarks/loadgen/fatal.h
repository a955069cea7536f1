// Failures that end the load generator.
#pragma once

// Prints the message to standard error and exits with status 1.
_Noreturn void fatal(const char *format, ...) __attribute__((format(printf, 1, 2)));

// Returns the result of an allocation, which must not be NULL.
void *allocated(void *memory);
