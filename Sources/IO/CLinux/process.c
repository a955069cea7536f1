#define _GNU_SOURCE

#include "CLinux.h"

#include <malloc.h>
#include <signal.h>
#include <sys/prctl.h>
#include <unistd.h>

bool process_ignores(int signal) {
    struct sigaction action;
    return sigaction(signal, NULL, &action) == 0 && action.sa_handler == SIG_IGN;
}

int process_adopt_orphans(void) { return prctl(PR_SET_CHILD_SUBREAPER, 1); }

void process_set_name(const char *name) { prctl(PR_SET_NAME, name); }

void allocator_trim(void) { malloc_trim(0); }

void allocator_disable_fast_bins(void) { mallopt(M_MXFAST, 0); }
