#include "page.h"

// The package is compiled as an older C, for which clang knows #embed as an extension.
#pragma clang diagnostic ignored "-Wc23-extensions"

// One document. The scripts form a single module, so they share their top-level names; the last one starts the page.
static const unsigned char page[] = {
#embed "html/head.html" suffix(,)
#embed "styles/base.css" suffix(,)
#embed "styles/charts.css" suffix(,)
#embed "styles/conversations.css" suffix(,)
#embed "styles/narrow.css" suffix(,)
#embed "html/body.html" suffix(,)
#embed "scripts/settings.js" suffix(,)
#embed "scripts/elements.js" suffix(,)
#embed "scripts/formats.js" suffix(,)
#embed "scripts/requests.js" suffix(,)
#embed "scripts/health.js" suffix(,)
#embed "scripts/token.js" suffix(,)
#embed "scripts/tables.js" suffix(,)
#embed "scripts/changes.js" suffix(,)
#embed "scripts/timers.js" suffix(,)
#embed "scripts/queues.js" suffix(,)
#embed "scripts/values.js" suffix(,)
#embed "scripts/timeline.js" suffix(,)
#embed "scripts/marks.js" suffix(,)
#embed "scripts/charts.js" suffix(,)
#embed "scripts/conversation.js" suffix(,)
#embed "scripts/messages.js" suffix(,)
#embed "scripts/markdown.js" suffix(,)
#embed "scripts/images.js" suffix(,)
#embed "scripts/names.js" suffix(,)
#embed "scripts/previews.js" suffix(,)
#embed "scripts/msgpack.js" suffix(,)
#embed "scripts/checkpoints.js" suffix(,)
#embed "scripts/thread-logs.js" suffix(,)
#embed "scripts/views/cluster.js" suffix(,)
#embed "scripts/views/clients.js" suffix(,)
#embed "scripts/views/events.js" suffix(,)
#embed "scripts/views/keys.js" suffix(,)
#embed "scripts/views/sessions.js" suffix(,)
#embed "scripts/views/log.js" suffix(,)
#embed "scripts/views/forks.js" suffix(,)
#embed "scripts/views/threads.js" suffix(,)
#embed "scripts/views/find.js" suffix(,)
#embed "scripts/views/jobs.js" suffix(,)
#embed "scripts/views/heaps.js" suffix(,)
#embed "scripts/views/leases.js" suffix(,)
#embed "scripts/views/usage.js" suffix(,)
#embed "scripts/navigation.js" suffix(,)
#embed "html/end.html" suffix(,)
};

const unsigned char *page_bytes(void) {
    return page;
}

size_t page_count(void) {
    return sizeof page;
}
