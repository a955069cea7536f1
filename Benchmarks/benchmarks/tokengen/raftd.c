// raftd over HTTP/1.1: a log that is bound to its writer's lease, one entry per token, and readers on SSE.
#include <stdlib.h>

#include "fatal.h"
#include "reply.h"

#define HEAD_END LITERAL("\r\n\r\n")
#define VERSION_AND_HOST " HTTP/1.1\r\nHost: 127.0.0.1\r\n"

enum { LEASES_PER_RENEWAL = 1000 };

static void add_body(Buffer *output, Slice start, Slice items, Slice end) {
    size_t size = start.size + items.size + end.size;
    buffer_format(output, "Content-Type: application/json\r\nContent-Length: %zu\r\n\r\n", size);
    buffer_add(output, start);
    buffer_add(output, items);
    buffer_add(output, end);
}

static void add_object(Buffer *output, Slice fields) {
    add_body(output, LITERAL("{"), fields, LITERAL("}"));
}

// Returns the size of the first response, or 0 if it is incomplete. It must report success.
static size_t parse_response(Slice input, Slice *body) {
    Slice head = slice_before(input, HEAD_END);
    if (head.data == NULL) return 0;
    Slice rest = slice_drop(input, head.size + HEAD_END.size);
    size_t size = slice_decimal(slice_after(head, LITERAL("\r\nContent-Length:")));
    if (rest.size < size) return 0;
    *body = slice_prefix(rest, size);
    if (!slice_starts_with(head, LITERAL("HTTP/1.1 2"))) fatal("a request failed: %.*s", TEXT(*body));
    return head.size + HEAD_END.size + size;
}

static void open_writer(Session *session) {
    Party *writer = session->state;
    if (writer->reply->reader_count == 0) {
        party_ready(writer);
        return;
    }
    buffer_format(&session->output, "PUT /v1/leases/%s" VERSION_AND_HOST, writer->reply->name);
    add_object(&session->output, LITERAL("\"owner\":\"tokengen\",\"ttl\":10"));
}

static Buffer *begin_write(Reply *reply) {
    Buffer *output = &reply->writer.connection.session.output;
    buffer_format(output, "POST /v1/sessions/%s" VERSION_AND_HOST, reply->name);
    if (reply->lease_token != 0) buffer_format(output, "If-Lease: %s;%zu\r\n", reply->name, reply->lease_token);
    return output;
}

static void send_batch(Reply *reply, Slice batch) {
    Buffer *output = begin_write(reply);
    bool is_bound = reply->lease_token != 0;
    if (is_bound) buffer_format(output, "If-Match: \"%zu\"\r\n", reply->revision);
    add_body(output, LITERAL("{\"append\":["), batch, is_bound ? LITERAL("],\"writer\":true}") : LITERAL("]}"));
}

static size_t receive_as_writer(Session *session, Slice input, Tally *) {
    Party *writer = session->state;
    Reply *reply = writer->reply;
    Slice body;
    size_t size = parse_response(input, &body);
    if (size == 0) return 0;
    if (!writer->is_ready && reply->lease_token == 0) {
        reply->lease_token = slice_decimal(slice_after(body, LITERAL("\"token\":")));
        add_object(begin_write(reply), LITERAL("\"writer\":true,\"ttl\":3600"));
        return size;
    }
    reply->revision = slice_decimal(slice_after(body, LITERAL("\"revision\":")));
    (writer->is_ready ? writer_acknowledged : party_ready)(writer);
    return size;
}

static void renew(Buffer *output, const Reply *replies, size_t count) {
    static Buffer items;
    for (size_t first = 0; first < count; first += LEASES_PER_RENEWAL) {
        items.size = 0;
        for (size_t index = first; index < count && index < first + LEASES_PER_RENEWAL; index++) {
            if (replies[index].lease_token == 0) continue;
            buffer_format(&items, ",{\"name\":\"%s\",\"token\":%zu}", replies[index].name, replies[index].lease_token);
        }
        if (items.size == 0) continue;
        buffer_add(output, LITERAL("POST /v1/leases" VERSION_AND_HOST));
        add_body(output, LITERAL("{\"renew\":["), slice_drop(buffer_slice(&items), 1), LITERAL("]}"));
    }
}

// A lost lease fails its writer's next batch.
static size_t receive_as_renewer(Session *, Slice input, Tally *) {
    return parse_response(input, &(Slice){0});
}

static void open_reader(Session *session) {
    Party *reader = session->state;
    buffer_format(&session->output, "GET /v1/sessions/%s/stream?live=sse" VERSION_AND_HOST "\r\n", reader->reply->name);
}

static void receive_events(Party *reader, Slice chunk) {
    buffer_add(&reader->event, chunk);
    Slice event;
    while ((event = slice_before(buffer_slice(&reader->event), LITERAL("\n\n"))).data != NULL) {
        if (slice_starts_with(event, LITERAL("event: failed"))) {
            fatal("a stream failed: %.*s", TEXT(slice_after(event, LITERAL("data:"))));
        }
        reader_received(reader, event);
        buffer_consume(&reader->event, event.size + 2);
    }
}

// Handles the response's head, or one chunk.
static size_t receive_as_reader(Session *session, Slice input, Tally *) {
    Party *reader = session->state;
    if (!reader->is_ready) {
        size_t size = parse_response(input, &(Slice){0});
        if (size > 0) party_ready(reader);
        return size;
    }
    Slice rest = slice_after(input, CRLF);
    if (rest.data == NULL) return 0;
    size_t size = strtoul((const char *)input.data, NULL, 16);
    if (size == 0) fatal("the server ended a stream");
    if (rest.size < size + CRLF.size) return 0;
    receive_events(reader, slice_prefix(rest, size));
    return input.size - rest.size + size + CRLF.size;
}

const System raftd_system = {
    .writer = {.open = open_writer, .receive = receive_as_writer},
    .reader = {.open = open_reader, .receive = receive_as_reader},
    .before_token = "{\"data\":\"",
    .after_token = "\"}",
    .send = send_batch,
    .renew = renew,
    .renewer = {.receive = receive_as_renewer},
};
