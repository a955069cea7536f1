"""Time that is a number, and what a client does in it without a network."""

from collections.abc import Callable
from typing import TypeVar

from raftd._addresses import PROBE
from raftd._attempts import Attempts, Reply, Send
from raftd._messages import Answer
from servers import PROBED

T = TypeVar("T")


class Clock:
    now = 100.0

    def __call__(self) -> float:
        return self.now


def carry_out(attempts: Attempts[T], clock: Clock, send: Callable[[Send], Reply]) -> T:
    """What a transport does. `send` moves the clock on by the time that a reply takes. Every address is raftd's."""
    reply: Reply = None
    while True:
        try:
            step = attempts.send(reply)
        except StopIteration as end:
            result: T = end.value
            return result
        if isinstance(step, Send) and step.request is PROBE:
            reply = Answer(PROBED.status, {}, PROBED.body)
        elif isinstance(step, Send):
            reply = send(step)
        else:
            clock.now += step.seconds
            reply = None
