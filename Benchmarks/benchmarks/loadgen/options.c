#include "options.h"

#include <stdlib.h>
#include <string.h>

#include "fatal.h"

enum { FIRST_PORT_ARGUMENT = 7 };

static const Protocol *parse_protocol(const char *name) {
    const Protocol *protocols[] = {&grpc_protocol, &nats_protocol, &rest_protocol};
    for (size_t index = 0; index < sizeof protocols / sizeof *protocols; index++) {
        if (strcmp(name, protocols[index]->name) == 0) return protocols[index];
    }
    fatal("unknown protocol '%s'; use grpc, nats or rest", name);
}

static Operation parse_operation(const char *name, const Protocol *protocol) {
    const char *names[] = {
        [OPERATION_PUT] = "put",
        [OPERATION_GET] = "get",
        [OPERATION_UPDATE] = "update",
        [OPERATION_APPEND] = "append",
        [OPERATION_KEYED_APPEND] = "keyed-append",
    };
    for (size_t operation = 0; operation < sizeof names / sizeof *names; operation++) {
        if (strcmp(name, names[operation]) == 0 && protocol->operations & 1 << operation) return operation;
    }
    fatal("the protocol %s has no operation '%s'", protocol->name, name);
}

static unsigned long parse_count(const char *text, const char *name, unsigned long maximum) {
    char *end;
    unsigned long count = strtoul(text, &end, 10);
    if (*end != '\0' || count < 1 || count > maximum) fatal("%s is '%s'; use 1 to %lu", name, text, maximum);
    return count;
}

Options options_parse(int count, char **arguments) {
    if (count <= FIRST_PORT_ARGUMENT || count > FIRST_PORT_ARGUMENT + MAX_PORTS) {
        fatal("usage: loadgen PROTOCOL OPERATION CONNECTIONS CLIENTS_PER_CONNECTION KEYS VALUE_BYTES PORT...");
    }
    const Protocol *protocol = parse_protocol(arguments[1]);
    unsigned long max_clients = protocol->is_multiplexed ? 10000 : 1;
    Options options = {
        .protocol = protocol,
        .operation = parse_operation(arguments[2], protocol),
        .connection_count = parse_count(arguments[3], "CONNECTIONS", 10000),
        .clients_per_connection = parse_count(arguments[4], "CLIENTS_PER_CONNECTION", max_clients),
        .key_count = parse_count(arguments[5], "KEYS", UINT32_MAX),
        .value_bytes = parse_count(arguments[6], "VALUE_BYTES", MAX_VALUE_BYTES),
    };
    for (int index = FIRST_PORT_ARGUMENT; index < count; index++) {
        options.ports[options.port_count++] = parse_count(arguments[index], "PORT", UINT16_MAX);
    }
    return options;
}
