"""Processes whose output a test reads."""

import os
import select
import signal
import subprocess
import time
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple
from uuid import uuid4

from testbed import children
from testbed.programs import c_compiler


def read_some(source, seconds):
    """The next bytes of a pipe or socket: empty at its end, None if none come in time."""
    poll = select.poll()
    poll.register(source, select.POLLIN)
    return os.read(source.fileno(), 1 << 16) if seconds > 0 and poll.poll(1000 * seconds) else None


def environment_of(pid):
    """Waits for an exec in progress, during which the kernel reports an empty environment."""
    for _ in range(6000):
        if environment := Path(f"/proc/{pid}/environ").read_bytes():
            return environment
        stat = Path(f"/proc/{pid}/stat").read_bytes().rpartition(b")")[2].split()
        size, code_start, start, end = (int(stat[field - 3]) for field in (23, 26, 50, 51))  # See proc_pid_stat(5).
        if size == 0 or (code_start != 0 and start == end):
            break
        time.sleep(0.01)
    return b""


class Command:
    """Its stdout and stderr come through one pipe. `options` are Popen's."""

    def __init__(self, *words, **options):
        options = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT} | options
        self._tag = f"COMMAND_{uuid4().hex}"
        options["env"] = (options.get("env") or os.environ) | {self._tag: "1"}
        self.process = children.start([str(word) for word in words], **options)
        self._read = b""

    @property
    def output(self):
        """What the waits have read so far."""
        return self._read.decode(errors="replace")

    def wait_for(self, text, seconds=60):
        deadline = time.monotonic() + seconds
        while text not in self.output:
            assert self._read_more(deadline), f"it ended without printing {text!r}:\n{self.output}"

    def wait(self, seconds=60):
        """Until the pipe has no writer left. Returns the exit status."""
        deadline = time.monotonic() + seconds
        while self._read_more(deadline):
            pass
        return self.process.wait(seconds)

    def close(self):
        """Kills it and all its descendants, unless it was waited for."""
        if self.process.returncode is None:
            with suppress(ProcessLookupError):
                os.killpg(self.process.pid, signal.SIGKILL)
            self.process.wait()
            while self._kill_tagged():
                time.sleep(0.01)
        self.process.stdout.close()

    def _kill_tagged(self):
        """Descendants inherit the tag, also those that leave the process group or lose their parent."""
        found = False
        for pid in filter(str.isdigit, os.listdir("/proc")):
            with suppress(OSError):
                if self._tag.encode() in environment_of(pid):
                    os.kill(int(pid), signal.SIGKILL)
                    found = True
        return found

    def _read_more(self, deadline):
        data = read_some(self.process.stdout, deadline - time.monotonic())
        assert data is not None, f"timed out; it printed:\n{self.output}"
        self._read += data
        return data != b""


class Outcome(NamedTuple):
    status: int
    output: str


def run(*words, seconds=60, **options):
    command = Command(*words, **options)
    try:
        return Outcome(command.wait(seconds), command.output)
    finally:
        command.close()


def output_of(*words, **options):
    """The output of a command that must succeed."""
    status, output = run(*words, **options)
    assert status == 0, f"exit status {status}:\n{output}"
    return output


def shared_library(source, folder):
    """Compiles C for LD_PRELOAD."""
    (folder / "preloaded.c").write_text(source)
    output_of(c_compiler(), "-shared", "-fPIC", "-o", "preloaded.so", "preloaded.c", "-ldl", cwd=folder)
    return folder / "preloaded.so"
