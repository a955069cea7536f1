"""Changes the speed of the nodes' clocks, so that a test neither races nor waits for a timer that has no flag."""

import struct
import subprocess
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager
from pathlib import Path

from .programs import c_compiler

SOURCE = b"""
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>
#define SECOND 1000000000LL

static volatile float *speed;

__attribute__((constructor)) static void map_speed(void) {
    if (strcmp(program_invocation_short_name, "raftd") != 0) return;
    int file = open(getenv("CLOCK_SPEED_FILE"), O_RDONLY);
    speed = mmap(NULL, sizeof *speed, PROT_READ, MAP_SHARED, file, 0);
    close(file);
}

int clock_gettime(clockid_t id, struct timespec *time) {
    static __typeof__(clock_gettime) *next;
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    static long long last, offset;
    if (!next) next = dlsym(RTLD_NEXT, "clock_gettime");
    if (!speed || (id != CLOCK_MONOTONIC && id != CLOCK_MONOTONIC_COARSE && id != CLOCK_REALTIME))
        return next(id, time);
    pthread_mutex_lock(&lock);
    next(CLOCK_MONOTONIC, time);
    long long now = time->tv_sec * SECOND + time->tv_nsec;
    if (last) offset += (long long)((now - last) * (*speed - 1.0));
    last = now;
    if (id == CLOCK_REALTIME) next(id, time);
    long long shown = time->tv_sec * SECOND + time->tv_nsec + offset;
    pthread_mutex_unlock(&lock);
    *time = (struct timespec){shown / SECOND, shown % SECOND};
    return 0;
}

int usleep(useconds_t microseconds) {
    __typeof__(usleep) *next = dlsym(RTLD_NEXT, "usleep");
    return next(speed ? microseconds / *speed : microseconds);
}
"""


class NodeClock:
    """Applies to each raftd that starts with `environment`. A paused node counts its pause at the speed at its end."""

    def __init__(self, folder: Path):
        library = folder / "clock.so"
        subprocess.run([c_compiler(), "-shared", "-fPIC", "-xc", "-o", library, "-", "-ldl"], input=SOURCE, check=True)
        self._file = folder / "speed"
        self._file.touch()
        self._set_speed(1)
        self.environment = {"LD_PRELOAD": str(library), "CLOCK_SPEED_FILE": str(self._file)}

    def slowed(self) -> AbstractContextManager[None]:
        """A timer of 1 s outlasts any stall of the test, while those of a few milliseconds still fire."""
        return self.at_speed(0.01)

    @contextmanager
    def at_speed(self, factor: float) -> Iterator[None]:
        self._set_speed(factor)
        try:
            yield
        finally:
            self._set_speed(1)

    def _set_speed(self, factor: float) -> None:
        with self._file.open("r+b") as file:
            file.write(struct.pack("f", factor))
