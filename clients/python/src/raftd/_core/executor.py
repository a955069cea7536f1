# Generated from executor_async.py by scripts/lib/sync_client.py: edit that.

"""The executor of all operations."""

import time
from abc import ABC, abstractmethod
from collections.abc import Callable
from typing import Any, TypeVar

from .._base.tasks import run_blocking, shielded
from .._http.messages import Call
from .claims import Claim
from .steps import Cleanup, Fenced, Step, Steps, Task, Wait

T = TypeVar("T")


class Executor(ABC):
    """A subclass makes the calls. Only a transport also executes `Send` and `Queued`, of which a call consists."""

    @abstractmethod
    def call(self, call: Call[T], lease: Claim | str | None = None) -> T: ...

    def run(self, steps: Steps[T], execute: Callable[[Step], object] | None = None) -> T:
        """The result of the operation, which also gets a cancellation. `execute` replaces the method of this name."""
        execute = execute or self.execute
        try:
            step = next(steps)
            while True:
                try:
                    outcome = execute(step)
                except BaseException as error:
                    step = steps.throw(error)
                else:
                    step = steps.send(outcome)
        except StopIteration as end:
            result: T = end.value
            return result

    def execute(self, step: Step) -> Any:
        if isinstance(step, Call):
            return self.call(step)
        if isinstance(step, Fenced):
            return self.call(step.call, step.lease)
        if isinstance(step, Wait):
            time.sleep(step.seconds)
        elif isinstance(step, Task):
            step.run(self.run)
        elif isinstance(step, Cleanup):
            with shielded():
                self.call(step.call)
        else:
            assert callable(step)
            run_blocking(step)
        return None
