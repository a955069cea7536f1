#ifndef RAFTD_PAGE_H
#define RAFTD_PAGE_H

#include <stddef.h>

/// The HTML document of `/ui`, which the compiler embeds in the binary.
const unsigned char *page_bytes(void);
size_t page_count(void);

#endif
