#include "http2.h"

#include "fatal.h"

enum { SETTING_HEADER_TABLE_SIZE = 1, SETTING_MAX_CONCURRENT_STREAMS = 3, SETTING_INITIAL_WINDOW_SIZE = 4 };
enum { SETTING_BYTES = 6, DEFAULT_HEADER_TABLE_BYTES = 4096, DEFAULT_WINDOW = 65535, RECEIVE_WINDOW = 1 << 28 };

static void add_frame_header(Buffer *output, FrameType type, uint8_t flags, uint32_t stream, size_t size) {
    buffer_add_big_endian(output, size, 3);
    buffer_add_byte(output, type);
    buffer_add_byte(output, flags);
    buffer_add_big_endian(output, stream, 4);
}

static void widen_receive_window(Http2 *http2, size_t bytes) {
    add_frame_header(http2->output, FRAME_WINDOW_UPDATE, 0, 0, 4);
    buffer_add_big_endian(http2->output, bytes, 4);
}

Http2 http2_open(Buffer *output, size_t stream_count) {
    Http2 http2 = {.output = output, .stream_count = stream_count, .send_window = DEFAULT_WINDOW};
    buffer_add(output, LITERAL("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"));
    http2_send(&http2, (Frame){.type = FRAME_SETTINGS});
    widen_receive_window(&http2, RECEIVE_WINDOW);
    return http2;
}

bool http2_can_send(const Http2 *http2) {
    return http2->has_settings && http2->send_window >= MAX_PAYLOAD_BYTES;
}

void http2_send(Http2 *http2, Frame frame) {
    add_frame_header(http2->output, frame.type, frame.flags, frame.stream, frame.payload.size);
    buffer_add(http2->output, frame.payload);
    if (frame.type == FRAME_DATA) http2->send_window -= frame.payload.size;
}

// The lowest value of a setting that this client works with.
static uint64_t required_setting(const Http2 *http2, unsigned identifier) {
    switch (identifier) {
    case SETTING_HEADER_TABLE_SIZE: return DEFAULT_HEADER_TABLE_BYTES;
    case SETTING_MAX_CONCURRENT_STREAMS: return http2->stream_count;
    case SETTING_INITIAL_WINDOW_SIZE: return MAX_PAYLOAD_BYTES;
    default: return 0;
    }
}

static void accept_settings(Http2 *http2, Slice settings) {
    for (; settings.size >= SETTING_BYTES; settings = slice_drop(settings, SETTING_BYTES)) {
        unsigned identifier = slice_big_endian(slice_prefix(settings, 2));
        unsigned long value = slice_big_endian((Slice){settings.data + 2, 4});
        unsigned long required = required_setting(http2, identifier);
        if (value < required) {
            fatal("the server's HTTP/2 setting %u is %lu, and this load needs %lu", identifier, value, required);
        }
    }
    http2->has_settings = true;
    http2_send(http2, (Frame){.type = FRAME_SETTINGS, .flags = FLAG_ACK});
}

static void update_connection(Http2 *http2, Frame frame) {
    switch (frame.type) {
    case FRAME_DATA:
        http2->received_bytes += frame.payload.size;
        if (http2->received_bytes >= RECEIVE_WINDOW / 2) {
            widen_receive_window(http2, http2->received_bytes);
            http2->received_bytes = 0;
        }
        break;
    case FRAME_SETTINGS:
        if (!(frame.flags & FLAG_ACK)) accept_settings(http2, frame.payload);
        break;
    case FRAME_PING:
        if (!(frame.flags & FLAG_ACK)) http2_send(http2, (Frame){FRAME_PING, FLAG_ACK, 0, frame.payload});
        break;
    case FRAME_WINDOW_UPDATE:
        if (frame.stream == 0) http2->send_window += slice_big_endian(frame.payload);
        break;
    case FRAME_GOAWAY: fatal("the server ended an HTTP/2 connection with GOAWAY; see its log");
    default: break;
    }
}

bool http2_receive(Http2 *http2, Slice input, Frame *frame) {
    if (input.size < FRAME_HEADER_BYTES) return false;
    size_t size = slice_big_endian(slice_prefix(input, 3));
    if (size > MAX_PAYLOAD_BYTES) fatal("the server sent a frame of %zu bytes; does its port speak HTTP/2?", size);
    if (input.size < FRAME_HEADER_BYTES + size) return false;
    *frame = (Frame){
        .type = input.data[3],
        .flags = input.data[4],
        .stream = slice_big_endian((Slice){input.data + 5, 4}),
        .payload = {input.data + FRAME_HEADER_BYTES, size},
    };
    update_connection(http2, *frame);
    return true;
}
