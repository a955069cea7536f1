// The calls of Linux and glibc that Swift's Glibc module lacks or cannot express.
//
// This header includes no header of glibc's own types: Swift would attribute them to this module instead of Glibc.

#ifndef CLINUX_H
#define CLINUX_H

#include <stdbool.h>
#include <stdint.h>

// MARK: The process

/// The number of arguments that the process was started with, its own name included: `argc`.
int arguments_count(void);

/// The argument at `index`, which is below the count: `argv[index]`.
const char *arguments_at(int index);

/// True if the process ignores a signal. Swift cannot compare a handler with SIG_IGN.
bool process_ignores(int signal);

/// Makes the process the parent of its descendants that lose theirs. Returns 0, or -1 with errno.
int process_adopt_orphans(void);

/// Sets the name that ps(1) and killall(1) use.
void process_set_name(const char *name);

/// Returns the allocator's free memory to the system: malloc_trim(3).
void allocator_trim(void);

/// Turns off glibc's "fast bins". It merges them all in one later call, which takes tens of milliseconds after a mass
/// disconnect or delete.
void allocator_disable_fast_bins(void);

// MARK: TCP sockets

/// Accepts a connection that neither blocks nor outlives an exec.
int socket_accept(int listener, void *address, uint32_t *length);

/// True if the peer has shut down its sending side, or the connection has failed.
bool socket_has_peer_ended(int descriptor);

/// The milliseconds since the socket last received data; 0 on failure.
uint32_t socket_input_age(int descriptor);

/// The length of the send queue in bytes; 0 on failure.
int socket_unacknowledged_bytes(int descriptor);

/// The part of that queue which TCP has not sent yet; 0 on failure.
int socket_unsent_bytes(int descriptor);

/// The rate at which the network last delivered the socket's packets, in bytes per second: 0 if it is unknown, and
/// -1 if no packet is in flight.
int64_t socket_delivery_rate(int descriptor);

// MARK: Files

/// Sets or clears O_DIRECT on a file that has no other status flag. Returns false if its file system lacks that.
bool file_set_direct(int descriptor, bool direct);

/// Writes that range of a file to the device, and waits for it: sync_file_range(2). Nothing becomes durable by it.
/// Returns 0, or the errno.
int writeback_range(int descriptor, int64_t offset, int64_t count);

/// Makes everything on the file system of that file durable: syncfs(2). Returns 0, or the errno.
int writeback_file_system(int descriptor);

/// Starts to write that range of a file to the device, without waiting. Errors are left to the next fsync.
void writeback_start(int descriptor, int64_t offset, int64_t count);

#endif
