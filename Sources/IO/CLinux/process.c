#define _GNU_SOURCE

#include "CLinux.h"

#include <signal.h>
#include <spawn.h>
#include <sys/prctl.h>
#include <unistd.h>

bool process_ignores(int signal) {
    struct sigaction action;
    return sigaction(signal, NULL, &action) == 0 && action.sa_handler == SIG_IGN;
}

int process_adopt_orphans(void) { return prctl(PR_SET_CHILD_SUBREAPER, 1); }

void process_set_name(const char *name) { prctl(PR_SET_NAME, name); }

int process_start(pid_t *child, char *const words[]) {
    posix_spawnattr_t attributes;
    sigset_t none;
    sigemptyset(&none);
    int status = posix_spawnattr_init(&attributes);
    if (status != 0) return status;
    posix_spawnattr_setsigmask(&attributes, &none);
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK);
    status = posix_spawnp(child, words[0], NULL, &attributes, words, environ);
    posix_spawnattr_destroy(&attributes);
    return status;
}
