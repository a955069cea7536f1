// For LD_PRELOAD. Slows CLOCK_MONOTONIC down once the first byte of the file $SLOW_CLOCK_SWITCH is set.
#include <dlfcn.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

enum { SLOWDOWN = 1000, NANOSECONDS = 1000000000 };

static int (*real_clock_gettime)(clockid_t, struct timespec *);
static const volatile char *is_slow;
// The real time at which the clock was first read slowly; 0 before.
static _Atomic int64_t origin_ns;

__attribute__((constructor)) static void map_switch(void) {
    real_clock_gettime = dlsym(RTLD_NEXT, "clock_gettime");
    const char *path = getenv("SLOW_CLOCK_SWITCH");
    int file = path == NULL ? -1 : open(path, O_RDONLY);
    is_slow = mmap(NULL, 1, PROT_READ, MAP_SHARED, file, 0);
    if (is_slow == MAP_FAILED) {
        perror("slow_clock: cannot map the file $SLOW_CLOCK_SWITCH");
        _exit(1);
    }
    close(file);
}

static int64_t real_ns(void) {
    struct timespec time;
    real_clock_gettime(CLOCK_MONOTONIC, &time);
    return (int64_t)time.tv_sec * NANOSECONDS + time.tv_nsec;
}

int clock_gettime(clockid_t clock, struct timespec *time) {
    // Another library's constructor may run first.
    if (is_slow == NULL) map_switch();
    int status = real_clock_gettime(clock, time);
    // The switch is read after the time, so that no thread gets a real time that is later than the origin.
    if (clock != CLOCK_MONOTONIC || !*is_slow) return status;
    int64_t unset = 0;
    if (origin_ns == 0) atomic_compare_exchange_strong(&origin_ns, &unset, real_ns());
    int64_t slow_ns = origin_ns + (real_ns() - origin_ns) / SLOWDOWN;
    *time = (struct timespec){.tv_sec = slow_ns / NANOSECONDS, .tv_nsec = slow_ns % NANOSECONDS};
    return 0;
}
