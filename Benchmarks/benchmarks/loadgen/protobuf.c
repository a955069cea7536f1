#include "protobuf.h"

enum { WIRE_VARINT = 0, WIRE_BYTES = 2 };

typedef struct {
    uint64_t number;
    Slice bytes;
} Value;

static void add_varint(Buffer *buffer, uint64_t number) {
    while (number >= 0x80) {
        buffer_add_byte(buffer, 0x80 | (number & 0x7f));
        number >>= 7;
    }
    buffer_add_byte(buffer, number);
}

size_t protobuf_field_size(size_t size) {
    size_t length_bytes = 1;
    for (size_t rest = size >> 7; rest > 0; rest >>= 7) length_bytes++;
    return 1 + length_bytes + size;
}

void protobuf_begin(Buffer *buffer, unsigned field, size_t size) {
    buffer_add_byte(buffer, field << 3 | WIRE_BYTES);
    add_varint(buffer, size);
}

void protobuf_add_bytes(Buffer *buffer, unsigned field, Slice bytes) {
    protobuf_begin(buffer, field, bytes.size);
    buffer_add(buffer, bytes);
}

void protobuf_add_number(Buffer *buffer, unsigned field, uint64_t number) {
    buffer_add_byte(buffer, field << 3 | WIRE_VARINT);
    add_varint(buffer, number);
}

static bool read_varint(Slice *input, uint64_t *number) {
    *number = 0;
    for (size_t index = 0; index < input->size && index < 10; index++) {
        *number |= (uint64_t)(input->data[index] & 0x7f) << 7 * index;
        if (input->data[index] < 0x80) {
            *input = slice_drop(*input, index + 1);
            return true;
        }
    }
    return false;
}

static Value find(Slice message, uint64_t wanted_tag) {
    uint64_t tag;
    Value value = {0};
    while (read_varint(&message, &tag) && read_varint(&message, &value.number)) {
        unsigned wire_type = tag & 7;
        if (wire_type == WIRE_BYTES && value.number <= message.size) {
            value.bytes = slice_prefix(message, value.number);
            message = slice_drop(message, value.number);
        } else if (wire_type != WIRE_VARINT) {
            break;
        }
        if (tag == wanted_tag) return value;
    }
    return (Value){0};
}

Slice protobuf_bytes(Slice message, unsigned field) {
    return find(message, field << 3 | WIRE_BYTES).bytes;
}

uint64_t protobuf_number(Slice message, unsigned field) {
    return find(message, field << 3 | WIRE_VARINT).number;
}
