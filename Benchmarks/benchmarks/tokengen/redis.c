// Redis Streams: a stream per reply, one XADD per batch, and readers in XREAD BLOCK. An entry's ID is the number of
// tokens up to its end.
#include <string.h>

#include "fatal.h"
#include "reply.h"

// Returns the size of the first value, or 0 if it is incomplete. It must not be an error.
static size_t value_size(Slice input) {
    Slice line = slice_before(input, CRLF);
    if (line.data == NULL) return 0;
    size_t size = line.size + CRLF.size;
    if (line.data[0] == ':') return size;
    if (line.data[0] != '$' && line.data[0] != '*') fatal("Redis sent: %.*s", TEXT(line));
    size_t count = slice_decimal(slice_drop(line, 1));
    if (line.data[0] == '$') {
        size += count + CRLF.size;
        return size <= input.size ? size : 0;
    }
    for (; count > 0; count--) {
        size_t element = value_size(slice_drop(input, size));
        if (element == 0) return 0;
        size += element;
    }
    return size;
}

static void add_stream_and_id(Buffer *output, const Reply *reply, size_t count) {
    buffer_format(output, "$%zu\r\n%s\r\n$12\r\n0-%010zu\r\n", strlen(reply->name), reply->name, count);
}

static void open_writer(Session *session) {
    party_ready(session->state);
}

static void send_batch(Reply *reply, Slice batch) {
    Buffer *output = &reply->writer.connection.session.output;
    buffer_add(output, LITERAL("*5\r\n$4\r\nXADD\r\n"));
    add_stream_and_id(output, reply, reply->sent_count);
    buffer_format(output, "$4\r\ndata\r\n$%zu\r\n", batch.size);
    buffer_add(output, batch);
    buffer_add(output, CRLF);
    buffer_add(output, LITERAL("WAITAOF 1 1 0\r\n"));
}

// Without a timeout, WAITAOF responds only after the fsync on the primary and on a replica.
static size_t receive_as_writer(Session *session, Slice input, Tally *) {
    size_t size = value_size(input);
    if (size > 0 && input.data[0] == '*') writer_acknowledged(session->state);
    return size;
}

static void read_next(Session *session) {
    Party *reader = session->state;
    buffer_add(&session->output, LITERAL("*6\r\n$5\r\nXREAD\r\n$5\r\nBLOCK\r\n$1\r\n0\r\n$7\r\nSTREAMS\r\n"));
    add_stream_and_id(&session->output, reader->reply, reader->count);
}

static void open_reader(Session *session) {
    read_next(session);
    party_ready(session->state);
}

static size_t receive_as_reader(Session *session, Slice input, Tally *) {
    size_t size = value_size(input);
    if (size == 0) return 0;
    reader_received(session->state, slice_prefix(input, size));
    read_next(session);
    return size;
}

const System replicated_redis_system = {
    .writer = {.open = open_writer, .receive = receive_as_writer},
    .reader = {.open = open_reader, .receive = receive_as_reader},
    .before_token = "",
    .after_token = "",
    .send = send_batch,
    .has_primary = true,
};
