#ifndef CRC32C_H
#define CRC32C_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/// True if the processor has an instruction for this checksum: x86-64 with SSE 4.2.
bool crc32c_has_instruction(void);

/// The register after `count` more bytes. Needs the instruction.
uint32_t crc32c_update(uint32_t crc, const void *bytes, size_t count);

#endif
