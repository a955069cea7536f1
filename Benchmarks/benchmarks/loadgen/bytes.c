#include "bytes.h"

#include <stdlib.h>
#include <string.h>

#include "fatal.h"

Slice slice_prefix(Slice slice, size_t count) {
    return (Slice){slice.data, count};
}

Slice slice_drop(Slice slice, size_t count) {
    return (Slice){slice.data + count, slice.size - count};
}

bool slice_equals(Slice left, Slice right) {
    return left.size == right.size && (left.size == 0 || memcmp(left.data, right.data, left.size) == 0);
}

bool slice_starts_with(Slice slice, Slice prefix) {
    return slice.size >= prefix.size && slice_equals(slice_prefix(slice, prefix.size), prefix);
}

Slice slice_before(Slice slice, Slice mark) {
    const uint8_t *found = slice.size == 0 ? NULL : memmem(slice.data, slice.size, mark.data, mark.size);
    return found == NULL ? (Slice){0} : slice_prefix(slice, found - slice.data);
}

Slice slice_after(Slice slice, Slice mark) {
    Slice before = slice_before(slice, mark);
    return before.data == NULL ? before : slice_drop(slice, before.size + mark.size);
}

uint64_t slice_decimal(Slice slice) {
    size_t index = 0;
    while (index < slice.size && slice.data[index] == ' ') index++;
    uint64_t number = 0;
    for (; index < slice.size && slice.data[index] >= '0' && slice.data[index] <= '9'; index++) {
        number = 10 * number + (slice.data[index] - '0');
    }
    return number;
}

uint64_t slice_big_endian(Slice slice) {
    uint64_t number = 0;
    for (size_t index = 0; index < slice.size; index++) number = number << 8 | slice.data[index];
    return number;
}

Slice buffer_slice(const Buffer *buffer) {
    return (Slice){buffer->data, buffer->size};
}

uint8_t *buffer_reserve(Buffer *buffer, size_t count) {
    if (buffer->capacity - buffer->size < count) {
        buffer->capacity = 2 * (buffer->size + count);
        buffer->data = allocated(realloc(buffer->data, buffer->capacity));
    }
    return buffer->data + buffer->size;
}

void buffer_add(Buffer *buffer, Slice bytes) {
    if (bytes.size == 0) return;
    memcpy(buffer_reserve(buffer, bytes.size), bytes.data, bytes.size);
    buffer->size += bytes.size;
}

void buffer_add_byte(Buffer *buffer, uint8_t byte) {
    *buffer_reserve(buffer, 1) = byte;
    buffer->size++;
}

void buffer_add_decimal(Buffer *buffer, uint64_t number) {
    if (number >= 10) buffer_add_decimal(buffer, number / 10);
    buffer_add_byte(buffer, '0' + number % 10);
}

void buffer_add_big_endian(Buffer *buffer, uint64_t number, size_t width) {
    uint8_t *bytes = buffer_reserve(buffer, width);
    for (size_t index = 0; index < width; index++) bytes[index] = number >> 8 * (width - 1 - index);
    buffer->size += width;
}

void buffer_consume(Buffer *buffer, size_t count) {
    if (count == 0) return;
    buffer->size -= count;
    memmove(buffer->data, buffer->data + count, buffer->size);
}
