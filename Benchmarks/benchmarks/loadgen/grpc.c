// Unary gRPC calls of etcd's API, one HTTP/2 stream for each.
#include <nghttp2/nghttp2.h>
#include <stdlib.h>

#include "etcd.h"
#include "fatal.h"
#include "http2.h"
#include "protocol.h"

// A message is preceded by a compression flag and its length.
enum { MESSAGE_PREFIX_BYTES = 5 };

// HPACK (RFC 7541): two representations of a field, and positions in its tables.
enum { HPACK_INDEXED = 0x80, HPACK_LITERAL_WITH_INDEXING = 0x40 };
enum { STATIC_METHOD_POST = 3, STATIC_SCHEME_HTTP = 6, NEWEST_DYNAMIC = 62 };

typedef struct {
    // 0 while the client has no call.
    uint32_t stream;
    bool has_http_ok;
    bool has_grpc_ok;
    Buffer body;
    Buffer error_message;
} Call;

typedef struct {
    Http2 http2;
    nghttp2_hd_inflater *inflater;
    uint32_t next_stream;
    Buffer scratch;
    // One for each client, in the same order.
    Call calls[];
} Channel;

static void grpc_open(Session *session) {
    Channel *channel = allocated(calloc(1, sizeof(Channel) + session->client_count * sizeof(Call)));
    channel->http2 = http2_open(&session->output, session->client_count);
    channel->next_stream = 1;
    if (nghttp2_hd_inflate_new(&channel->inflater) != 0) fatal("out of memory; use fewer connections");
    session->state = channel;
}

static bool grpc_can_send(const Session *session) {
    const Channel *channel = session->state;
    return http2_can_send(&channel->http2);
}

// As in gRPC's own clients, only the first request spells out the fields. Later ones refer to the dynamic table.
static void encode_headers(Buffer *block, Operation operation, bool is_first) {
    const Slice fields[][2] = {
        {LITERAL(":path"), etcd_method(operation)},
        {LITERAL(":authority"), LITERAL("127.0.0.1")},
        {LITERAL("content-type"), LITERAL("application/grpc")},
        {LITERAL("te"), LITERAL("trailers")},
    };
    size_t count = sizeof fields / sizeof *fields;
    buffer_add_byte(block, HPACK_INDEXED | STATIC_METHOD_POST);
    buffer_add_byte(block, HPACK_INDEXED | STATIC_SCHEME_HTTP);
    for (size_t index = 0; index < count; index++) {
        if (!is_first) {
            buffer_add_byte(block, HPACK_INDEXED | (NEWEST_DYNAMIC + count - 1 - index));
            continue;
        }
        buffer_add_byte(block, HPACK_LITERAL_WITH_INDEXING);
        for (size_t part = 0; part < 2; part++) {
            buffer_add_byte(block, fields[index][part].size);
            buffer_add(block, fields[index][part]);
        }
    }
}

static void grpc_send(Session *session, const Client *client) {
    Channel *channel = session->state;
    Call *call = &channel->calls[client - session->clients];
    call->stream = channel->next_stream;
    channel->next_stream += 2;

    Buffer *scratch = &channel->scratch;
    scratch->size = 0;
    encode_headers(scratch, session->operation, call->stream == 1);
    http2_send(&channel->http2, (Frame){FRAME_HEADERS, FLAG_END_HEADERS, call->stream, buffer_slice(scratch)});

    scratch->size = 0;
    buffer_add_big_endian(scratch, 0, MESSAGE_PREFIX_BYTES);
    etcd_encode(scratch, session->operation, client);
    // The length fits two bytes, because a message fits one frame.
    size_t length = scratch->size - MESSAGE_PREFIX_BYTES;
    scratch->data[3] = length >> 8;
    scratch->data[4] = length & 0xff;
    http2_send(&channel->http2, (Frame){FRAME_DATA, FLAG_END_STREAM, call->stream, buffer_slice(scratch)});
}

