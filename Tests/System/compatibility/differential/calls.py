"""Generates calls of the clients' API of release 0.7, as JSON. Most options are omitted, so that their defaults count.

A call is a list of steps. Each step calls a method on the result of the one before, beginning with the client. The
recorders implement `job`, `events`, `stream`, `locked` and `swap`, whose syntax depends on the language."""

from random import Random
from typing import Any

Step = tuple[str, list[Any], dict[str, Any]]
"""The name of a method in Python, its arguments and its options."""
TEXTS = ["tea", "Green Tea", "", "café ☕", "two\n\nparagraphs "]
MESSAGES = [{"role": "user", "content": text} for text in TEXTS] + [{"nested": [1, 2.5, None, {"a": True}]}]
PIECES = [
    *TEXTS,
    {"type": "tool_call", "name": "clock", "call_id": "c1"},
    {"type": "tool_result", "call_id": "c1"},
    {"progress": 1},
]
ROUNDS = 3


def generate(seed: int) -> list[list[Step]]:
    """Each round has every kind of call, in random order. Few names are used, so that the calls affect each other."""
    random = Random(seed)
    calls = []
    for _ in range(ROUNDS):
        groups = _groups(random)
        random.shuffle(groups)
        calls += [call for group in groups for call in group]
    return calls


def _groups(random: Random) -> list[list[list[Step]]]:
    def step(method: str, *arguments: Any, **options: list[Any]) -> Step:
        chosen = {name: random.choice(values) for name, values in options.items() if random.random() < 0.2}
        return method, list(arguments), chosen

    def name() -> str:
        return random.choice(["ada/1", "ada/1", "ada/2", "ada/é %2F?", "adam"])

    def some(values: list[Any]) -> list[Any]:
        return random.choices(values, k=random.randrange(5))

    def reply() -> list[list[Step]]:
        chat = step("session", name())
        path = [chat, step("reply", f"r{random.randrange(20)}")]
        start = step("start", append=[some(MESSAGES)], keep_partial=[True], truncate=[0], set=[state], **guards)
        job = step("job", some(PIECES), random.choice(["return", "return", "raise"]))
        stop = step("stop", *random.choice([[], ["enough"]]))
        ending = [*random.choice([[job], [job, job], [job, stop], [stop, job]]), step("read"), step("events")]
        return [[*path, start], [chat, step("info")], *([*path, each] for each in ending)]

    text, message, prefix = random.choice(TEXTS), random.choice(MESSAGES), random.choice(["ada", "ada/", "ada/1"])
    state = {"title": text}
    guards: dict[str, list[Any]] = {"if_revision": [0, 1], "if_exists": [True]}
    ttls = [3600, 3600, -1]
    client = [
        step("put", name(), text, expected_revision=[0, 1], ttl=ttls),
        step("put", random.choice(["", name()]), random.choice([text, None])),
        step("get", name()),
        step("swap", name(), text),
        step("delete", name(), expected_revision=[1]),
        step("delete_prefix", name()),
        step("list", prefix),
        step("locked", name(), message, ttl=ttls, value=TEXTS),
        step("sessions", prefix, order=["changed", "unknown"]),
        step("session_details", prefix, state=[True]),
        step("search_sessions", random.choice(["tea", "tea green", "cafe", "user"]), prefix),
        step("delete_sessions", name()),
    ]
    session = [
        step("append", "x = 1", name(), expected_index=[0, 1], meta=[state], tags=[state]),
        step("append", message),
        step("append_message", message, id=["m1"], ttl=ttls, **guards),
        step("write", append=[some(MESSAGES)], truncate=[0, 9], set=[state], unset=[["title"]], ttl=ttls, **guards),
        step("replace", some(MESSAGES), start=[1], **guards),
        step("stream", some(PIECES), ttl=ttls),
        step("read", last=[1], empty_if_absent=[True, False]),
        step("entries", newest_first=[True], contains=["tea"]),
        step("fork", f"ada/{random.randrange(9)}", through=[0, 9]),
        step("trim", random.randrange(3)),
        step("delete", if_revision=[0, 1]),
        *map(step, ["pop", "latest", "info", "renew", random.choice(["stop", "close"])]),
    ]
    heap = [
        step("write", {"bytes": text}, content_type=["text/plain"], expected_revision=[0]),
        step("compose", [name()] * 2),
        step("read", start=[1, 99]),
        *map(step, ["info", "tags", "delete"]),
    ]
    calls = [[each] for each in client]
    calls += [[step("session", name()), each] for each in session] + [[step("heap", name()), each] for each in heap]
    return [[call] for call in calls] + [reply(), reply()]
