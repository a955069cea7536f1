"""Usage: scripts/measure/archive [--mb N] [--seconds S]

Fills three nodes with transcripts of ten times their state limit. Measures reads of archived conversations from the
page cache and from disk, restarts, 500 appends a second beside 16 MB/s of new transcripts, and the longest turn. Then
does the same on three nodes that never archive, and have only as much data as the others keep in memory.
"""

from testbed.archive_benchmark import ArchiveBenchmark
from testbed.bulk_conversations import TRANSCRIPT, BulkConversations
from testbed.cluster import Cluster
from testbed.programs import Programs
from testbed.running import Arguments, conclude, fresh_folder, run


def main() -> int:
    parser = Arguments(__doc__)
    parser.add_argument("--mb", type=int, default=5000, metavar="N", help="of transcripts (default: 5,000)")
    parser.add_argument("--seconds", type=int, default=10, metavar="S", help="of appends (default: 10)")
    options = parser.parse_args()
    # Below that, the sample alone exceeds the resident part.
    if options.mb < 600 or options.seconds < 1:
        parser.error("--mb must be at least 600, and --seconds at least 1")
    folder = fresh_folder("archive")
    flags = ["--log-level=debug", f"--max-state-size={options.mb * 512 // 5000}MiB"]
    with Cluster.on_free_ports(Programs.find(), folder, flags) as cluster:
        cluster.start()
        cluster.wait_upgraded()
        benchmark = ArchiveBenchmark(cluster, options.seconds)
        BulkConversations("log", TRANSCRIPT).create([cluster.wait_leader()], options.mb * 10**6 // TRANSCRIPT.size)
        benchmark.measure()
    benchmark.compare(folder / "reference")
    return conclude(folder, [])


if __name__ == "__main__":
    run(main)