static void note_header(Call *call, Slice name, Slice value) {
    if (slice_equals(name, LITERAL(":status"))) call->has_http_ok = slice_equals(value, LITERAL("200"));
    if (slice_equals(name, LITERAL("grpc-status"))) call->has_grpc_ok = slice_equals(value, LITERAL("0"));
    if (slice_equals(name, LITERAL("grpc-message"))) buffer_add(&call->error_message, value);
}

static void decode_headers(Channel *channel, Call *call, Slice block) {
    int flags = 0;
    while (!(flags & NGHTTP2_HD_INFLATE_FINAL)) {
        nghttp2_nv field;
        ssize_t used = nghttp2_hd_inflate_hd2(channel->inflater, &field, &flags, block.data, block.size, true);
        if (used < 0) fatal("the server sent invalid HPACK: %s", nghttp2_strerror(used));
        block = slice_drop(block, used);
        if (flags & NGHTTP2_HD_INFLATE_EMIT) {
            note_header(call, (Slice){field.name, field.namelen}, (Slice){field.value, field.valuelen});
        }
    }
    nghttp2_hd_inflate_end_headers(channel->inflater);
}

static const char *verify(const Call *call, Operation operation, Client *client) {
    if (!call->has_http_ok || !call->has_grpc_ok) return "a gRPC call failed";
    Slice body = buffer_slice(&call->body);
    // With the flag of an uncompressed message, the whole prefix equals the length.
    if (body.size < MESSAGE_PREFIX_BYTES ||
        slice_big_endian(slice_prefix(body, MESSAGE_PREFIX_BYTES)) != body.size - MESSAGE_PREFIX_BYTES) {
        return "a gRPC response is not exactly one uncompressed message";
    }
    return etcd_verify(slice_drop(body, MESSAGE_PREFIX_BYTES), operation, client);
}

static void end_call(Session *session, Call *call, Tally *tally) {
    Channel *channel = session->state;
    Client *client = &session->clients[call - channel->calls];
    tally_end_request(tally, client, verify(call, session->operation, client), buffer_slice(&call->error_message));
    call->stream = 0;
    call->has_http_ok = false;
    call->has_grpc_ok = false;
    call->body.size = 0;
    call->error_message.size = 0;
}

static Call *find_call(Session *session, uint32_t stream) {
    Channel *channel = session->state;
    for (size_t index = 0; stream != 0 && index < session->client_count; index++) {
        if (channel->calls[index].stream == stream) return &channel->calls[index];
    }
    return NULL;
}

static void receive_response_frame(Session *session, Frame frame, Tally *tally) {
    Call *call = find_call(session, frame.stream);
    if (call == NULL) fatal("the server responded on stream %u, which has no request", frame.stream);
    bool is_continued = frame.type == FRAME_HEADERS && !(frame.flags & FLAG_END_HEADERS);
    if (is_continued || frame.flags & (FLAG_PADDED | FLAG_PRIORITY)) {
        fatal("the server uses HTTP/2 padding, priority or continuation, which are not supported");
    }
    if (frame.type == FRAME_HEADERS) {
        decode_headers(session->state, call, frame.payload);
    } else {
        buffer_add(&call->body, frame.payload);
    }
    if (frame.flags & FLAG_END_STREAM) end_call(session, call, tally);
}

static size_t grpc_receive(Session *session, Slice input, Tally *tally) {
    Channel *channel = session->state;
    Frame frame;
    if (!http2_receive(&channel->http2, input, &frame)) return 0;
    if (frame.type == FRAME_HEADERS || frame.type == FRAME_DATA) {
        receive_response_frame(session, frame, tally);
    } else if (frame.type == FRAME_RST_STREAM) {
        // A server may also reset a stream after its complete response.
        Call *call = find_call(session, frame.stream);
        if (call != NULL) end_call(session, call, tally);
    }
    return FRAME_HEADER_BYTES + frame.payload.size;
}

const Protocol grpc_protocol = {
    .name = "grpc",
    .operations = 1 << OPERATION_PUT | 1 << OPERATION_GET | 1 << OPERATION_UPDATE,
    .is_multiplexed = true,
    .open = grpc_open,
    .can_send = grpc_can_send,
    .send = grpc_send,
    .receive = grpc_receive,
};
