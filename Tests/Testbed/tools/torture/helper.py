"""A program of this folder in a process of its own, which answers each line of JSON with one."""

import json
import sys
from pathlib import Path
from select import select
from subprocess import PIPE

from testbed import children
from testbed.node import NodeFailure

ANSWER_SECONDS = 300.0


class Helper:
    """Its methods raise NodeFailure when it has ended, is silent, or reports a violation."""

    def __init__(self, name: str, settings: dict, log: Path):
        command = [sys.executable, "-B", str(Path(__file__).with_name(name)), json.dumps(settings)]
        self._name, self._log = name, log
        self._process = children.start(command, log, stdin=PIPE, stdout=PIPE)
        assert self._process.stdin and self._process.stdout
        self._orders, self._answers = self._process.stdin, self._process.stdout

    def kill(self) -> None:
        children.kill(self._process)

    def ask(self, order: dict) -> dict:
        self.check()
        try:
            self._orders.write(json.dumps(order).encode() + b"\n")
            self._orders.flush()
        except OSError as error:
            raise NodeFailure(f"{self._name} is gone: {error}; see {self._log}") from None
        return self.hear()

    def check(self) -> None:
        """Reads what it has said unasked."""
        if select([self._answers], [], [], 0)[0]:
            self.hear()

    def hear(self) -> dict:
        if not select([self._answers], [], [], ANSWER_SECONDS)[0]:
            raise NodeFailure(f"{self._name} does not answer within {ANSWER_SECONDS:.0f} s")
        line = self._answers.readline()
        if not line:
            raise NodeFailure(f"{self._name} ended; see {self._log}")
        document = json.loads(line)
        if "violation" in document:
            raise NodeFailure(document["violation"])
        return document
