#include "crc32c.h"

// Swift cannot compile one function for processors that have more than all others.
#ifdef __x86_64__

#include <nmmintrin.h>
#include <string.h>

bool crc32c_has_instruction(void) {
    return __builtin_cpu_supports("sse4.2");
}

__attribute__((target("sse4.2"))) uint32_t crc32c_update(uint32_t crc, const void *bytes, size_t count) {
    const uint8_t *next = bytes;
    uint64_t wide = crc;
    for (; count >= sizeof wide; count -= sizeof wide, next += sizeof wide) {
        uint64_t word;
        memcpy(&word, next, sizeof word);
        wide = _mm_crc32_u64(wide, word);
    }
    crc = (uint32_t)wide;
    for (; count > 0; count--) crc = _mm_crc32_u8(crc, *next++);
    return crc;
}

#else

#include <stdlib.h>

bool crc32c_has_instruction(void) {
    return false;
}

uint32_t crc32c_update(uint32_t crc, const void *bytes, size_t count) {
    abort();
}

#endif
