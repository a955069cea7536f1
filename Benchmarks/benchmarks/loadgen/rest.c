// Puts and session appends through raftd's REST API, over HTTP/1.1 with keep-alive.
#include "fatal.h"
#include "protocol.h"

#define HEAD_END LITERAL("\r\n\r\n")

static void rest_send(Session *session, const Client *client) {
    bool is_append = session->operation != OPERATION_PUT;
    Slice before_value = is_append ? LITERAL("{\"append\":[{\"data\":\"") : LITERAL("");
    Slice after_value = is_append ? LITERAL("\"}]}") : LITERAL("");
    Buffer *output = &session->output;
    buffer_add(output, is_append ? LITERAL("POST /v1/sessions/") : LITERAL("PUT /v1/kv/"));
    buffer_add(output, client_key(client));
    buffer_add(output, LITERAL(" HTTP/1.1\r\nHost: 127.0.0.1\r\n"));
    if (is_append) buffer_add(output, LITERAL("Content-Type: application/json\r\n"));
    if (session->operation == OPERATION_KEYED_APPEND) {
        buffer_add(output, LITERAL("Idempotency-Key: "));
        // The product spreads the keys like random ones.
        buffer_add_decimal(output, (client->position << 16 | client->number) * 0x9e3779b97f4a7c15);
        buffer_add(output, client_key(client));
        buffer_add(output, LITERAL("\r\n"));
    }
    buffer_add(output, LITERAL("Content-Length: "));
    buffer_add_decimal(output, before_value.size + client->value.size + after_value.size);
    buffer_add(output, HEAD_END);
    buffer_add(output, before_value);
    buffer_add(output, client->value);
    buffer_add(output, after_value);
}

static const char *verify(Slice head, Slice body, Operation operation, Client *client) {
    if (!slice_starts_with(head, LITERAL("HTTP/1.1 2"))) return "an HTTP request failed";
    if (operation == OPERATION_PUT) {
        return client_advance(client, slice_decimal(slice_after(body, LITERAL("\"revision\":"))));
    }
    uint64_t expected = client->position + 1;
    client->position = slice_decimal(slice_after(body, LITERAL("\"next_index\":")));
    return client->position == expected ? NULL : "an append did not follow the client's previous entry";
}

static size_t rest_receive(Session *session, Slice input, Tally *tally) {
    Slice head = slice_before(input, HEAD_END);
    if (head.data == NULL) return 0;
    Slice length = slice_after(head, LITERAL("\r\nContent-Length:"));
    if (length.data == NULL) fatal("a response has no Content-Length: %.*s", (int)head.size, head.data);
    Slice rest = slice_drop(input, head.size + HEAD_END.size);
    size_t size = slice_decimal(length);
    if (rest.size < size) return 0;
    Slice body = slice_prefix(rest, size);
    Client *client = &session->clients[0];
    tally_end_request(tally, client, verify(head, body, session->operation, client), body);
    return head.size + HEAD_END.size + size;
}

const Protocol rest_protocol = {
    .name = "rest",
    .operations = 1 << OPERATION_PUT | 1 << OPERATION_APPEND | 1 << OPERATION_KEYED_APPEND,
    .send = rest_send,
    .receive = rest_receive,
};
