#include "workload.h"

#include <string.h>

#define KEY_PREFIX "loadgen-key-"

// A bijection, so that consecutive numbers give distinct keys that are spread over the whole key space.
static uint32_t scramble(uint32_t number) {
    for (int round = 0; round < 2; round++) {
        number *= 0x9e3779b1;
        number ^= number >> 15;
    }
    return number;
}

void workload_prepare(Workload *workload) {
    static const char alphabet[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
    for (size_t index = 0; index < sizeof workload->text; index++) {
        workload->text[index] = alphabet[scramble(index) % (sizeof alphabet - 1)];
    }
}

static uint32_t next_key_number(Workload *workload, const Client *client) {
    unsigned on_own_key = 1 << OPERATION_UPDATE | 1 << OPERATION_APPEND | 1 << OPERATION_KEYED_APPEND;
    if (on_own_key & 1 << workload->operation) return client->number;
    uint32_t number = workload->next_key;
    workload->next_key = (number + 1) % workload->key_count;
    return number;
}

void workload_assign(Workload *workload, Client *client) {
    uint32_t bits = scramble(next_key_number(workload, client));
    client->value = (Slice){workload->text + bits % VALUE_OFFSETS, workload->value_bytes};
    size_t prefix_bytes = strlen(KEY_PREFIX);
    memcpy(client->key, KEY_PREFIX, prefix_bytes);
    for (size_t index = prefix_bytes; index < KEY_BYTES; index++) {
        client->key[index] = "0123456789abcdef"[bits >> 28];
        bits <<= 4;
    }
}

Slice client_key(const Client *client) {
    return (Slice){client->key, KEY_BYTES};
}

const char *client_advance(Client *client, uint64_t position) {
    if (position <= client->position) return "a write was not ordered after the client's previous write";
    client->position = position;
    return NULL;
}
