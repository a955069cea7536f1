"""raftd on stdin and stdout."""

import os
import socket
from pathlib import Path
from uuid import uuid4

from testbed import children
from testbed.support.commands import read_some


def pipes():
    """The descriptors to read from and to write to."""
    return os.pipe()


def sockets():
    """The same as a pair of sockets, as Node.js makes them."""
    return tuple(end.detach() for end in socket.socketpair())


class StdioNode:
    """`stdin` and `stdout` are pairs like those of `pipes`, which it takes over. The test's end may be None."""

    def __init__(self, raftd, folder, stdin, stdout, flags):
        self._log = folder / f"{uuid4()}.log"
        self._read = bytearray()
        command = [raftd, "--session-db-path", folder, *flags]
        self.process = children.start(command, self._log, stdin=stdin[0], stdout=stdout[1])
        for end in {stdin[0], stdout[1]}:
            os.close(end)
        self.input = stdin[1] and os.fdopen(stdin[1], "w")
        self.output = stdout[0] and os.fdopen(stdout[0], "rb")

    def close(self):
        children.kill(self.process)
        for end in filter(None, (self.input, self.output)):
            end.close()

    def say(self, text):
        self.input.write(text)
        self.input.flush()

    def line(self):
        while b"\n" not in self._read:
            assert self._read_more(), "stdout ended"
        line, _, self._read = self._read.partition(b"\n")
        return line.decode()

    def rest(self):
        """Its stdout up to the end."""
        while self._read_more():
            pass
        return self._read.decode()

    def wait(self):
        return self.process.wait(60)

    @property
    def logged(self):
        return self._log.read_text()

    @property
    def bytes_read(self):
        """From stdin and all files together."""
        return int(Path(f"/proc/{self.process.pid}/io").read_text().split()[1])

    def _read_more(self):
        data = read_some(self.output, 60)
        assert data is not None, "stdout is silent"
        self._read += data
        return data != b""
