"""Runs cases one after the other, and judges each."""

import asyncio
import shutil
import time
from collections.abc import Awaitable, Callable
from functools import partial
from pathlib import Path

from testbed.node import NodeFailure
from testbed.programs import Programs

from . import state, tables
from .case import Bench, Case
from .client import Client, Scope
from .meters import HISTOGRAM, PeakMemory, cpu_seconds
from .nodes import Nodes
from .outcomes import Unexpected, require
from .report import Result
from .state import Scale

LARGEST_GROWTH = 30
"""Of CPU time, for ten times the size. Linear work gives 10, quadratic work 100."""
DEADLINE_SECONDS = 240
"""Only ends a case that hangs: nothing is judged by elapsed time."""
NOISE_SECONDS = 0.02
"""For each node. A smaller CPU time counts as this."""


class Runner:
    def __init__(self, programs: Programs, folder: Path, scale: Scale, seed: int, turn_limit: int):
        self.results: list[Result] = []
        self._turn_limit = turn_limit
        self._programs = programs
        self._folder = folder
        self._scale = scale
        self._seed = seed
        self._is_settled = True
        self._nodes = Nodes(programs, folder / "cluster", scale)

    async def run(self, cases: list[Case]) -> None:
        try:
            await self._judge("(fill)", self._fill)
            for case in cases:
                await self._recover()
                await self._judge(case.name, partial(self._measure, case))
        finally:
            self._discard()

    async def _fill(self, result: Result) -> None:
        nodes = self._nodes
        nodes.start()
        if HISTOGRAM not in nodes.leader.get("/metrics").text:
            result.problems.append(f"/metrics lacks {HISTOGRAM}: this raftd does not measure its turns")
        client = Client(Scope(), nodes.leader.client_port)
        await state.fill_keys(client, self._scale)
        await state.fill_sessions(client)
        await state.fill_heaps(client, self._scale)
        await nodes.hold_watches()

    async def _measure(self, case: Case, result: Result) -> None:
        size = case.size(self._scale)
        if case.grows:
            result.growth = await self._growth(case, size)
            if result.growth > LARGEST_GROWTH:
                # Background work, such as a snapshot, may have coincided with the larger run.
                result.growth = min(result.growth, await self._growth(case, size))
            require(result.growth <= LARGEST_GROWTH, f"10 times the size takes {result.growth:.0f} times the CPU time")
        else:
            await self._once(case, size)
        if case.ends_watches:
            await self._nodes.hold_watches()
        require(self._nodes.are_watches_held, "watches that were held open have ended")

    async def _growth(self, case: Case, size: int) -> float:
        small = await self._once(case, size // 10)
        return await self._once(case, size) / max(small, NOISE_SECONDS * self._scale.nodes)

    async def _once(self, case: Case, size: int) -> float:
        """Returns the CPU time of the nodes."""
        nodes = self._nodes
        scope = Scope()
        bench = Bench(nodes, scope, f"{self._seed} {case.name}")
        before = cpu_seconds(nodes.members)
        try:
            await case.body(bench, size)
        finally:
            scope.close()
        await nodes.settle()
        unused = [row for row in case.covers if not tables.was_requested(row, scope.requested)]
        require(not unused, f"it claims to cover {unused}, but sent no such request")
        return bench.measured_seconds or cpu_seconds(nodes.members) - before

    async def _judge(self, name: str, work: Callable[[Result], Awaitable[None]]) -> None:
        nodes = self._nodes
        result = Result(name, self._turn_limit)
        began = time.monotonic()
        cpu_before = cpu_seconds(nodes.members)
        memory = PeakMemory(nodes.cluster.running)
        try:
            async with asyncio.timeout(DEADLINE_SECONDS):
                await work(result)
        except TimeoutError:
            result.problems.append(f"it did not end within {DEADLINE_SECONDS} s")
        except (Unexpected, NodeFailure) as failure:
            result.problems.append(str(failure))
        except Exception as failure:
            # Such as a refused connection, or a response that lacks a field.
            result.problems.append(repr(failure))
        await self._check_nodes(result)
        result.turns = [turn for log in nodes.logs for turn in log.new_turns(name)]
        result.seconds = time.monotonic() - began
        result.cpu_seconds = max(0, cpu_seconds(nodes.members) - cpu_before)
        result.memory_peak, result.memory_growth = memory.peak_and_growth(nodes.cluster.running)
        self.results.append(result)
        print("\n".join(result.lines()), flush=True)

    async def _check_nodes(self, result: Result) -> None:
        nodes = self._nodes
        term = nodes.term
        self._is_settled = False
        try:
            await nodes.settle()
            nodes.find_leader()
            self._is_settled = True
        except NodeFailure as failure:
            result.problems.append(f"the cluster did not settle: {str(failure).splitlines()[0]}")
        for node in nodes.all:
            if node.is_expected and not node.is_running:
                node.is_expected = False
                result.problems.insert(0, f"{node.node_id} aborted with {node.process.returncode}, see {node.log}")
        # The short run shares its machine, where a starved node may cause an election.
        if nodes.term != term and not self._scale.is_short:
            result.problems.append(f"an election: the term went from {term} to {nodes.term}")

    async def _recover(self) -> None:
        """Keeps a failure from affecting later cases."""
        if not self._is_settled:
            # A restart might replay the entry that has stopped a node.
            self._discard()
            self._nodes = Nodes(self._programs, self._folder / f"cluster-{len(self.results)}", self._scale)
            await self._judge("(fill)", self._fill)
        elif not self._nodes.are_watches_held:
            await self._judge("(reopen watches)", lambda _: self._nodes.hold_watches())

    def _discard(self) -> None:
        """Only the logs are worth keeping: the data takes gigabytes, and the seed reproduces it."""
        self._nodes.kill()
        for node in self._nodes.all:
            shutil.rmtree(node.directory, ignore_errors=True)
