"""Slows the monotonic clock of nodes that run under callgrind.

A node ends each part of a turn after 5 ms. Under callgrind that is the time of one or two requests, so the node would
form no batches, and its counts would depend on how busy the machine is.
"""

from pathlib import Path

from benchmarks.loadgen.compiler import compile_c


class SlowClock:
    def __init__(self, folder: Path):
        library = folder / "slow_clock.so"
        compile_c(library, [Path(__file__).with_suffix(".c")], "-shared", "-fPIC")
        self._switch = folder / "slow_clock.switch"
        self._switch.write_bytes(b"\0")
        self.launcher = ("env", f"LD_PRELOAD={library}", f"SLOW_CLOCK_SWITCH={self._switch}")
        """The command that runs another with this clock. It keeps real time until `engage`."""

    def engage(self) -> None:
        """Cannot be undone. Timers hardly advance afterwards, so nodes must be killed rather than stopped."""
        # In place: the processes have mapped the file.
        with self._switch.open("r+b") as switch:
            switch.write(b"\1")
