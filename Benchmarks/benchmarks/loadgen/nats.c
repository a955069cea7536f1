// Acknowledged publishes to NATS JetStream. Puts go to the bucket `loadgen`, appends to the subjects `log.*`.
#include <unistd.h>

#include "fatal.h"
#include "protocol.h"

#define CRLF LITERAL("\r\n")

// The reply subject of a client is `_INBOX.<process>.<first client of the session>.<index in the session>`.
static void add_inbox_prefix(Session *session) {
    static pid_t process;
    if (process == 0) process = getpid();
    buffer_add(&session->output, LITERAL("_INBOX."));
    buffer_add_decimal(&session->output, process);
    buffer_add_byte(&session->output, '.');
    buffer_add_decimal(&session->output, session->clients[0].number);
    buffer_add_byte(&session->output, '.');
}

static void nats_open(Session *session) {
    // With these options, a publish that no stream takes gets a status message instead of silence.
    buffer_add(&session->output, LITERAL("CONNECT {\"verbose\":false,\"headers\":true,\"no_responders\":true}\r\n"));
    buffer_add(&session->output, LITERAL("SUB "));
    add_inbox_prefix(session);
    buffer_add(&session->output, LITERAL("* 1\r\n"));
}

static void nats_send(Session *session, const Client *client) {
    Buffer *output = &session->output;
    buffer_add(output, session->operation == OPERATION_PUT ? LITERAL("PUB $KV.loadgen.") : LITERAL("PUB log."));
    buffer_add(output, client_key(client));
    buffer_add_byte(output, ' ');
    add_inbox_prefix(session);
    buffer_add_decimal(output, client - session->clients);
    buffer_add_byte(output, ' ');
    buffer_add_decimal(output, client->value.size);
    buffer_add(output, CRLF);
    buffer_add(output, client->value);
    buffer_add(output, CRLF);
}

// The number after the last `separator`.
static uint64_t last_number(Slice text, uint8_t separator) {
    size_t start = text.size;
    while (start > 0 && text.data[start - 1] != separator) start--;
    return slice_decimal(slice_drop(text, start));
}

static const char *verify(Slice acknowledgement, Client *client) {
    Slice sequence = slice_after(acknowledgement, LITERAL("\"seq\":"));
    if (sequence.data == NULL || slice_after(acknowledgement, LITERAL("\"error\"")).data != NULL) {
        return "a publish was rejected";
    }
    return client_advance(client, slice_decimal(sequence));
}

// `line` is `MSG <subject> <sid> <bytes>`, or `HMSG` with the size of the headers before the total.
static size_t receive_message(Session *session, Slice line, Slice input, Tally *tally) {
    Slice rest = slice_drop(input, line.size + CRLF.size);
    size_t size = last_number(line, ' ');
    if (rest.size < CRLF.size || rest.size - CRLF.size < size) return 0;
    size_t index = last_number(line, '.');
    if (index >= session->client_count) fatal("a reply has an unknown subject: %.*s", (int)line.size, line.data);
    Client *client = &session->clients[index];
    Slice payload = slice_prefix(rest, size);
    tally_end_request(tally, client, verify(payload, client), payload);
    return line.size + size + 2 * CRLF.size;
}

static size_t nats_receive(Session *session, Slice input, Tally *tally) {
    Slice line = slice_before(input, CRLF);
    if (line.data == NULL) return 0;
    if (slice_starts_with(line, LITERAL("MSG ")) || slice_starts_with(line, LITERAL("HMSG "))) {
        return receive_message(session, line, input, tally);
    }
    if (slice_equals(line, LITERAL("PING"))) {
        buffer_add(&session->output, LITERAL("PONG\r\n"));
    } else if (!slice_starts_with(line, LITERAL("INFO "))) {
        fatal("the NATS server sent: %.*s", (int)line.size, line.data);
    }
    return line.size + CRLF.size;
}

const Protocol nats_protocol = {
    .name = "nats",
    .operations = 1 << OPERATION_PUT | 1 << OPERATION_APPEND,
    .is_multiplexed = true,
    .open = nats_open,
    .send = nats_send,
    .receive = nats_receive,
};
