"""ADK's sessions in a copy.

A service applies an event's `user:` and `app:` values whenever it stores the event, however old they are. So the copy
restores the target's values after each session, and copies them at the end, one by one."""

from collections.abc import Sequence
from contextlib import nullcontext, suppress
from itertools import groupby
from typing import Any, NoReturn

from google.adk.events import Event
from google.adk.sessions import Session, State
from google.adk.sessions.base_session_service import GetSessionConfig

from .._adapters.copying.journal import Journal
from .._adapters.copying.parts import Part, Parts
from .._adapters.copying.stores import Stores
from .._adapters.digests import digest

SHARED = (State.APP_PREFIX, State.USER_PREFIX)
HELPER = "raftd-copy-helper"
"""The id of a short-lived session. Creating one is the only way to set shared state without an event."""
VALUES_PER_WRITE = 100

Name = tuple[str, str, str]
"""The app, the user and the session."""


class AdkSessions(Stores):
    """The first part has the state that no event explains, and the session. The others are the events."""

    def __init__(self, source: Any, target: Any, journal: Journal):
        super().__init__(source, target, journal)
        self._values = AdkValues(source, target, journal)

    async def all_ids(self) -> NoReturn:
        raise TypeError("ADK's apps cannot be listed: pass their names as ids")

    async def names(self, id: str | Sequence[str]) -> list[Name]:
        match [id] if isinstance(id, str) else id:
            case [app, user, session]:
                return [(app, user, session)]
            case [app, *users] if len(users) < 2:
                listed = await self.source.list_sessions(app_name=app, user_id=users[0] if users else None)
                return [(app, each.user_id, each.id) for each in listed.sessions if each.id != HELPER]
        raise ValueError("an id is an app name, (app, user) or (app, user, session)")

    async def read(self, store: Any, name: Name) -> Parts:
        if (session := await store.get_session(**_ids(name))) is None:
            return {}
        if store is self.target:
            self._values.sessions |= {name[:1]: name, name[:2]: name}
        else:
            self._values.seen.update(_value_name(name, key) for key in _shared(session.state))
        data = session.model_dump(mode="json", include={"state", "events"}, exclude_none=True)
        # Some services return the events by time, and others in the order of appending.
        events = sorted(data["events"], key=lambda event: (event["timestamp"], event["id"]))
        applied = {key: digest(value) for event in events for key, value in event["actions"]["state_delta"].items()}
        own = {key: value for key, value in data["state"].items() if not key.startswith((*SHARED, State.TEMP_PREFIX))}
        initial = {key: value for key, value in own.items() if applied.get(key) != digest(value)}
        parts = {digest(initial): Part("state", (initial, session))}
        for event, dumped in zip(session.events, data["events"], strict=True):
            parts[digest(dumped | {"long_running_tool_ids": event.long_running_tool_ids})] = Part("events", event)
        return parts

    async def write(self, service: Any, name: Name, parts: Parts, present: Parts, replaces: bool) -> None:
        if replaces:
            await service.delete_session(**_ids(name))
        if present and not replaces:
            _, session = next(iter(present.values())).value
        else:
            initial, _ = next(iter(parts.values())).value
            session = await service.create_session(**_ids(name), state=initial)
        await self._append(name, session, [part.value for part in parts.values() if part.sequence == "events"])

    async def _append(self, name: Name, session: Session, events: list[Event]) -> None:
        applied: dict[str, list[str]] = {}
        for event in events:
            for key, value in _shared(event.actions.model_dump(mode="json")["state_delta"]).items():
                applied.setdefault(key, []).append(digest(value).hex())
        if not applied:
            await self.target.append_events(session, events)
            return
        affects_app = any(key.startswith(State.APP_PREFIX) for key in applied)
        async with self.lock(name[:2]), self.lock(name[:1]) if affects_app else nullcontext():
            kept = await _state(self.target, name)
            if new := applied.keys() - kept.keys():
                # A name cannot be removed again, so it gets the source's value.
                for key, value in (await _state(self.source, name)).items():
                    if key in new:
                        kept[key] = value
                        self.journal.set_base(self._values.key(_value_name(name, key)), [digest(value)])
            wanted = {key: (kept[key], digests) for key, digests in applied.items() if key in kept}
            note = self.journal.add_note([name, wanted])
            try:
                # raftd limits the shared values of one write, so an event that has any is written alone.
                for _, batch in groupby(events, lambda event: _shared(event.actions.state_delta) and event.id):
                    await self.target.append_events(session, list(batch))
            finally:
                await _restore(self.target, name, wanted)
                self.journal.remove_note(note)

    async def recover(self) -> None:
        for note, (name, wanted) in self.journal.notes():
            await self.target.delete_session(**_ids((name[0], name[1], HELPER)))
            with suppress(LookupError):
                await _restore(self.target, name, wanted)
            self.journal.remove_note(note)

    def shared(self) -> Stores:
        return self._values


