"""Runs the smoke tests in one runtime. Its argument is a JSON object of settings. Exit status 1 if a test fails.

The order of imports is under test, so the top of this file imports nothing that gevent or eventlet patches."""

import faulthandler
import json
import re
import sys
import traceback
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from types import ModuleType
from typing import Any

CALL_SECONDS = 40
FREEZE_SECONDS = 60
"""A test that takes longer ends the process, with the stack of each thread."""
CLIENTS = ("client", "tls_client", "named_client", "two_address_client")

settings = json.loads(sys.argv[1])
runtime, _, patch_time = settings["runtime"].partition(":")
failures: list[str] = []


def run_blocking() -> None:
    patch_at("before-import")
    import raftd

    patch_at("after-import")
    clients = create_clients(raftd.Client)
    patch_at("after-client")
    import time

    module = load_tests(is_blocking=True)
    setup = module.Setup(*clients, settings["node_pid"], settings["prefix"], time.sleep, in_threads)
    for name, test in tests_of(module):
        with reporting(name):
            test(setup)
    for client in clients:
        client.close()


def run_async() -> None:
    import asyncio

    import raftd

    async def in_tasks(*functions: Callable[[], Any]) -> list[Any]:
        return await asyncio.gather(*(function() for function in functions))

    async def run_tests() -> None:
        if runtime.endswith("eager"):
            asyncio.get_running_loop().set_task_factory(vars(asyncio)["eager_task_factory"])
        clients = create_clients(raftd.AsyncClient)
        module = load_tests(is_blocking=False)
        setup = module.Setup(*clients, settings["node_pid"], settings["prefix"], asyncio.sleep, in_tasks)
        for name, test in tests_of(module):
            with reporting(name):
                await test(setup)
        for client in clients:
            await client.close()

    with asyncio.Runner(loop_factory=uvloop_loop if runtime.startswith("uvloop") else None) as runner:
        runner.run(run_tests())


def patch_at(moment: str) -> None:
    if moment != patch_time:
        return
    if runtime == "gevent":
        from gevent import monkey

        monkey.patch_all()
    else:
        import eventlet

        eventlet.monkey_patch()


def uvloop_loop() -> Any:
    import socket

    import uvloop

    class Loop(uvloop.Loop):
        async def getaddrinfo(self, host: Any, port: Any, **options: Any) -> Any:
            """libuv's resolver would bypass `add_second_address`."""
            if f"http://{host}:{port}" == settings["two_address_client"]:
                return socket.getaddrinfo(host, port, **options)
            return await super().getaddrinfo(host, port, **options)

    return Loop()


def create_clients(kind: Callable[..., Any]) -> list[Any]:
    authorities = {"tls_client": settings["authority"]}
    return [kind(settings[name], authority=authorities.get(name), timeout=CALL_SECONDS) for name in CLIENTS]


def add_second_address() -> None:
    """On the port of `two_address_client`, localhost also resolves to the node's address."""
    import socket

    resolve = socket.getaddrinfo

    def resolve_both(host: Any, port: Any, family: int = 0, type: int = 0, proto: int = 0, flags: int = 0) -> Any:
        is_target = f"http://{host}:{port}" == settings["two_address_client"] and not flags & socket.AI_NUMERICHOST
        hosts = settings["addresses"] if is_target else [host]
        return [info for each in hosts for info in resolve(each, port, family, type, proto, flags)]

    vars(socket)["getaddrinfo"] = resolve_both


def in_threads(*functions: Callable[[], Any]) -> list[Any]:
    """In a patched process, these are green threads."""
    from threading import Thread
    from time import sleep

    results: dict[int, Any] = {}
    errors: list[Exception] = []

    def call(index: int) -> None:
        try:
            results[index] = functions[index]()
        except Exception as error:
            errors.append(error)

    for index in range(len(functions)):
        Thread(target=call, args=(index,), daemon=True).start()
    # After an error, the others may never end.
    while len(results) < len(functions) and not errors:
        sleep(0.02)
    if errors:
        raise errors[0]
    return [results[index] for index in range(len(functions))]


def load_tests(*, is_blocking: bool) -> Any:
    add_second_address()
    path = Path(__file__).with_name("smoke_tests.py")
    source = re.sub(r"\b(async|await) ", "", path.read_text()) if is_blocking else path.read_text()
    module = sys.modules[path.stem] = ModuleType(path.stem)
    exec(compile(source, path, "exec"), vars(module))
    return module


def tests_of(module: ModuleType) -> list[tuple[str, Any]]:
    return [(name, test) for name, test in vars(module).items() if name.startswith("test_")]


@contextmanager
def reporting(name: str) -> Iterator[None]:
    print(f"started: {name}", flush=True)
    # Its watchdog is a native thread, which also runs when the interpreter is blocked.
    faulthandler.dump_traceback_later(FREEZE_SECONDS, exit=True)
    try:
        yield
    except Exception as error:
        traceback.print_exc()
        print(f"failed: {name}: {error!r:.200}", flush=True)
        failures.append(name)


if __name__ == "__main__":
    faulthandler.dump_traceback_later(FREEZE_SECONDS, exit=True)
    if runtime in ("threads", "gevent", "eventlet"):
        run_blocking()
    else:
        run_async()
    print("started: exit", flush=True)
    sys.exit(1 if failures else 0)
