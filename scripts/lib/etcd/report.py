"""The page that the comparison writes."""

from .comparison import Comparison, compare, spread

HEADINGS = {"put": "Puts", "linearizable read": "Linearizable reads", "stale read": "Stale reads"}
EXPLANATIONS = {
    "put": "An acknowledged put is synced to the disks of at least two of the three nodes.",
    "linearizable read": "Such a read sees every write that was acknowledged before it began.",
    "stale read": "The node answers from what it has, without asking the others (etcd calls it serializable).",
}


def report(results: dict) -> str:
    comparisons = compare(results)
    sections = [_introduction(results)]
    for operation, heading in HEADINGS.items():
        rows = [row for row in comparisons if row.operation == operation]
        sections.append(f"## {heading}\n\n{EXPLANATIONS[operation]}\n\n{_speeds(rows)}")
    sections += [_costs(comparisons), _limits(results, comparisons), _method(results)]
    return "\n\n".join(sections) + "\n"


def _introduction(results: dict) -> str:
    machine, versions = results["machine"], results["versions"]
    return f"""# raftd and etcd on the same machine

raftd {versions["raftd"]} and etcd {versions["etcd"]}, three nodes each, under the same load, one after the other.

![Requests per second and 99th percentile of raftd and etcd](etcd.svg)

**How to read it**: more requests a second are better, fewer milliseconds are better, and a ratio of 2.00 means that
raftd answered twice as many requests as etcd. "At once" is the number of requests that wait for their answers at any
time. p99 is the time within which 99 of 100 were answered. Each figure is the median over the rounds, of which there
were {len(results["limits"])}, with the least and the most in brackets.

The three nodes and the program that asks them share {machine["cores"]} cores and one disk. So the ratios say more than
the figures, which would be others on machines of their own."""


def _speeds(rows: list[Comparison]) -> str:
    head = ["at once", "raftd, requests/s", "etcd, requests/s", "raftd / etcd", "raftd, p99 ms", "etcd, p99 ms"]
    lines = [
        [
            _at_once(row),
            spread(row.figures("raftd", "requests_per_second")),
            spread(row.figures("etcd", "requests_per_second")),
            f"**{spread(row.ratios)}**",
            spread(row.figures("raftd", "p99_ms")),
            spread(row.figures("etcd", "p99_ms")),
        ]
        for row in rows
    ]
    return _table([head, *lines])


def _costs(comparisons: list[Comparison]) -> str:
    names = {"p50_ms": "median ms", "processor_us": "processor µs a request", "memory_mib": "memory MiB"}
    head = ["", "at once", *(f"{system}, {name}" for name in names.values() for system in ("raftd", "etcd"))]
    lines = [
        [
            row.operation,
            _at_once(row),
            *(spread(row.figures(system, name)) for name in names for system in ("raftd", "etcd")),
        ]
        for row in comparisons
    ]
    return f"""## What a request costs

Processor time is that of all three nodes together, memory that of the largest node after this and all rows above.

{_table([head, *lines])}"""


def _limits(results: dict, comparisons: list[Comparison]) -> str:
    """What no store can beat on this machine, measured in the same rounds."""
    runs = [run for run in results["runs"] if run["system"] == "nginx" and run["doubt"] is None]
    lines = [["at once", "nginx, requests/s", "processor µs a request"]]
    for count in dict.fromkeys(run["in_flight"] for run in runs):
        same = [run for run in runs if run["in_flight"] == count]
        lines.append([str(count), *(spread([run[name] for run in same]) for name in _NGINX_FIGURES)])
    times = [
        ["one client, one write", "median ms"],
        ["append 4 KiB to a file and sync it", spread([limit["sync_ms"] for limit in results["limits"]])],
        [
            "the longest sync in a tenth of a second, while three processes do nothing else",
            spread([limit["longest_sync_ms"] for limit in results["limits"]]),
        ],
        ["the least for a put", spread([limit["floor_ms"] for limit in results["limits"]])],
    ]
    for row in comparisons:
        if row.operation == "put" and row.in_flight == 1:
            times += [[f"a put of {system}", spread(row.figures(system, "p50_ms"))] for system in ("raftd", "etcd")]
    return f"""## What the machine allows

The least for a put is what remains without a store: three processes write 320 bytes into files of zeros and sync them
at the same moment, until two of them are done, and two messages go to and fro. Where the disk stops for a few
milliseconds in every tenth of a second, as disks of virtual machines do that have a limit, every 99th percentile of
puts shows it.

{_table(times)}

{_shares(results, comparisons)}

nginx, one process, gives every request the same 256 bytes from memory: about the most that one program can answer here.

{_table(lines)}"""


def _shares(results: dict, comparisons: list[Comparison]) -> str:
    """Who takes the processors while raftd is given puts."""
    names = ("processor_us", "kernel_us", "load_us")
    lines = [
        ["at once", "the three nodes, µs a put", "of it in the kernel", "h2load, µs a put", "idle, % of the cores"]
    ]
    for row in comparisons:
        if row.operation == "put":
            used = [run["requests_per_second"] * (run["processor_us"] + run["load_us"]) for run in row.raftd.values()]
            idle = [max(0.0, 100 - used_us / 1e4 / results["machine"]["cores"]) for used_us in used]
            lines.append([str(row.in_flight), *(spread(row.figures("raftd", name)) for name in names), spread(idle)])
    return f"""While clients write to raftd, the processors are shared like this. The load generator and the kernel take
the larger part. The cores are idle while all clients wait for a disk.

{_table(lines)}"""


_NGINX_FIGURES = ("requests_per_second", "processor_us")


def _method(results: dict) -> str:
    machine, versions = results["machine"], results["versions"]
    doubted = [run for run in results["runs"] if run["doubt"]]
    left_out = "".join(
        f"\n  - round {run['round']}, {run['system']}, {run['operation']}, {run['in_flight']} at once: {run['doubt']}"
        for run in doubted
    )
    hardware = f"{machine['cores']} cores ({machine['processor']}), {machine['memory_gib']} GiB of memory"
    return f"""## How it was measured

`scripts/measure/etcd` measures it all again and writes this page, the plot and [all figures](etcd.json). `--help` says
what it needs. [Other figures](../PERFORMANCE.md#through-etcds-api) compare the two with the same protocol, etcd's.

- {machine["date"]}, Linux {machine["kernel"]}, {hardware}.
- Both systems run with their default settings, on a fresh directory of the same disk in each round, never at the same
  time. They take turns in being first.
- h2load {versions["h2load"]} asks the leader for {results["seconds"]} s after a second of warm-up, always for the same
  key of 16 bytes with a value of 256.
- raftd speaks HTTP/1.1, one request at a time on each connection; in the rows "on 16 connections" 16 at a time. etcd
  speaks gRPC: up to 4 requests have a connection each, more share 4 to 20 connections.
- A run of puts counts only if the store's own revision grew by as many, one of reads only if each brought the value.
  {f"Left out for that:{left_out}" if doubted else "No run had to be left out."}"""


def _at_once(row: Comparison) -> str:
    return f"{row.in_flight} on 16 connections" if row.is_pipelined else str(row.in_flight)


def _table(rows: list[list[str]]) -> str:
    """Markdown; the first row is the head, numbers stand at the right."""
    rule = ["---" if row[:1].isalpha() else "---:" for row in rows[1]]
    return "\n".join(f"| {' | '.join(row)} |" for row in [rows[0], rule, *rows[1:]])
