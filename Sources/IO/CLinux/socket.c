#define _GNU_SOURCE

#include "CLinux.h"

#include <linux/sockios.h>
#include <linux/tcp.h> // glibc's tcp_info ends before tcpi_delivery_rate
#include <netinet/in.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

/// Fields that the kernel does not report are 0.
static struct tcp_info tcp_info_of(int descriptor) {
    struct tcp_info info = {0};
    socklen_t size = sizeof info;
    (void)getsockopt(descriptor, IPPROTO_TCP, TCP_INFO, &info, &size);
    return info;
}

static int queue_length(int descriptor, unsigned long request) {
    int count = 0;
    return ioctl(descriptor, request, &count) == 0 ? count : 0;
}

int socket_accept(int listener, void *address, uint32_t *length) {
    return accept4(listener, (struct sockaddr *)address, length, SOCK_NONBLOCK | SOCK_CLOEXEC);
}

bool socket_has_peer_ended(int descriptor) {
    struct pollfd request = {.fd = descriptor, .events = POLLRDHUP};
    return poll(&request, 1, 0) > 0;
}

uint32_t socket_input_age(int descriptor) { return tcp_info_of(descriptor).tcpi_last_data_recv; }

int socket_unacknowledged_bytes(int descriptor) { return queue_length(descriptor, SIOCOUTQ); }

int socket_unsent_bytes(int descriptor) { return queue_length(descriptor, SIOCOUTQNSD); }

int64_t socket_delivery_rate(int descriptor) {
    struct tcp_info info = tcp_info_of(descriptor);
    return info.tcpi_unacked == 0 && info.tcpi_delivery_rate > 0 ? -1 : (int64_t)info.tcpi_delivery_rate;
}
