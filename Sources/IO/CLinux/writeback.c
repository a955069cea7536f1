#define _GNU_SOURCE

#include "CLinux.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

bool file_set_direct(int descriptor, bool direct) { return fcntl(descriptor, F_SETFL, direct ? O_DIRECT : 0) == 0; }

int writeback_range(int descriptor, int64_t offset, int64_t count) {
    unsigned int flags = SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;
    return sync_file_range(descriptor, offset, count, flags) == 0 ? 0 : errno;
}

int writeback_file_system(int descriptor) { return syncfs(descriptor) == 0 ? 0 : errno; }

void writeback_start(int descriptor, int64_t offset, int64_t count) {
    (void)sync_file_range(descriptor, offset, count, SYNC_FILE_RANGE_WRITE);
}
