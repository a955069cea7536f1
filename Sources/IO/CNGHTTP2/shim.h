#include <nghttp2/nghttp2.h>
#include <string.h>

#include "block_cache.h"
