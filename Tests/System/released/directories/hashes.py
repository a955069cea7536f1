"""The state's hash after each entry of a log, as a release's raftd computes it.

For each entry, raftd starts on a log that ends with it. The node is no member, so it appends nothing. It applies the
log and writes a snapshot, which ends with its checksum and the hash. Sources/Raft/Log/SegmentHeader.swift specifies
the bytes of a log.
"""

import json
import shutil
import struct
import time
from functools import reduce
from pathlib import Path

from testbed.cluster import Cluster
from testbed.programs import Programs

SEGMENT_HEADER = struct.Struct("<4sI16sQQQQQI")
BATCH_HEADER = struct.Struct("<4sIQQI")
RECORD_HEADER = struct.Struct("<IIQQB7x")


def crc32c(data: bytes) -> int:
    def shifted(value: int, _: int) -> int:
        return value >> 1 ^ (0x82F63B78 if value & 1 else 0)

    return reduce(lambda value, byte: reduce(shifted, range(8), value ^ byte), data, 0xFFFFFFFF) ^ 0xFFFFFFFF


def records(directory: Path) -> dict[int, bytes]:
    """The records of a node's log by index, without those that a later segment replaces."""
    found: dict[int, bytes] = {}
    for segment in sorted(directory.glob("raft_log/*.segment")):
        data = segment.read_bytes()
        first = SEGMENT_HEADER.unpack_from(data)[4]
        found = {index: record for index, record in found.items() if index < first}
        at = SEGMENT_HEADER.size + 4
        while data[at : at + 4] == b"RBAT":
            count = BATCH_HEADER.unpack_from(data, at)[4]
            at += BATCH_HEADER.size + 12
            for _ in range(count):
                _, length, _, index, _ = RECORD_HEADER.unpack_from(data, at)
                end = at + RECORD_HEADER.size + (length + 7) // 8 * 8
                found[index] = data[at:end]
                at = end
    return found


def hashes(programs: Programs, directory: Path, folder: Path) -> str:
    """A line for each entry of the whole log in `directory`: the hash, and the CRC-32C of the snapshot."""
    log = list(records(directory).values())
    cluster = Cluster.on_free_ports(programs, folder, count=1, founders=0)
    (node,) = cluster.nodes
    lines = []
    for count in range(1, len(log) + 1):
        node.wipe()
        _write_directory(node.directory, directory, log[:count])
        node.start(f"--snapshot-entries={count}", "--segment-size=128KiB", "--max-value-size=16KiB")
        while not (snapshots := list(node.directory.glob(f"data/{count:020}-*.snapshot"))):
            node.check_running()
            time.sleep(0.005)
        node.kill()
        with snapshots[0].open("rb") as file:
            file.seek(-20, 2)
            checksum, first, second = struct.unpack("<IQQ", file.read())
        lines.append(f"{first:016x}{second:016x} {checksum:08x}\n")
    shutil.rmtree(folder)
    return "".join(lines)


def _write_directory(target: Path, source: Path, log: list[bytes]) -> None:
    """Of another instance in the same cluster, with one batch of committed records."""
    (target / "raft_log").mkdir(parents=True)
    shutil.copy(source / "raft_meta", target)
    cluster_id = json.loads((source / "FORMAT").read_text())["cluster_id"]
    fields = {"format_version": 9, "node_id": "node1", "instance_id": "1" * 32, "cluster_id": cluster_id}
    text = json.dumps(fields, separators=(",", ":"))
    (target / "FORMAT").write_text(f'{text[:-1]},"crc32c":"{crc32c(text.encode()):08x}"}}\n')

    magic, version, cluster, *_ = SEGMENT_HEADER.unpack_from((source / "raft_log/00000001.segment").read_bytes())
    header = SEGMENT_HEADER.pack(magic, version, cluster, 1, 1, 0, 0, 0, 0)
    batch = BATCH_HEADER.pack(b"RBAT", BATCH_HEADER.size + 12 + sum(map(len, log)), 1, len(log), len(log))
    sums = struct.pack("<III", crc32c(header + batch), crc32c(header + batch + b"".join(r[:4] for r in log)), 0)
    segment = b"".join([header, struct.pack("<I", crc32c(header)), batch, sums, *log])
    (target / "raft_log/00000001.segment").write_bytes(segment)
