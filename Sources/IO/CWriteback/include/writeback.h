#include <stdint.h>

/// Writes that range of a file to the device, and waits for it: sync_file_range(2), which Swift's Glibc lacks. Nothing
/// becomes durable by it. Returns 0, or the errno.
int writeback_range(int descriptor, int64_t offset, int64_t count);

/// Makes everything on the file system of that file durable: syncfs(2). Returns 0, or the errno.
int writeback_file_system(int descriptor);

/// Starts to write that range of a file to the device, without waiting. Errors are left to the next fsync.
void writeback_start(int descriptor, int64_t offset, int64_t count);