class AdkValues(Stores):
    """Each `app:` and `user:` value is a conversation of one part. Its name is (app, key) or (app, user, key)."""

    def __init__(self, source: Any, target: Any, journal: Journal):
        super().__init__(source, target, journal)
        self.seen: set[tuple[str, ...]] = set()
        self.sessions: dict[tuple[str, ...], Name] = {}
        """For each app and user, a session that both sides have. Only a session shows the shared state."""

    async def all_ids(self) -> list[tuple[str, ...]]:
        return sorted(name for name in self.seen if name[:-1] in self.sessions)

    async def read(self, store: Any, name: tuple[str, ...]) -> Parts:
        state = await _state(store, self.sessions[name[:-1]])
        return {digest(value): Part(None, value) for key, value in state.items() if key == name[-1]}

    async def write(self, service: Any, name: tuple[str, ...], parts: Parts, present: Parts, replaces: bool) -> None:
        session = self.sessions[name[:-1]]
        [part] = parts.values()
        async with self.lock(session[:2]):
            note = self.journal.add_note([session, {}])
            await _set(service, session, {name[-1]: part.value})
            self.journal.remove_note(note)


async def _restore(service: Any, name: Name, wanted: dict[str, tuple[Any, list[str]]]) -> None:
    """`wanted` has each key's value, and the digests of those that events have set. Any other is the application's."""
    state = await _state(service, name)
    stale = {key: digest(state[key]) for key in wanted if key in state and digest(state[key]).hex() in wanted[key][1]}
    await _set(service, name, {key: wanted[key][0] for key in stale if stale[key] != digest(wanted[key][0])})


async def _set(service: Any, name: Name, values: dict[str, Any]) -> None:
    ids = _ids((name[0], name[1], HELPER))
    pairs = list(values.items())
    for start in range(0, len(pairs), VALUES_PER_WRITE):
        await service.delete_session(**ids)
        await service.create_session(**ids, state=dict(pairs[start : start + VALUES_PER_WRITE]))
        await service.delete_session(**ids)


async def _state(service: Any, name: Name) -> dict[str, Any]:
    """The shared state, as JSON."""
    session: Session | None = await service.get_session(**_ids(name), config=GetSessionConfig(num_recent_events=0))
    if session is None:
        raise LookupError(f"session {name} was deleted during the copy")
    return _shared(session.model_dump(mode="json", include={"state"})["state"])


def _shared(state: dict[str, Any]) -> dict[str, Any]:
    return {key: value for key, value in state.items() if key.startswith(SHARED)}


def _value_name(name: Name, key: str) -> tuple[str, ...]:
    return (name[0], key) if key.startswith(State.APP_PREFIX) else (name[0], name[1], key)


def _ids(name: Name) -> dict[str, str]:
    return {"app_name": name[0], "user_id": name[1], "session_id": name[2]}
