"""Finds the methods of a client, and calls them with arguments that are chosen by the names of their parameters."""

import asyncio
import re
from collections.abc import Callable
from inspect import Parameter, getmembers, isawaitable, isclass, isfunction, signature
from pathlib import Path
from typing import Any, Protocol

import raftd

from .data import Data, known_conditions


class Caller(Protocol):
    def methods(self) -> list[str]:
        """As `Class.method`."""

    def spellings(self, condition: str) -> list[str]: ...

    def prepare(self, method: str, data: Data) -> None:
        """Creates the object that has the method."""

    def call(self, options: dict[str, Any]) -> str:
        """Returns "done", "rejected" for a TypeError, or the name of a RaftdError."""


class PythonCaller:
    def __init__(self, client: Any, runner: asyncio.Runner, leases: dict[str, raftd.Lease]):
        self.client = client
        self.runner = runner
        self.leases = leases

    def methods(self) -> list[str]:
        """Those that have a parameter for some condition. For the others, Python itself rejects them all."""
        conditions = known_conditions()
        found = {
            f"{owner.removeprefix('Async')}.{name}"
            for owner, exported in getmembers(raftd, isclass)
            for name, method in getmembers(exported, isfunction)
            if not name.startswith("_")
            for each in signature(method).parameters.values()
            if each.kind == Parameter.VAR_KEYWORD or (each.name in conditions and each.default is not Parameter.empty)
        }
        return sorted(found | {"Session.append of a message", "Heap.delete of tags"})

    def spellings(self, condition: str) -> list[str]:
        return [condition]

    def prepare(self, method: str, data: Data) -> None:
        owner, name = method.split()[0].split(".")
        log = self.client.session(data.name)
        owners = {"Client": self.client, "Session": log, "Heap": self.client.heap(data.name), "Reply": log.reply("r")}
        owners["Queue"] = self.client.queue(data.prefix.removesuffix("/"))
        self.method = getattr(owners[owner], name)
        known = data.arguments() | {"source": b"new", "then": [raftd.Put(data.name, "new")]}
        usual = {name: known[name] for name in signature(self.method).parameters if name in known}
        forms: dict[str, dict[str, Any]] = {
            "Session.append of a message": {"code": known["message"]},
            "Heap.delete of tags": {"keys": ["old"]},
        }
        self.arguments = forms.get(method, usual)

    def call(self, options: dict[str, Any]) -> str:
        options = {name: self.leases.get(value, value) for name, value in options.items()}
        try:
            result = self.method(**self.arguments, **options)
            if isinstance(self.client, raftd.AsyncClient):
                self.runner.run(_finish(result))
            elif hasattr(result, "__enter__"):
                with result:
                    pass
        except TypeError:
            return "rejected"
        except raftd.RaftdError as error:
            return type(error).__name__
        return "done"


async def _finish(result: Any) -> None:
    if isawaitable(result):
        await result
    else:
        async with result:
            pass


class JavaScriptCaller:
    """Runs caller.mjs. It also fails if a call sends a request before its TypeError."""

    def __init__(self, run: Callable[..., Any]):
        self.run = run
        module = Path(__file__).with_name("caller.mjs").as_uri()
        run("globalThis.caller = await (await import(module)).Caller.start(client)", module=module)

    def methods(self) -> list[str]:
        return list(self.run("return caller.methods()"))

    def spellings(self, condition: str) -> list[str]:
        return sorted({condition, re.sub(r"_(.)", lambda match: match[1].upper(), condition)})

    def prepare(self, method: str, data: Data) -> None:
        self.run("await caller.prepare(method, root, known)", method=method, root=data.prefix, known=data.arguments())

    def call(self, options: dict[str, Any]) -> str:
        return str(self.run("return await caller.call(options)", options=options))
