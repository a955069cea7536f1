"""With a false condition a write changes nothing. With a true one it happens, or raises TypeError.

A method counts as a write if it changes the data, so a new one needs no entry here. One that cannot be called fails."""

import asyncio
from collections.abc import Iterator
from random import Random

import pytest
from javascript_actor import javascript
from raftd import AsyncClient, Client
from testbed.node import Node

from .callers import Caller, JavaScriptCaller, PythonCaller
from .data import HELD, RELEASED, Data, known_conditions

INVISIBLE = {"Client.purge", "Session.renew", "Writer.flush", "Writer.write", "Reply.write"}
"""A snapshot does not show these writes, or only later."""
LOCKS = {"purge", "lease", "exclusive", "release"}
"""They change no data."""
NODE_JS = pytest.mark.debian("nodejs")


@pytest.fixture(scope="module")
def observer(node: Node) -> Iterator[Client]:
    with Client(node.url, timeout=50) as client:
        client.heap("part").write(b"part")
        yield client


@pytest.fixture
def caller(request: pytest.FixtureRequest, node: Node, observer: Client) -> Iterator[Caller]:
    if request.param == "javascript":
        with javascript(node.url) as run:
            yield JavaScriptCaller(run)
        return
    with observer.lease("released", ttl=3600) as released:
        pass
    with observer.lease("held", ttl=3600) as held, asyncio.Runner() as runner:
        client = AsyncClient(node.url, timeout=50)
        yield PythonCaller(client if request.param == "asyncio" else observer, runner, {HELD: held, RELEASED: released})
        runner.run(client.close())


class Trial:
    """Calls one method. It replaces the data whenever a call has written."""

    def __init__(self, caller: Caller, observer: Client, method: str, exists: bool = True):
        self.caller = caller
        self.observer = observer
        self.method = method
        self.exists = exists
        self.reset()

    def reset(self) -> None:
        self.data = Data(self.observer, self.exists)
        self.caller.prepare(self.method, self.data)
        self.before = self.data.snapshot()
        self.values = self.data.values(self.method) if self.exists else {}

    def call(self, options: dict[str, object]) -> tuple[str, bool]:
        """Returns the outcome, and whether it wrote."""
        outcome = self.caller.call(options)
        if outcome == "rejected" and isinstance(self.caller, JavaScriptCaller):
            return outcome, False  # It has sent no request.
        wrote = self.data.snapshot() != self.before or (outcome == "done" and self.exists and self.method in INVISIBLE)
        if wrote:
            self.reset()
        return outcome, wrote


def violations(trial: Trial, names: dict[str, str]) -> Iterator[tuple[str, str]]:
    """`names` maps each spelling to its condition. Yields a spelling and what is wrong with it."""
    outcomes = {}
    for name, condition in names.items():
        assert condition in trial.values, f"the reference names {condition}: add it to data.py"
        outcomes[name], wrote = trial.call({name: trial.values[condition][0]})
        if (outcomes[name], wrote) not in [("done", True), ("rejected", False)]:
            yield name, f"true, but the outcome is {outcomes[name]}, and wrote is {wrote}"
        for value in trial.values[condition][1:]:
            outcome, wrote = trial.call({name: value})
            if wrote or outcome == "done":
                yield name, f"{value} is ignored"
    if outcomes.get("ifRevision") != outcomes.get("expectedRevision"):
        yield "expectedRevision", "differs from ifRevision"
    absent = Trial(trial.caller, trial.observer, trial.method, exists=False)
    for name in trial.caller.spellings("if_exists"):
        # An object such as a writer has created its target.
        if not absent.before and absent.call({name: True})[1]:
            yield name, "is ignored"


def check(caller: Caller, observer: Client, methods: list[str]) -> int:
    """Returns the number of writes."""
    names = {name: condition for condition in known_conditions() for name in caller.spellings(condition)}
    writes = 0
    found: dict[str, str] = {}
    for method in methods:
        trial = Trial(caller, observer, method)
        outcome, wrote = trial.call({})
        assert outcome == "done", f"{method} needs other arguments"
        if wrote:
            writes += 1
            found |= {f"{method} with {name}": problem for name, problem in violations(trial, names)}
    print(f"{writes} writes and {len(names)} conditions: {writes * len(names)} pairs, {len(found)} wrong")
    assert not found, "\n".join(f"{pair}: {problem}" for pair, problem in found.items())
    return writes


@pytest.mark.extended
@pytest.mark.parametrize("caller", ["blocking", "asyncio", pytest.param("javascript", marks=NODE_JS)], indirect=True)
def test_every_write(caller: Caller, observer: Client) -> None:
    assert check(caller, observer, caller.methods()) >= 26


@pytest.mark.ci
@NODE_JS
@pytest.mark.parametrize("caller", ["blocking", "javascript"], indirect=True)
def test_some_writes(caller: Caller, observer: Client, random: Random) -> None:
    # The others may hold a lease with the default TTL, which a busy machine could lose.
    methods = [method for method in caller.methods() if method.split(".")[1] not in {*LOCKS, "writer", "run"}]
    check(caller, observer, ["Client.put", *random.sample(methods, 3)])


@NODE_JS
@pytest.mark.parametrize("caller", ["javascript"], indirect=True)
def test_every_method_rejects_an_unknown_option(caller: JavaScriptCaller, observer: Client, random: Random) -> None:
    outcomes = {}
    for method in caller.methods():
        caller.prepare(method, Data(observer))
        outcomes[method] = caller.call({f"own{random.randrange(1000)}": random.choice([1, "text", False, None])})
    assert {method: outcome for method, outcome in outcomes.items() if outcome != "rejected"} == {}
