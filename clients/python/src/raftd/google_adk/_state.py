"""Where ADK's state is stored: a session's own in the state of its log, and each `app:` or `user:` name in a key."""

from collections import defaultdict
from collections.abc import Mapping
from typing import Any

from google.adk.events import EventActions
from google.adk.sessions import State
from pydantic import ConfigDict
from pydantic_core import to_jsonable_python

from .._adapters.conversations import Conversations, Layout, escaped
from .._adapters.files import Files
from .._base import json as _json
from .._kv.transactions import Put

UPDATE_TIME = State.TEMP_PREFIX + "last_update_time"
"""In the state of a log. ADK never stores a name with this prefix, so it collides with none."""
AS_TEXT = "$json"
"""The only member of an object that holds, as JSON text, a value that is not strict JSON."""
MAX_VALUES = 100_000
"""A value with more parts is stored as text."""
KEYS_PER_PAGE = 1000


class _Actions(EventActions):
    """Has ADK's substitutes for values that are not JSON, but keeps NaN and infinities."""

    model_config = ConfigDict(ser_json_inf_nan="constants")


def changes(
    logs: Conversations, app_name: str, user_id: str, delta: dict[str, Any], time: float
) -> tuple[dict[str, Any], list[Put]]:
    """What a write sets in the state of the log, and which keys it puts."""
    owners = {State.APP_PREFIX: ["app"], State.USER_PREFIX: ["user", user_id]}
    own, keys = {}, []
    for name, value in delta.items():
        scope, colon, rest = name.partition(":")
        if owner := owners.get(scope + colon):
            keys.append(Put(logs.name(app_name, *owner, rest), _json.dumps(_jsonable(value))))
        elif not name.startswith(State.TEMP_PREFIX):
            own[name] = _wrapped(_jsonable(value))
    return own | {UPDATE_TIME: time}, keys


def layout(logs: Conversations, app_name: str, user_id: str) -> Layout:
    own, shared = logs.name(app_name, "user", user_id, ""), logs.name(app_name, "app", "")
    files = artifacts(logs, app_name).within(escaped(user_id) + "/")
    flag = artifacts_flag(logs, app_name, user_id)
    return Layout(logs.name(app_name, user_id, ""), own_keys=[own], shared_keys=[shared], files=files, files_flag=flag)


def artifacts(logs: Conversations, app_name: str) -> Files:
    return Files(logs.name(app_name) + "/@artifacts/", logs.name(app_name) + "/@uploads/")


def artifacts_flag(logs: Conversations, app_name: str, user_id: str) -> str:
    """It is among the user's keys, but its extra level keeps it out of the user's state in every release."""
    return logs.name(app_name, "user", user_id, "@raftd", "artifacts")


def memory_log(logs: Conversations, app_name: str, user_id: str) -> str:
    """It is among the user's logs, which token rules and erasure cover. Its extra level keeps it out of the user's
    sessions in every release."""
    return logs.name(app_name, user_id) + "/@raftd/memory"


def of_session(stored: Mapping[str, Any]) -> dict[str, Any]:
    """A session's own names, from the state of its log."""
    return {name: _unwrapped(value) for name, value in stored.items() if name != UPDATE_TIME}


def update_time(stored: Mapping[str, Any]) -> float:
    return float(stored.get(UPDATE_TIME, 0.0))


async def of_app(logs: Conversations, app_name: str) -> dict[str, Any]:
    """The names have no `app:`."""
    keys = logs.client.list(logs.name(app_name, "app", ""), limit_per_page=KEYS_PER_PAGE)
    return {logs.ids(each.key)[-1]: _json.loads(each.value) async for each in keys}


async def of_users(logs: Conversations, app_name: str, user_id: str | None) -> defaultdict[str, dict[str, Any]]:
    """By user: of this one, or of all. The names have no `user:`."""
    prefix = logs.name(app_name, "user", "") if user_id is None else logs.name(app_name, "user", user_id, "")
    states: defaultdict[str, dict[str, Any]] = defaultdict(dict)
    async for each in logs.client.list(prefix, limit_per_page=KEYS_PER_PAGE):
        *_, user, name = logs.ids(each.key)
        states[user][name] = _json.loads(each.value)
    return states


def shared(app: Mapping[str, Any], user: Mapping[str, Any]) -> dict[str, Any]:
    """Both as a session shows them."""
    scopes = {State.APP_PREFIX: app, State.USER_PREFIX: user}
    return {prefix + name: value for prefix, scope in scopes.items() for name, value in scope.items()}


def _jsonable(value: Any) -> Any:
    try:
        return to_jsonable_python(value)
    except Exception:
        return _Actions(state_delta={"": value}).model_dump(mode="json")["state_delta"][""]


def _wrapped(value: Any) -> Any:
    return value if _json.strict(value, MAX_VALUES) and not _is_wrapper(value) else {AS_TEXT: _json.dumps(value)}


def _unwrapped(value: Any) -> Any:
    return _json.loads(value[AS_TEXT]) if _is_wrapper(value) else value


def _is_wrapper(value: Any) -> bool:
    return isinstance(value, dict) and value.keys() == {AS_TEXT}
