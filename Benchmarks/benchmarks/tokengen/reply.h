// A reply with its writer and readers, and the interface to the system that carries it.
#pragma once

#include "connection.h"

#define CRLF LITERAL("\r\n")
// The arguments for `%.*s`.
#define TEXT(slice) (int)(slice).size, (slice).data

enum { MAX_READERS = 2 };

typedef struct Reply Reply;

// A writer or reader, with its own connection. It is the `state` of that connection's session.
typedef struct {
    Connection connection;
    Reply *reply;
    bool is_ready;
    // The number of tokens acknowledged to this writer, or received by this reader.
    size_t count;
    // An incomplete server-sent event.
    Buffer event;
} Party;

struct Reply {
    char name[32];
    Party writer;
    Party readers[MAX_READERS];
    size_t reader_count;
    size_t sent_count;
    // When the model produces the first token.
    uint64_t start_ns;
    // When the last batch was sent.
    uint64_t sent_ns;
    // Only for raftd.
    size_t lease_token;
    size_t revision;
};

typedef struct {
    // Only `open` and `receive` are used. Each calls `party_ready` after its setup. Readers open after their writer.
    Protocol writer;
    Protocol reader;
    // The text around each token. A batch separates these items with commas.
    const char *before_token;
    const char *after_token;
    void (*send)(Reply *reply, Slice batch);
    // Renews leases on a separate connection. NULL if the system has none.
    void (*renew)(Buffer *output, const Reply *replies, size_t count);
    Protocol renewer;
    // True if only the first port accepts writes.
    bool has_primary;
} System;

extern const System raftd_system;
extern const System replicated_redis_system;

void party_ready(Party *party);
void writer_acknowledged(Party *writer);

// Verifies and counts the tokens in `text`, which must not end within one.
void reader_received(Party *reader, Slice text);

// Adds less than 1 KiB.
void buffer_format(Buffer *buffer, const char *format, ...) __attribute__((format(printf, 2, 3)));
