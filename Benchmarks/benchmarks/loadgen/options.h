// The command line.
#pragma once

#include "protocol.h"

enum { MAX_PORTS = 16 };

typedef struct {
    const Protocol *protocol;
    Operation operation;
    size_t connection_count;
    size_t clients_per_connection;
    uint32_t key_count;
    size_t value_bytes;
    // On 127.0.0.1. Connections use them in turn.
    uint16_t ports[MAX_PORTS];
    size_t port_count;
} Options;

// Exits with a message if an argument is invalid.
Options options_parse(int count, char **arguments);
