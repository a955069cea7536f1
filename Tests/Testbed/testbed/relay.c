// Moves IP packets between TUN devices, over links with a delay, a rate, a queue, jitter and loss. links.py starts it.
//
// Usage: relay TABLE DEVICE...
// All arguments are open descriptors. TABLE is a file of links, by sender and recipient, which both programs map.
// Host 0 has the first device. The relay prints a line when it is ready, and exits when its stdin is closed.
//
// 10.77.1.N is host N, and 10.77.0.1 is host 0.

#include <netinet/ip.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

enum {
    MAX_HOSTS = 16,
    MAX_READS_PER_TURN = 256,
    IP_HEADER_BYTES = 20,
    IP_DESTINATION_OFFSET = 16,
    // A full link must not wake the relay for each packet.
    MIN_SLEEP_NS = 300 * 1000,
    MAX_SLEEP_NS = 500 * 1000 * 1000,
};

// One direction. Must match `_SharedLink` in links.py.
typedef struct {
    int64_t delay_ns;
    int64_t jitter_ns;
    int64_t queue_ns;
    int64_t bits_per_second;  // 0 is unlimited.
    int64_t loss_per_million;
    int64_t is_cut;
    int64_t is_held;  // TCP's data, FIN and RST wait on the link. Handshakes and acknowledgments pass.
    // The relay writes these.
    int64_t sent_bytes;
    int64_t max_lateness_ns;
} Link;

typedef struct Packet {
    struct Packet *next;
    int64_t due_ns;
    int device;
    size_t size;
    uint8_t bytes[];
} Packet;

// The packets on a link. Only the first may leave, so jitter does not reorder them.
typedef struct {
    Packet *first;
    Packet *last;
    int64_t busy_until_ns;
} Flight;

static int host_count;
static struct pollfd inputs[MAX_HOSTS + 1];  // The devices, then stdin.
static volatile Link *links;
static Flight flights[2 * MAX_HOSTS * MAX_HOSTS];  // For each link the moving packets, then the held ones.

static void fail(const char *what) {
    perror(what);
    exit(1);
}

static int64_t now_ns(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * 1000000000LL + time.tv_nsec;
}

static int is_part_of_stream(const uint8_t *bytes, size_t size) {
    struct iphdr ip;
    struct tcphdr tcp;
    memcpy(&ip, bytes, sizeof ip);
    if (ip.protocol != IPPROTO_TCP || size < 4u * ip.ihl + sizeof tcp) return 0;
    memcpy(&tcp, bytes + 4 * ip.ihl, sizeof tcp);
    return tcp.fin || tcp.rst || size > 4u * (ip.ihl + tcp.doff);
}

// Puts a packet on its link, unless it is lost or the queue is full.
static void enqueue(int sender, const uint8_t *bytes, size_t size) {
    if (size < IP_HEADER_BYTES || bytes[0] >> 4 != 4) return;
    const uint8_t *destination = bytes + IP_DESTINATION_OFFSET;
    int recipient = destination[2] == 0 ? 0 : destination[3];
    if (recipient >= host_count) return;
    volatile Link *link = &links[sender * host_count + recipient];
    Flight *flight = &flights[2 * (sender * host_count + recipient)];

    int64_t now = now_ns();
    if (flight->busy_until_ns < now) flight->busy_until_ns = now;
    if (link->is_cut || drand48() * 1e6 < link->loss_per_million) return;
    if (flight->busy_until_ns - now > link->queue_ns) return;
    int64_t rate = link->bits_per_second;
    if (rate > 0) flight->busy_until_ns += (int64_t)size * 8 * 1000000000 / rate;
    link->sent_bytes += size;

    Packet *packet = malloc(sizeof *packet + size);
    if (packet == NULL) fail("relay: malloc");
    packet->next = NULL;
    packet->due_ns = flight->busy_until_ns + link->delay_ns + (int64_t)(drand48() * link->jitter_ns);
    packet->device = inputs[recipient].fd;
    packet->size = size;
    memcpy(packet->bytes, bytes, size);
    if (link->is_held && is_part_of_stream(bytes, size)) flight++;
    if (flight->first == NULL) {
        flight->first = packet;
    } else {
        // Waiting for the previous packet is not lateness.
        if (packet->due_ns < flight->last->due_ns) packet->due_ns = flight->last->due_ns;
        flight->last->next = packet;
    }
    flight->last = packet;
}

static void receive(int sender) {
    static uint8_t bytes[1 << 16];
    for (int count = 0; count < MAX_READS_PER_TURN; count++) {
        ssize_t size = read(inputs[sender].fd, bytes, sizeof bytes);
        if (size <= 0) return;
        enqueue(sender, bytes, size);
    }
}

// Delivers the packets that are due. Returns the time until the next one is.
static int64_t deliver(void) {
    int64_t now = now_ns();
    int64_t sleep_ns = MAX_SLEEP_NS;
    for (int index = 0; index < 2 * host_count * host_count; index++) {
        volatile Link *link = &links[index / 2];
        Flight *flight = &flights[index];
        int has_held_packets = index % 2;
        if (has_held_packets && link->is_held) continue;
        while (flight->first != NULL && flight->first->due_ns <= now) {
            Packet *packet = flight->first;
            int64_t lateness_ns = now - packet->due_ns;
            if (!has_held_packets && lateness_ns > link->max_lateness_ns) link->max_lateness_ns = lateness_ns;
            if (write(packet->device, packet->bytes, packet->size) < 0) perror("relay: a packet is lost");
            flight->first = packet->next;
            free(packet);
        }
        if (flight->first != NULL && flight->first->due_ns - now < sleep_ns) sleep_ns = flight->first->due_ns - now;
    }
    return sleep_ns < MIN_SLEEP_NS ? MIN_SLEEP_NS : sleep_ns;
}

int main(int count, char **arguments) {
    host_count = count - 2;
    if (host_count < 1 || host_count > MAX_HOSTS) {
        fprintf(stderr, "relay: needs a table and 1 to %d devices\n", MAX_HOSTS);
        return 64;
    }
    size_t table_bytes = sizeof *links * host_count * host_count;
    links = mmap(NULL, table_bytes, PROT_READ | PROT_WRITE, MAP_SHARED, atoi(arguments[1]), 0);
    if (links == MAP_FAILED) fail("relay: mmap");
    for (int host = 0; host < host_count; host++) {
        inputs[host] = (struct pollfd){.fd = atoi(arguments[host + 2]), .events = POLLIN};
    }
    inputs[host_count] = (struct pollfd){.fd = STDIN_FILENO, .events = POLLIN};
    puts("ready");
    fflush(stdout);

    while (inputs[host_count].revents == 0) {
        struct timespec timeout = {.tv_nsec = deliver()};
        if (ppoll(inputs, host_count + 1, &timeout, NULL) < 0) fail("relay: ppoll");
        for (int host = 0; host < host_count; host++) {
            if (inputs[host].revents != 0) receive(host);
        }
    }
    return 0;
}
