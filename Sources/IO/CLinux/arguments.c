#include "CLinux.h"

#include <features.h>

#ifndef __GLIBC__
#error "only glibc hands the arguments to constructors"
#endif

static int count;
static char **arguments;

// Swift's CommandLine does not take the arguments from main: it looks for them in memory, beside the environment, and finds none
// without /proc or once a preloaded library has called setenv. All flags would be ignored then, without a word.
__attribute__((constructor)) static void remember(int argc, char **argv) {
    count = argc;
    arguments = argv;
}

int arguments_count(void) {
    return count;
}

const char *arguments_at(int index) {
    return arguments[index];
}
