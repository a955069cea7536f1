"""The recorded comparisons with other systems, from which `chart` draws."""

from dataclasses import asdict, dataclass
from pathlib import Path

from testbed.programs import Programs

from benchmarks import records


@dataclass(frozen=True)
class Comparison:
    """One figure of raftd and of its peers, from one run."""

    workload: str
    unit: str
    """More is better for `/s` and `replies`, and less for any other."""
    raftd: float
    peers: dict[str, float]
    """By name and version."""

    @property
    def best_peer(self) -> str:
        return min(self.peers, key=self._advantage_over)

    @property
    def advantage(self) -> float:
        """The factor by which raftd is better than the best peer; below 1 if it is worse."""
        return self._advantage_over(self.best_peer)

    def _advantage_over(self, peer: str) -> float:
        ratio = self.raftd / self.peers[peer]
        return ratio if self.unit in ("/s", "replies") else 1 / ratio


def record(path: Path, comparisons: list[Comparison], **details: object) -> None:
    """`details` are further fields of the file."""
    rows = [asdict(each) for each in comparisons]
    records.write(path, records.environment({"raftd": Programs.find().raftd}) | {"comparisons": rows} | details)


def recorded(name: str) -> list[Comparison]:
    return [Comparison(**each) for each in records.read(name)["comparisons"]]
