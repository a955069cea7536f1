// An open-loop generator of streamed replies, in one thread. It links with the connections and buffers of
// Benchmarks/benchmarks/loadgen.
//
//   tokengen SYSTEM REPLIES READERS INTERVAL_MS WARM_UP_SECONDS SECONDS PORT...
//
// Each reply produces 50 tokens a second. Its writer has one batch in flight, and starts batches at least INTERVAL_MS
// apart. Writers use the ports in turn, and readers the ports after their writer's. A token is `~NUMBER:MICROSECONDS`.
// Its delay runs from when it was due, or with an interval of 0 from when it was sent, until a reader has it. Without
// readers, the writes are plain appends, and the delay ends at their acknowledgement.
//
// Prints `begin` and `end BATCHES DELIVERIES` around the measured period, and a line of JSON once every reader has
// every token. Nothing is retried: any error ends the process.
#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <time.h>
#include <unistd.h>

#include "fatal.h"
#include "reply.h"

#define MILLISECOND UINT64_C(1000000)
#define SECOND (1000 * MILLISECOND)
#define TOKEN_PERIOD (20 * MILLISECOND)
#define RENEWAL_PERIOD (3 * SECOND)
// A multiple of the periods of tokens and batches, so that both are spread evenly.
#define STAGGER (100 * MILLISECOND)

enum { MAX_EVENTS = 128, MAX_BATCH_TOKENS = 1000, CONCURRENT_SETUPS = 32, HANG_SECONDS = 30 };

static struct {
    const System *system;
    char **ports;
    size_t port_count;
    uint64_t interval_ns;
    int epoll;
    Reply *replies;
    size_t reply_count;
    size_t ready_parties;
    Connection renewer;
    // All times count from the start of the process.
    uint64_t origin_ns;
    uint64_t now_ns;
    uint64_t progress_ns;
    uint64_t renewed_ns;
    // The measured period. No token is produced after it.
    uint64_t begin_ns;
    uint64_t end_ns;
    // Batches sent and tokens received during the period.
    size_t batches;
    size_t deliveries;
    // The delays of the tokens produced during the period, however late they arrive.
    Tally tally;
} run;

static uint64_t clock_ns(clockid_t clock) {
    struct timespec time;
    clock_gettime(clock, &time);
    return time.tv_sec * SECOND + time.tv_nsec;
}

static void update_time(void) {
    run.now_ns = clock_ns(CLOCK_MONOTONIC) - run.origin_ns;
}

static bool is_measured(uint64_t time_ns) {
    return time_ns >= run.begin_ns && time_ns < run.end_ns;
}

void buffer_format(Buffer *buffer, const char *format, ...) {
    enum { LIMIT = 1024 };
    va_list arguments;
    va_start(arguments, format);
    int size = vsnprintf((char *)buffer_reserve(buffer, LIMIT), LIMIT, format, arguments);
    va_end(arguments);
    if (size < 0 || size >= LIMIT) fatal("cannot format %s", format);
    buffer->size += size;
}

static void open_party(Reply *reply, Party *party, const Protocol *protocol, size_t port_offset) {
    party->reply = reply;
    party->connection.protocol = protocol;
    party->connection.session.state = party;
    size_t first = run.system->has_primary ? 0 : reply - run.replies;
    size_t node = (first + port_offset) % run.port_count;
    connection_open(&party->connection, atoi(run.ports[node]), run.epoll);
}

void party_ready(Party *party) {
    Reply *reply = party->reply;
    party->is_ready = true;
    run.ready_parties++;
    run.progress_ns = run.now_ns;
    if (party != &reply->writer) return;
    for (size_t index = 0; index < reply->reader_count; index++) {
        open_party(reply, &reply->readers[index], &run.system->reader, 1 + index);
    }
}

static void record_delivery(uint64_t written_ns) {
    run.progress_ns = run.now_ns;
    run.deliveries += is_measured(run.now_ns);
    if (written_ns < run.begin_ns) return;
    run.tally.now_ns = run.now_ns;
    tally_end_request(&run.tally, &(Client){.is_waiting = true, .sent_ns = written_ns}, NULL, (Slice){0});
}

void writer_acknowledged(Party *writer) {
    writer->count = writer->reply->sent_count;
    if (writer->reply->reader_count == 0) record_delivery(writer->reply->sent_ns);
}

// Replies have different numbers at each position, so that a token of another reply is noticed.
static size_t token_number(const Reply *reply, size_t position) {
    return position * run.reply_count + (reply - run.replies);
}

void reader_received(Party *reader, Slice text) {
    while ((text = slice_after(text, LITERAL("~"))).data != NULL) {
        size_t number = slice_decimal(text);
        size_t expected = token_number(reader->reply, reader->count++);
        if (number != expected) fatal("wrong delivery: token %zu in place of %zu", number, expected);
        record_delivery(1000 * slice_decimal(slice_after(text, LITERAL(":"))));
    }
}

static uint64_t next_token_ns(const Reply *reply) {
    return reply->start_ns + reply->sent_count * TOKEN_PERIOD;
}

static bool has_backlog(const Reply *reply) {
    return next_token_ns(reply) <= run.now_ns && next_token_ns(reply) < run.end_ns;
}

