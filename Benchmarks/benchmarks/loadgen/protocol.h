// The interface between the event loop and a wire protocol. Protocols only read and write buffers.
#pragma once

#include "tally.h"

typedef struct {
    Operation operation;
    Client *clients;
    size_t client_count;
    // Bytes that the socket has not taken yet.
    Buffer output;
    // The protocol's own state.
    void *state;
} Session;

typedef struct {
    const char *name;
    // A set, with bit `1 << operation` for each supported operation.
    unsigned operations;
    bool is_multiplexed;
    // Writes the handshake. NULL if there is none.
    void (*open)(Session *session);
    // False while flow control holds requests back. NULL if the protocol has none.
    bool (*can_send)(const Session *session);
    void (*send)(Session *session, const Client *client);
    // Handles the first frame or message of `input`. Returns its size, or 0 if it is incomplete.
    size_t (*receive)(Session *session, Slice input, Tally *tally);
} Protocol;

extern const Protocol grpc_protocol;
extern const Protocol nats_protocol;
extern const Protocol rest_protocol;
