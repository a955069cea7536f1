"""RaftdSessionService against ADK's SQLite backend, under random operations."""

from collections import Counter
from datetime import UTC, datetime
from itertools import count

from google.adk.errors import StaleSessionError
from google.adk.errors.already_exists_error import AlreadyExistsError
from google.adk.errors.session_not_found_error import SessionNotFoundError
from google.adk.events import Event, EventActions
from google.adk.platform.time import reset_time_provider, set_time_provider
from google.adk.sessions.base_session_service import GetSessionConfig
from google.adk.sessions.sqlite_session_service import SqliteSessionService
from google.genai.types import Content, Part

from .adk import services

OPERATIONS = 600
APPS = ["a", "a/b"]
USERS = ["b", "b/c", "", "ü%2F"]
SESSIONS = ["c", " c ", "..", "c/d?e#f"]
NAMES = [scope + name for scope in ("", "app:", "user:", "temp:") for name in ("x", "x/y", "", "ü")]
VALUES = [None, True, 0.1 + 0.2, -(2**62), "", "é\n😀", [1, [None]], {"a": {"b": None}}, {"c": 1}, {"$json": "1"}]
VALUES += [b"\xff", datetime(2026, 1, 2, tzinfo=UTC)]
ERRORS = (AlreadyExistsError, SessionNotFoundError, StaleSessionError)


class Operations:
    """Each returns a function of a service and of the Session objects that were read from it, which may be stale."""

    def __init__(self, random):
        self.random = random
        self.now = 0.0
        self.ids = count()

    def place(self):
        return {"app_name": self.random.choice(APPS), "user_id": self.random.choice(USERS)}

    def state(self):
        return {name: self.random.choice(VALUES) for name in self.random.sample(NAMES, self.random.randrange(4))}

    def event(self):
        # For an event that is not later than the last one, SQLite invents an update time, which is its revision.
        self.now += 0.25
        parts = [
            Part(text="a\nb"),
            Part.from_bytes(data=self.random.randbytes(5), mime_type="image/png"),
            Part.from_function_call(name="f", args={"snake_case": None, "camelCase": 1.0}),
        ]
        return Event(
            id=str(next(self.ids)),
            author="agent",
            timestamp=self.now,
            partial=self.random.random() < 0.1,
            content=Content(role="model", parts=self.random.sample(parts, 2)),
            actions=EventActions(state_delta=self.state()),
        )

    def create(self):
        arguments = self.place() | {"session_id": self.random.choice(SESSIONS), "state": self.state()}

        async def create(service, sessions):
            sessions.append(await service.create_session(**arguments))
            return sessions[-1].model_dump()

        return create

    def get(self):
        recent = self.random.choice([None, None, 0, 1, 3])
        after = self.random.choice([None, None, self.now - self.random.randrange(30)])
        config = self.random.choice([None, GetSessionConfig(num_recent_events=recent, after_timestamp=after)])
        arguments = self.place() | {"session_id": self.random.choice(SESSIONS), "config": config}
        back = self.random.randrange(8)

        async def get(service, sessions):
            place = {}
            if back < len(sessions):
                known = sessions[-1 - back]
                place = {"app_name": known.app_name, "user_id": known.user_id, "session_id": known.id}
            if session := await service.get_session(**arguments | place):
                sessions.append(session)
            return session and session.model_dump()

        return get

    def append(self):
        events = [self.event() for _ in range(self.random.choice([0, 1, 1, 1, 3]))]
        back = self.random.randrange(4)

        async def append(service, sessions):
            if back >= len(sessions):
                return None
            session = sessions[-1 - back]
            copies = [event.model_copy(deep=True) for event in events]
            if len(copies) == 1:
                returned = [await service.append_event(session, copies[0])]
            else:
                returned = await service.append_events(session, copies)
            return returned, session.model_dump()

        return append

    def list(self):
        arguments = self.place() | self.random.choice([{}, {"user_id": None}])

        async def list_(service, sessions):
            listed = await service.list_sessions(**arguments)
            sessions += listed.sessions[-1:]
            return listed.model_dump()

        return list_

    def delete(self):
        arguments = self.place() | {"session_id": self.random.choice(SESSIONS)}
        return lambda service, _: service.delete_session(**arguments)

    def delete_last(self):
        async def delete(service, sessions):
            for last in sessions[-1:]:
                await service.delete_session(app_name=last.app_name, user_id=last.user_id, session_id=last.id)

        return delete

    def user_state(self):
        arguments = self.place()
        return lambda service, _: service.get_user_state(**arguments)

    def next(self):
        self.now += 1
        weights = {self.create: 4, self.get: 6, self.append: 10, self.list: 2}
        weights |= {self.delete: 1, self.delete_last: 1, self.user_state: 1}
        return self.random.choices(list(weights), list(weights.values()))[0]()


async def outcome(operation, service, sessions):
    try:
        return await operation(service, sessions)
    except ERRORS as error:
        return type(error)


async def test_it_agrees_with_sqlite(node, random, tmp_path):
    sqlite = SqliteSessionService(str(tmp_path / "sessions.db"))
    operations = Operations(random)
    errors = Counter()
    ours, theirs = [], []
    set_time_provider(lambda: operations.now)
    try:
        async with services(node.url) as (first, second, _):
            for step in range(OPERATIONS):
                operation = operations.next()
                expected = await outcome(operation, sqlite, theirs)
                assert await outcome(operation, random.choice([first, second]), ours) == expected, (step, operation)
                errors.update(kind for kind in ERRORS if expected is kind)
    finally:
        reset_time_provider()
    assert errors.keys() == set(ERRORS)
