#include "tally.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>

#include "fatal.h"

void tally_reset(Tally *tally) {
    Buffer latencies = tally->latencies_us;
    latencies.size = 0;
    *tally = (Tally){.latencies_us = latencies};
}

void tally_begin_request(Tally *tally, Client *client, uint64_t due_ns) {
    client->is_waiting = true;
    client->sent_ns = due_ns;
    tally->sent++;
}

// Keeps the text in a form that needs no escaping in JSON.
static void keep_error(Tally *tally, const char *error, Slice detail) {
    if (detail.size == 0) {
        snprintf(tally->first_error, sizeof tally->first_error, "%s", error);
    } else {
        snprintf(tally->first_error, sizeof tally->first_error, "%s: %.*s", error, (int)detail.size, detail.data);
    }
    for (char *character = tally->first_error; *character != '\0'; character++) {
        if (*character == '"') *character = '\'';
        if (*character == '\\' || !isprint((unsigned char)*character)) *character = ' ';
    }
}

void tally_end_request(Tally *tally, Client *client, const char *error, Slice detail) {
    if (!client->is_waiting) fatal("the server sent a response that belongs to no request");
    client->is_waiting = false;
    if (error != NULL) {
        if (tally->failed == 0) keep_error(tally, error, detail);
        tally->failed++;
        return;
    }
    uint32_t latency_us = (tally->now_ns - client->sent_ns) / 1000;
    buffer_add(&tally->latencies_us, (Slice){(const uint8_t *)&latency_us, sizeof latency_us});
    tally->succeeded++;
}

uint64_t tally_in_flight(const Tally *tally) {
    return tally->sent - tally->succeeded - tally->failed;
}

static int compare_latencies(const void *left, const void *right) {
    uint32_t left_us = *(const uint32_t *)left;
    uint32_t right_us = *(const uint32_t *)right;
    return left_us < right_us ? -1 : left_us != right_us;
}

// The nearest-rank percentile of the sorted latencies; 0 if there are none.
static double percentile_ms(const Tally *tally, unsigned percent) {
    if (tally->succeeded == 0) return 0;
    uint64_t rank = (tally->succeeded * percent + 99) / 100;
    return ((const uint32_t *)tally->latencies_us.data)[rank - 1] / 1000.0;
}

void tally_print(Tally *tally, double seconds, double cpu_seconds, FILE *file) {
    if (tally->succeeded > 0) qsort(tally->latencies_us.data, tally->succeeded, sizeof(uint32_t), compare_latencies);
    fprintf(file, "{\"succeeded\": %" PRIu64 ", \"failed\": %" PRIu64 ", ", tally->succeeded, tally->failed);
    fprintf(file, "\"first_error\": \"%s\", ", tally->first_error);
    fprintf(file, "\"seconds\": %.6f, \"cpu_seconds\": %.6f, ", seconds, cpu_seconds);
    fprintf(file, "\"p50_ms\": %.3f, \"p99_ms\": %.3f, ", percentile_ms(tally, 50), percentile_ms(tally, 99));
    fprintf(file, "\"max_ms\": %.3f}\n", percentile_ms(tally, 100));
    fflush(file);
}
