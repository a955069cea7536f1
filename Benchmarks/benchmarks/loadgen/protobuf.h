// The two wire types of Protocol Buffers that etcd's messages use. Field numbers are below 16 when writing.
#pragma once

#include "bytes.h"

// The encoded size of a length-delimited field with `size` bytes of contents.
size_t protobuf_field_size(size_t size);

// Starts a nested message, whose `size` bytes the caller adds next.
void protobuf_begin(Buffer *buffer, unsigned field, size_t size);

void protobuf_add_bytes(Buffer *buffer, unsigned field, Slice bytes);
void protobuf_add_number(Buffer *buffer, unsigned field, uint64_t number);

// The first occurrence of a field. NULL data, or 0, if it is absent or the message is malformed before it.
Slice protobuf_bytes(Slice message, unsigned field);
uint64_t protobuf_number(Slice message, unsigned field);
