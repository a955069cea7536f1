// The keys and values of requests, independent of the protocol.
#pragma once

#include "bytes.h"

typedef enum {
    OPERATION_PUT,
    OPERATION_GET,
    // Kubernetes' update: put if the key is still at the revision of the client's last write, else read it.
    OPERATION_UPDATE,
    OPERATION_APPEND,
    // An append with an Idempotency-Key.
    OPERATION_KEYED_APPEND,
} Operation;

// The largest value leaves room for the rest of a request in one HTTP/2 frame of the default size.
enum { KEY_BYTES = 20, MAX_VALUE_BYTES = 16000, VALUE_OFFSETS = 1 << 16 };

typedef struct {
    Operation operation;
    // Puts and gets cycle through this many keys.
    uint32_t key_count;
    size_t value_bytes;
    uint32_t next_key;
    // Pseudo-random text. Each value is a window of it.
    uint8_t text[VALUE_OFFSETS + MAX_VALUE_BYTES];
} Workload;

// A client has at most one request in flight.
typedef struct {
    // Unique in the process. Updates and appends use it as the number of the client's own key.
    uint32_t number;
    bool is_waiting;
    uint64_t sent_ns;
    uint8_t key[KEY_BYTES];
    // A function of the key, so that any process can verify a read. Needs no escaping in JSON.
    Slice value;
    // The revision, sequence number or log length after the client's last write; 0 before the first.
    uint64_t position;
} Client;

void workload_prepare(Workload *workload);

// Sets the key and value of the client's next request.
void workload_assign(Workload *workload, Client *client);

Slice client_key(const Client *client);

// Records the position of an acknowledged write. Returns an error unless it is after the previous one, else NULL.
const char *client_advance(Client *client, uint64_t position);
