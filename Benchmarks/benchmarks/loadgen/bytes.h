// Borrowed and owned byte strings.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

// A view of bytes that something else owns. Lookups return NULL in `data` for "not found".
typedef struct {
    const uint8_t *data;
    size_t size;
} Slice;

// A growing array. All zeros is the empty buffer. Its memory is kept until the process exits.
typedef struct {
    uint8_t *data;
    size_t size;
    size_t capacity;
} Buffer;

#define LITERAL(text) ((Slice){(const uint8_t *)(text), sizeof(text) - 1})

// The first `count` bytes, and all but those. `count` must not exceed the size.
Slice slice_prefix(Slice slice, size_t count);
Slice slice_drop(Slice slice, size_t count);

bool slice_equals(Slice left, Slice right);
bool slice_starts_with(Slice slice, Slice prefix);

// The bytes before and after the first occurrence of `mark`.
Slice slice_before(Slice slice, Slice mark);
Slice slice_after(Slice slice, Slice mark);

// The decimal number at the start, after any spaces; 0 if there is none.
uint64_t slice_decimal(Slice slice);

// The whole slice as a big-endian number.
uint64_t slice_big_endian(Slice slice);

Slice buffer_slice(const Buffer *buffer);

// Returns space for `count` bytes after the contents, without changing the size.
uint8_t *buffer_reserve(Buffer *buffer, size_t count);

void buffer_add(Buffer *buffer, Slice bytes);
void buffer_add_byte(Buffer *buffer, uint8_t byte);
void buffer_add_decimal(Buffer *buffer, uint64_t number);
void buffer_add_big_endian(Buffer *buffer, uint64_t number, size_t width);

// Removes the first `count` bytes.
void buffer_consume(Buffer *buffer, size_t count);