static void send_if_due(Reply *reply) {
    static Buffer batch;
    bool is_in_flight = reply->writer.count < reply->sent_count;
    if (is_in_flight || run.now_ns < reply->sent_ns + run.interval_ns || !has_backlog(reply)) return;
    batch.size = 0;
    for (size_t count = 0; count < MAX_BATCH_TOKENS && has_backlog(reply); count++) {
        size_t written_us = (run.interval_ns == 0 ? run.now_ns : next_token_ns(reply)) / 1000;
        buffer_format(&batch, "%s%s~%zu:%zu%s", count > 0 ? "," : "", run.system->before_token,
                      token_number(reply, reply->sent_count++), written_us, run.system->after_token);
    }
    reply->sent_ns = run.now_ns;
    run.batches += is_measured(run.now_ns);
    run.system->send(reply, buffer_slice(&batch));
    connection_flush(&reply->writer.connection);
}

// Handles input for about a millisecond, and then sends what is due.
static void tick(void) {
    uint64_t deadline_ns = run.now_ns + MILLISECOND;
    while (run.now_ns < deadline_ns) {
        struct epoll_event events[MAX_EVENTS];
        int count = epoll_wait(run.epoll, events, MAX_EVENTS, 1);
        if (count < 0 && errno != EINTR) fatal("epoll_wait failed: %s", strerror(errno));
        update_time();
        for (int index = 0; index < count; index++) {
            connection_read(events[index].data.ptr, NULL);
            connection_flush(events[index].data.ptr);
            update_time();
        }
    }
    for (size_t index = 0; index < run.reply_count; index++) send_if_due(&run.replies[index]);
    if (run.system->renew != NULL && run.now_ns >= run.renewed_ns + RENEWAL_PERIOD) {
        run.renewed_ns = run.now_ns;
        run.system->renew(&run.renewer.session.output, run.replies, run.reply_count);
        connection_flush(&run.renewer);
    }
    update_time();
    if (run.now_ns > run.progress_ns + HANG_SECONDS * SECOND) {
        fatal("%s for %d s", run.end_ns == 0 ? "the setup hung" : "wrong delivery: tokens are missing", HANG_SECONDS);
    }
}

static void open_replies(size_t reader_count) {
    size_t parties = 1 + reader_count;
    run.replies = allocated(calloc(run.reply_count, sizeof(Reply)));
    run.renewer.protocol = &run.system->renewer;
    if (run.system->renew != NULL) connection_open(&run.renewer, atoi(run.ports[0]), run.epoll);
    for (size_t index = 0; index < run.reply_count; index++) {
        Reply *reply = &run.replies[index];
        snprintf(reply->name, sizeof reply->name, "reply-%d-%u", getpid(), (unsigned)index);
        reply->reader_count = reader_count;
        open_party(reply, &reply->writer, &run.system->writer, 0);
        while (run.ready_parties / parties + CONCURRENT_SETUPS <= index) tick();
    }
    while (run.ready_parties < run.reply_count * parties) tick();
}

static bool is_delivered(const Reply *reply) {
    for (size_t index = 0; index < reply->reader_count; index++) {
        if (reply->readers[index].count != reply->sent_count) return false;
    }
    return reply->writer.count == reply->sent_count && !has_backlog(reply);
}

static void measure(double warm_up_seconds, double seconds) {
    for (size_t index = 0; index < run.reply_count; index++) {
        run.replies[index].start_ns = run.now_ns + index * STAGGER / run.reply_count;
    }
    run.begin_ns = run.now_ns + warm_up_seconds * SECOND;
    run.end_ns = run.begin_ns + seconds * SECOND;
    while (run.now_ns < run.begin_ns) tick();
    puts("begin");
    uint64_t start_cpu_ns = clock_ns(CLOCK_PROCESS_CPUTIME_ID);
    while (run.now_ns < run.end_ns) tick();
    double cpu_seconds = (clock_ns(CLOCK_PROCESS_CPUTIME_ID) - start_cpu_ns) / 1e9;
    printf("end %zu %zu\n", run.batches, run.deliveries);
    for (size_t index = 0; index < run.reply_count; index++) {
        while (!is_delivered(&run.replies[index])) tick();
    }
    tally_print(&run.tally, seconds, cpu_seconds, stdout);
}

static const System *find_system(const char *name) {
    if (strcmp(name, "raftd") == 0) return &raftd_system;
    if (strcmp(name, "redis-replicated") == 0) return &replicated_redis_system;
    fatal("unknown system %s; use raftd or redis-replicated", name);
}

int main(int count, char **arguments) {
    if (count < 8 || atoi(arguments[2]) < 1 || (unsigned)atoi(arguments[3]) > MAX_READERS) {
        fatal("usage: tokengen SYSTEM REPLIES READERS INTERVAL_MS WARM_UP_SECONDS SECONDS PORT...");
    }
    setlinebuf(stdout);
    run.system = find_system(arguments[1]);
    run.reply_count = atoi(arguments[2]);
    run.interval_ns = atoi(arguments[4]) * MILLISECOND;
    run.ports = arguments + 7;
    run.port_count = count - 7;
    run.origin_ns = clock_ns(CLOCK_MONOTONIC);
    run.epoll = epoll_create1(0);
    if (run.epoll < 0) fatal("epoll_create1 failed: %s", strerror(errno));
    open_replies(atoi(arguments[3]));
    measure(atof(arguments[5]), atof(arguments[6]));
    return 0;
}
