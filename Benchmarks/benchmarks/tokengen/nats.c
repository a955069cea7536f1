// NATS JetStream: a subject per reply in the stream `logs`, and one acknowledged publish per batch. Each reader has the
// cheapest consumer that can resume: pushed, unreplicated, in memory and without acknowledgements.
#include <string.h>

#include "fatal.h"
#include "reply.h"

// With these options, a request that nobody takes gets a status message instead of silence.
#define CONNECT "CONNECT {\"verbose\":false,\"headers\":true,\"no_responders\":true}\r\n"

// Sets `payload` if the first operation is a message. Returns the operation's size, or 0 if it is incomplete.
static size_t parse_operation(Session *session, Slice input, Slice *payload) {
    Slice line = slice_before(input, CRLF);
    if (line.data == NULL) return 0;
    size_t line_size = line.size + CRLF.size;
    if (slice_starts_with(line, LITERAL("MSG "))) {
        const uint8_t *last_space = memrchr(line.data, ' ', line.size);
        size_t size = slice_decimal(slice_drop(line, last_space - line.data));
        if (input.size < line_size + size + CRLF.size) return 0;
        *payload = slice_prefix(slice_drop(input, line_size), size);
        if (slice_after(*payload, LITERAL("\"error\"")).data != NULL) fatal("a request failed: %.*s", TEXT(*payload));
        return line_size + size + CRLF.size;
    }
    if (slice_equals(line, LITERAL("PING"))) {
        buffer_add(&session->output, LITERAL("PONG\r\n"));
    } else if (!slice_starts_with(line, LITERAL("INFO "))) {
        fatal("the NATS server sent: %.*s", TEXT(line));
    }
    return line_size;
}

static void add_payload(Buffer *output, Slice payload) {
    buffer_format(output, " %zu\r\n", payload.size);
    buffer_add(output, payload);
    buffer_add(output, CRLF);
}

static void open_writer(Session *session) {
    Party *writer = session->state;
    buffer_format(&session->output, CONNECT "SUB ack.%s 1\r\n", writer->reply->name);
    party_ready(writer);
}

static void send_batch(Reply *reply, Slice batch) {
    Buffer *output = &reply->writer.connection.session.output;
    buffer_format(output, "PUB log.%s ack.%s", reply->name, reply->name);
    add_payload(output, batch);
}

static size_t receive_as_writer(Session *session, Slice input, Tally *) {
    Slice payload = {0};
    size_t size = parse_operation(session, input, &payload);
    if (payload.data != NULL) writer_acknowledged(session->state);
    return size;
}

static void open_reader(Session *session) {
    static Buffer request;
    Party *reader = session->state;
    char inbox[64];
    snprintf(inbox, sizeof inbox, "to.%s.%td", reader->reply->name, reader - reader->reply->readers);
    request.size = 0;
    buffer_format(&request,
                  "{\"stream_name\":\"logs\",\"config\":{\"filter_subject\":\"log.%s\",\"deliver_subject\":\"%s\","
                  "\"ack_policy\":\"none\",\"num_replicas\":1,\"mem_storage\":true,"
                  "\"inactive_threshold\":300000000000}}",
                  reader->reply->name, inbox);
    buffer_format(&session->output, CONNECT "SUB %s 1\r\nPUB $JS.API.CONSUMER.CREATE.logs %s", inbox, inbox);
    add_payload(&session->output, buffer_slice(&request));
}

static size_t receive_as_reader(Session *session, Slice input, Tally *) {
    Party *reader = session->state;
    Slice payload = {0};
    size_t size = parse_operation(session, input, &payload);
    if (reader->is_ready) {
        reader_received(reader, payload);
    } else if (payload.data != NULL) {
        party_ready(reader);
    }
    return size;
}

const System nats_system = {
    .writer = {.open = open_writer, .receive = receive_as_writer},
    .reader = {.open = open_reader, .receive = receive_as_reader},
    .before_token = "",
    .after_token = "",
    .send = send_batch,
};
