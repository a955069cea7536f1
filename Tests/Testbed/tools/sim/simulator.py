"""The program that runs the seeds."""

import json
import os
import re
import signal
import subprocess
from dataclasses import dataclass
from pathlib import Path

CPU_SECONDS_PER_SEED = 120
"""A run of one seed takes about five; beyond this it hangs. It never waits, and may get little of a busy machine."""
BACKTRACE = "enable=yes,color=no,interactive=no,threads=crashed,images=none,limit=16"


@dataclass(frozen=True)
class Failure:
    seed: int
    reason: str


@dataclass(frozen=True)
class Simulator:
    program: Path
    nodes: str

    def run(self, seed: int, runs: int, skip: str = "") -> dict[str, dict[str, int]] | Failure:
        """Runs consecutive seeds. Returns what they add up to, or the first one that fails."""
        options = f"--seed {seed} --runs {runs} --nodes {self.nodes} --faults --json"
        command = [str(self.program), "run", *options.split()]
        if skip:
            command += ["--skip", skip]
        done = subprocess.run(
            ["prlimit", f"--cpu={CPU_SECONDS_PER_SEED * runs}:", "--core=0", *command],
            capture_output=True,
            text=True,
            env=os.environ | {"SWIFT_BACKTRACE": BACKTRACE},
        )
        if done.returncode == 0:
            return json.loads(done.stdout.splitlines()[-1])
        return Failure(self.last_seed(done.stderr), self.reason(done))

    def plan(self, seed: int) -> dict[int, str]:
        """The faults of a seed, by number."""
        command = [str(self.program), "plan", "--seed", str(seed), "--nodes", self.nodes]
        lines = subprocess.run(command, capture_output=True, text=True, check=True).stdout.splitlines()
        return {int(line.split(".", 1)[0]): line for line in lines}

    @staticmethod
    def reason(done: subprocess.CompletedProcess[str]) -> str:
        if done.returncode == -signal.SIGXCPU:
            return "it does not come to an end"
        for line in done.stdout.splitlines():
            if "VIOLATION" in line:
                return line.split("VIOLATION: ", 1)[1]
        # An optimised program does not say which precondition was broken, but where.
        if place := re.search(r"(?:Sources|Tests/Simulator)/\S+\.swift:\d+", done.stderr):
            return f"a precondition is broken at {place[0]}"
        return f"raftsim ended with status {done.returncode}: {done.stderr.strip().splitlines()[-1]}"

    @staticmethod
    def last_seed(errors: str) -> int:
        """The run that was under way: it is named before it begins."""
        named = [line for line in errors.splitlines() if line.startswith("running: ")]
        if not named:
            raise SystemExit(f"raftsim does not begin: {errors.strip()}")
        words = named[-1].split()
        return int(words[words.index("--seed") + 1])
