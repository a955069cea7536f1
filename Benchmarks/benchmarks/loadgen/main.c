// A load generator: one thread, a fixed number of clients, and every response verified.
//
//   loadgen PROTOCOL OPERATION CONNECTIONS CLIENTS_PER_CONNECTION KEYS VALUE_BYTES PORT...
//
//   grpc   put, get, update              etcd's API
//   nats   put, append                   NATS JetStream
//   rest   put, append, keyed-append     raftd's REST API
//
// Each line of standard input, `seconds S` or `requests N`, runs one phase. A phase sends requests up to that limit,
// waits for all responses, and prints one line of JSON. Connections and clients last until standard input ends, so a
// warm-up phase keeps their setup out of the later ones.
//
// A client sends its next request as soon as it has a response, except in the phase `requests N rate R`. That schedules
// R requests a second, and counts latency from the scheduled time, even if no client was free then. SIGUSR1 ends the
// schedule early.
#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <time.h>

#include "connection.h"
#include "fatal.h"
#include "options.h"

enum { MAX_EVENTS = 128, RESPONSE_TIMEOUT_SECONDS = 60 };

typedef struct {
    uint64_t requests;
    uint64_t deadline_ns;
    uint64_t start_ns;
    // Between scheduled requests; 0 without a schedule.
    double interval_ns;
} Limit;

typedef struct {
    int epoll;
    Connection *connections;
    size_t connection_count;
    Workload workload;
    Limit limit;
    Tally tally;
} Generator;

static volatile sig_atomic_t is_stop_requested;

static void request_stop(int number) {
    (void)number;
    is_stop_requested = true;
}

static uint64_t clock_ns(clockid_t clock) {
    struct timespec time;
    clock_gettime(clock, &time);
    return (uint64_t)time.tv_sec * 1000000000 + time.tv_nsec;
}

static void open_connections(Generator *generator, const Options *options) {
    generator->epoll = epoll_create1(0);
    if (generator->epoll < 0) fatal("epoll_create1 failed: %s", strerror(errno));
    generator->connection_count = options->connection_count;
    generator->connections = allocated(calloc(options->connection_count, sizeof(Connection)));
    size_t client_count = options->clients_per_connection;
    for (size_t number = 0; number < options->connection_count; number++) {
        Client *clients = allocated(calloc(client_count, sizeof(Client)));
        for (size_t index = 0; index < client_count; index++) clients[index].number = number * client_count + index;
        Connection *connection = &generator->connections[number];
        connection->protocol = options->protocol;
        connection->session.operation = options->operation;
        connection->session.clients = clients;
        connection->session.client_count = client_count;
        connection_open(connection, options->ports[number % options->port_count], generator->epoll);
    }
}

static Limit parse_limit(const char *line) {
    Limit limit = {.requests = UINT64_MAX, .deadline_ns = UINT64_MAX, .start_ns = clock_ns(CLOCK_MONOTONIC)};
    double seconds;
    double rate;
    if (sscanf(line, "seconds %lf", &seconds) == 1 && seconds > 0 && seconds < 1e6) {
        limit.deadline_ns = limit.start_ns + (uint64_t)(seconds * 1e9);
    } else if (sscanf(line, "requests %" SCNu64, &limit.requests) != 1 || (int64_t)limit.requests < 1) {
        fatal("invalid phase '%.*s'; use 'seconds S' or 'requests N'", (int)strcspn(line, "\n"), line);
    } else if (sscanf(line, "requests %*u rate %lf", &rate) == 1) {
        if (!(rate >= 1 && rate <= 1e9)) fatal("the rate is %g; use 1 to 1e9 requests a second", rate);
        limit.interval_ns = 1e9 / rate;
    }
    return limit;
}

static uint64_t next_request_ns(const Generator *generator) {
    if (generator->limit.interval_ns == 0) return generator->tally.now_ns;
    return generator->limit.start_ns + (uint64_t)(generator->tally.sent * generator->limit.interval_ns);
}

