// The results of one phase.
#pragma once

#include <stdio.h>

#include "workload.h"

typedef struct {
    // The time of the event that is being handled. The event loop sets it.
    uint64_t now_ns;
    uint64_t sent;
    uint64_t succeeded;
    uint64_t failed;
    char first_error[200];
    // One uint32_t for each request that succeeded.
    Buffer latencies_us;
} Tally;

// Empties the tally and keeps its memory.
void tally_reset(Tally *tally);

// The request's latency counts from `due_ns`.
void tally_begin_request(Tally *tally, Client *client, uint64_t due_ns);

// `error` is NULL for a correct response. `detail` is the server's own text, and may be empty.
void tally_end_request(Tally *tally, Client *client, const char *error, Slice detail);

uint64_t tally_in_flight(const Tally *tally);

// Writes one line of JSON. Reorders the latencies.
void tally_print(Tally *tally, double seconds, double cpu_seconds, FILE *file);
