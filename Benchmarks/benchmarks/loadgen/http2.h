// The client's side of an HTTP/2 connection (RFC 9113): frames, settings and flow control. Streams are the caller's.
#pragma once

#include "bytes.h"

typedef enum {
    FRAME_DATA = 0,
    FRAME_HEADERS = 1,
    FRAME_RST_STREAM = 3,
    FRAME_SETTINGS = 4,
    FRAME_PING = 6,
    FRAME_GOAWAY = 7,
    FRAME_WINDOW_UPDATE = 8,
} FrameType;

enum { FLAG_END_STREAM = 0x01, FLAG_ACK = 0x01, FLAG_END_HEADERS = 0x04, FLAG_PADDED = 0x08, FLAG_PRIORITY = 0x20 };
enum { FRAME_HEADER_BYTES = 9, MAX_PAYLOAD_BYTES = 16384 };

typedef struct {
    FrameType type;
    uint8_t flags;
    uint32_t stream;
    Slice payload;
} Frame;

typedef struct {
    Buffer *output;
    // The number of concurrent streams that the server must allow.
    size_t stream_count;
    bool has_settings;
    int64_t send_window;
    // Bytes of DATA since the last WINDOW_UPDATE.
    size_t received_bytes;
} Http2;

// Writes the connection preface.
Http2 http2_open(Buffer *output, size_t stream_count);

// True if a DATA frame of any size may be sent on a new stream.
bool http2_can_send(const Http2 *http2);

void http2_send(Http2 *http2, Frame frame);

// Parses the first frame and does what it requires of the connection. False if it is incomplete.
bool http2_receive(Http2 *http2, Slice input, Frame *frame);