static bool is_within_limit(const Generator *generator) {
    const Limit *limit = &generator->limit;
    return generator->tally.sent < limit->requests && next_request_ns(generator) < limit->deadline_ns;
}

static void send_requests(Generator *generator, Connection *connection) {
    const Protocol *protocol = connection->protocol;
    Session *session = &connection->session;
    for (size_t index = 0; index < session->client_count && is_within_limit(generator); index++) {
        uint64_t due_ns = next_request_ns(generator);
        if (due_ns > generator->tally.now_ns) break;
        Client *client = &session->clients[index];
        if (client->is_waiting) continue;
        if (protocol->can_send != NULL && !protocol->can_send(session)) break;
        workload_assign(&generator->workload, client);
        tally_begin_request(&generator->tally, client, due_ns);
        protocol->send(session, client);
    }
    connection_flush(connection);
}

static void send_on_all_connections(Generator *generator) {
    for (size_t index = 0; index < generator->connection_count; index++) {
        generator->tally.now_ns = clock_ns(CLOCK_MONOTONIC);
        send_requests(generator, &generator->connections[index]);
    }
}

static void handle_events(Generator *generator) {
    bool is_scheduled = generator->limit.interval_ns > 0;
    struct epoll_event events[MAX_EVENTS];
    int count = epoll_wait(generator->epoll, events, MAX_EVENTS, is_scheduled ? 1 : 1000 * RESPONSE_TIMEOUT_SECONDS);
    if (count < 0 && errno != EINTR) fatal("epoll_wait failed: %s", strerror(errno));
    for (int index = 0; index < count; index++) {
        Connection *connection = events[index].data.ptr;
        generator->tally.now_ns = clock_ns(CLOCK_MONOTONIC);
        connection_read(connection, &generator->tally);
        send_requests(generator, connection);
    }
    if (!is_scheduled) return;
    if (is_stop_requested && generator->limit.deadline_ns == UINT64_MAX) {
        generator->limit.deadline_ns = clock_ns(CLOCK_MONOTONIC);
    }
    send_on_all_connections(generator);
}

static void run_phase(Generator *generator) {
    Tally *tally = &generator->tally;
    tally_reset(tally);
    is_stop_requested = false;
    uint64_t start_cpu_ns = clock_ns(CLOCK_PROCESS_CPUTIME_ID);
    uint64_t start_ns = clock_ns(CLOCK_MONOTONIC);
    send_on_all_connections(generator);
    uint64_t last_response_ns = start_ns;
    while (is_within_limit(generator) || tally_in_flight(tally) > 0) {
        uint64_t responses = tally->succeeded + tally->failed;
        handle_events(generator);
        if (tally->succeeded + tally->failed > responses) {
            last_response_ns = tally->now_ns;
        } else if ((clock_ns(CLOCK_MONOTONIC) - last_response_ns) / 1e9 >= RESPONSE_TIMEOUT_SECONDS) {
            fatal("no response for %d s, with %" PRIu64 " requests in flight; see the server's log",
                  RESPONSE_TIMEOUT_SECONDS, tally_in_flight(tally));
        }
    }
    double cpu_seconds = (clock_ns(CLOCK_PROCESS_CPUTIME_ID) - start_cpu_ns) / 1e9;
    tally_print(tally, (tally->now_ns - start_ns) / 1e9, cpu_seconds, stdout);
}

int main(int count, char **arguments) {
    static Generator generator;
    signal(SIGUSR1, request_stop);
    Options options = options_parse(count, arguments);
    generator.workload.operation = options.operation;
    generator.workload.key_count = options.key_count;
    generator.workload.value_bytes = options.value_bytes;
    workload_prepare(&generator.workload);
    open_connections(&generator, &options);
    char line[64];
    while (fgets(line, sizeof line, stdin) != NULL) {
        generator.limit = parse_limit(line);
        run_phase(&generator);
    }
    return 0;
}
