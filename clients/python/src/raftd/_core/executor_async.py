"""The executor of all operations."""

import asyncio
from abc import ABC, abstractmethod
from collections.abc import Awaitable, Callable
from typing import Any, TypeVar

from .._base.tasks_async import run_blocking, shielded
from .._http.messages import Call
from .claims import Claim
from .steps import Cleanup, Fenced, Step, Steps, Task, Wait

T = TypeVar("T")


class AsyncExecutor(ABC):
    """A subclass makes the calls. Only a transport also executes `Send` and `Queued`, of which a call consists."""

    @abstractmethod
    async def call(self, call: Call[T], lease: Claim | str | None = None) -> T: ...

    async def run(self, steps: Steps[T], execute: Callable[[Step], Awaitable[object]] | None = None) -> T:
        """The result of the operation, which also gets a cancellation. `execute` replaces the method of this name."""
        execute = execute or self.execute
        try:
            step = next(steps)
            while True:
                try:
                    outcome = await execute(step)
                except BaseException as error:
                    step = steps.throw(error)
                else:
                    step = steps.send(outcome)
        except StopIteration as end:
            result: T = end.value
            return result

    async def execute(self, step: Step) -> Any:
        if isinstance(step, Call):
            return await self.call(step)
        if isinstance(step, Fenced):
            return await self.call(step.call, step.lease)
        if isinstance(step, Wait):
            await asyncio.sleep(step.seconds)
        elif isinstance(step, Task):
            await step.arun(self.run)
        elif isinstance(step, Cleanup):
            with shielded():
                await self.call(step.call)
        else:
            assert callable(step)
            await run_blocking(step)
        return None
