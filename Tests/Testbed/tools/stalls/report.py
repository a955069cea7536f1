"""The results of cases, and how they are printed."""

from dataclasses import dataclass, field

from .meters import Turn

LISTED_MILLISECONDS = 50
HEADING = f"{'case':42} {'':6} {'time':>7} {'CPU':>8} {'longest turn':>12} {'peak RSS, MiB':>13} {'10 N/N':>6}"


@dataclass
class Result:
    case: str
    turn_limit: int
    """The longest turn that passes, in milliseconds."""
    problems: list[str] = field(default_factory=list)
    turns: list[Turn] = field(default_factory=list)
    seconds: float = 0.0
    cpu_seconds: float = 0.0
    memory_peak: int = 0
    memory_growth: int = 0
    growth: float | None = None

    @property
    def violations(self) -> list[str]:
        too_long = [turn for turn in self.turns if turn.milliseconds > self.turn_limit]
        turns = [f"{_describe(max(too_long))} ({len(too_long)} above {self.turn_limit} ms)"] if too_long else []
        return [f"{self.case}: {problem}" for problem in turns + self.problems]

    def lines(self) -> list[str]:
        longest = f"{max(self.turns).milliseconds:.0f} ms" if self.turns else "-"
        growth = "" if self.growth is None else f"{self.growth:.1f}x"
        line = (
            f"{self.case:42} {'FAILED' if self.violations else 'ok':6} {self.seconds:5.1f} s {self.cpu_seconds:6.2f} s "
            f"{longest:>12} {self.memory_peak >> 20:6} {self.memory_growth >> 20:+6} {growth:>6}"
        )
        return [line.rstrip(), *(f"  VIOLATION: {violation}" for violation in self.violations)]


def summary(results: list[Result]) -> list[str]:
    turns = sorted((turn for result in results for turn in result.turns), reverse=True)
    groups: dict[tuple[str, str], list[Turn]] = {}
    for turn in turns:
        if turn.milliseconds > LISTED_MILLISECONDS:
            groups.setdefault((turn.case, turn.activity), []).append(turn)
    lines = ["", f"Turns above {LISTED_MILLISECONDS} ms, the longest of each case and activity:"]
    lines += [f"{_row(group[0])} ({len(group)} in all)" for group in groups.values()] or ["  none"]
    return [*lines, "", "The ten longest turns:", *([_row(turn) for turn in turns[:10]] or ["  none was logged"])]


def _describe(turn: Turn) -> str:
    return f"a turn of {turn.milliseconds:.0f} ms on {turn.node}, mostly in {turn.activity}"


def _row(turn: Turn) -> str:
    return f"  {turn.case:42} {turn.node} {turn.milliseconds:7.1f} ms  {turn.activity}"
