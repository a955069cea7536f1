#include "connection.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include "fatal.h"

enum { READ_BYTES = 1 << 16 };

static void register_events(Connection *connection, int epoll_operation) {
    struct epoll_event event = {.events = EPOLLIN, .data.ptr = connection};
    if (connection->awaits_writable) event.events |= EPOLLOUT;
    if (epoll_ctl(connection->epoll, epoll_operation, connection->socket, &event) != 0) {
        fatal("epoll_ctl failed: %s", strerror(errno));
    }
}

void connection_open(Connection *connection, uint16_t port, int epoll) {
    struct sockaddr_in address = {
        .sin_family = AF_INET,
        .sin_port = htons(port),
        .sin_addr.s_addr = htonl(INADDR_LOOPBACK),
    };
    int enabled = 1;
    connection->epoll = epoll;
    connection->socket = socket(AF_INET, SOCK_STREAM, 0);
    if (connection->socket < 0 ||
        setsockopt(connection->socket, IPPROTO_TCP, TCP_NODELAY, &enabled, sizeof enabled) != 0 ||
        connect(connection->socket, (struct sockaddr *)&address, sizeof address) != 0) {
        fatal("cannot connect to 127.0.0.1:%u: %s", port, strerror(errno));
    }
    register_events(connection, EPOLL_CTL_ADD);
    if (connection->protocol->open != NULL) connection->protocol->open(&connection->session);
    connection_flush(connection);
}

void connection_read(Connection *connection, Tally *tally) {
    Buffer *input = &connection->input;
    ssize_t received = recv(connection->socket, buffer_reserve(input, READ_BYTES), READ_BYTES, MSG_DONTWAIT);
    if (received < 0 && errno == EAGAIN) return;
    if (received < 0) fatal("cannot read from the server: %s; see its log", strerror(errno));
    if (received == 0) fatal("the server closed a connection; see its log");
    input->size += received;

    Slice rest = buffer_slice(input);
    size_t used;
    while ((used = connection->protocol->receive(&connection->session, rest, tally)) > 0) rest = slice_drop(rest, used);
    buffer_consume(input, input->size - rest.size);
}

void connection_flush(Connection *connection) {
    Buffer *output = &connection->session.output;
    if (output->size == 0) return;
    ssize_t sent = send(connection->socket, output->data, output->size, MSG_DONTWAIT | MSG_NOSIGNAL);
    if (sent < 0 && errno != EAGAIN) fatal("cannot write to the server: %s; see its log", strerror(errno));
    if (sent > 0) buffer_consume(output, sent);
    bool has_rest = output->size > 0;
    if (has_rest != connection->awaits_writable) {
        connection->awaits_writable = has_rest;
        register_events(connection, EPOLL_CTL_MOD);
    }
}
