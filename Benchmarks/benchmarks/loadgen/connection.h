// A non-blocking TCP connection on loopback that carries one session.
#pragma once

#include "protocol.h"

typedef struct {
    const Protocol *protocol;
    Session session;
    int socket;
    int epoll;
    // Bytes of an incomplete frame or message.
    Buffer input;
    bool awaits_writable;
} Connection;

// Connects, and registers with `epoll` under the connection's address. `protocol` and `session` must be set.
void connection_open(Connection *connection, uint16_t port, int epoll);

// Reads once, and hands all complete frames or messages to the protocol.
void connection_read(Connection *connection, Tally *tally);

// Writes as much of the session's output as the socket takes.
void connection_flush(Connection *connection);
