#ifndef CLIBUV_SHIM_H
#define CLIBUV_SHIM_H

#include <malloc.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <malloc.h> // malloc_trim, which Swift's Glibc lacks
#include <linux/sockios.h>
#include <sys/ioctl.h>
#include <uv.h>

// libuv's handles share their first fields and are cast into one another in C. Swift does not know the kinship of
// two structures, so the casts are made here.

/// Any handle as the handle it is.
static inline uv_handle_t *clibuv_handle(void *handle) {
    return (uv_handle_t *)handle;
}

/// The handle of a socket, a pipe or a terminal as the stream it is.
static inline uv_stream_t *clibuv_stream(void *stream) {
    return (uv_stream_t *)stream;
}

/// The owner's data in a handle of any kind.
static inline void *clibuv_data(const void *handle) {
    return ((const uv_handle_t *)handle)->data;
}

/// Stores the owner in a handle of any kind.
static inline void clibuv_set_data(void *handle, void *data) {
    ((uv_handle_t *)handle)->data = data;
}

// glibc declares it for _GNU_SOURCE only, which a module's header cannot ask for after the fact.
extern int accept4(int socket, struct sockaddr *address, socklen_t *length, int flags);

/// Accepts a connection that neither blocks nor outlives an exec.
static inline int clibuv_accept(int socket, struct sockaddr *address, socklen_t *length) {
    return accept4(socket, address, length, SOCK_NONBLOCK | SOCK_CLOEXEC);
}

/// True if the process ignores a signal. Swift cannot compare a handler with SIG_IGN.
static inline int clibuv_ignores(int signal) {
    struct sigaction action;
    return sigaction(signal, NULL, &action) == 0 && action.sa_handler == SIG_IGN;
}

/// Makes the process the parent of those below it that lose theirs: prctl(2), which Swift cannot call since its arguments vary.
/// Returns 0, or -1 with errno.
static inline int clibuv_adopt_orphans(void) {
    return prctl(PR_SET_CHILD_SUBREAPER, 1);
}

/// Gives the process the name that ps(1) and killall(1) go by.
static inline void clibuv_set_name(const char *name) {
    prctl(PR_SET_NAME, name);
}

/// Starts a program, looked for in PATH, with this environment and no signal blocked. Returns 0, or an error number.
static inline int clibuv_start(pid_t *child, char *const words[]) {
    extern char **environ;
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

/// Nonzero if a socket's peer has shut down its sending side, or the connection has failed.
static inline int clibuv_has_peer_ended(int descriptor) {
    // POLLRDHUP, which needs _GNU_SOURCE.
    struct pollfd request = {descriptor, 0x2000, 0};
    return poll(&request, 1, 0) > 0;
}

/// The milliseconds since a TCP socket last received data; 0 on failure.
static inline uint32_t clibuv_input_age(int descriptor) {
    struct tcp_info info;
    socklen_t size = sizeof info;
    return getsockopt(descriptor, IPPROTO_TCP, TCP_INFO, &info, &size) == 0 ? info.tcpi_last_data_recv : 0;
}

/// The length of a TCP socket's send queue; 0 on failure.
static inline int clibuv_unacknowledged_bytes(int descriptor) {
    int count = 0;
    return ioctl(descriptor, TIOCOUTQ, &count) == 0 ? count : 0;
}

/// The part of that queue which TCP has not sent yet; 0 on failure.
static inline int clibuv_unsent_bytes(int descriptor) {
    int count = 0;
    return ioctl(descriptor, SIOCOUTQNSD, &count) == 0 ? count : 0;
}

/// The rate at which the network last delivered a TCP socket's packets, in bytes per second: 0 if it is unknown, and
/// -1 if no packet is in flight.
static inline int64_t clibuv_delivery_rate(int descriptor) {
    // glibc's structure ends before tcpi_delivery_rate, and <linux/tcp.h> conflicts with it.
    union {
        struct tcp_info head;
        struct { char skipped[160]; int64_t delivery_rate; } tail;
    } info;
    socklen_t size = sizeof info.tail;
    if (getsockopt(descriptor, IPPROTO_TCP, TCP_INFO, &info, &size) != 0 || size < sizeof info.tail) return 0;
    return info.head.tcpi_unacked == 0 && info.tail.delivery_rate > 0 ? -1 : info.tail.delivery_rate;
}

// glibc keeps small freed blocks in "fast bins", and merges them all in one later call: tens of milliseconds after a
// mass disconnect or delete.
static inline void clibuv_disable_fast_bins(void) { mallopt(M_MXFAST, 0); }

#endif
