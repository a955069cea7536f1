"""ADK's artifact service on heaps. An artifact is `PREFIX` + `APP/@artifacts/USER/SESSION/FILENAME`."""

import asyncio
import logging
import time
from contextlib import AbstractContextManager, suppress
from math import inf
from typing import Any

from google.adk.artifacts.artifact_util import get_artifact_uri, resolve_artifact_reference, validate_path_segment
from google.adk.artifacts.base_artifact_service import ArtifactVersion, BaseArtifactService, ensure_part
from google.adk.errors.input_validation_error import InputValidationError
from google.adk.platform.time import get_time
from google.genai.types import Part
from pydantic_core import to_jsonable_python

from .._adapters.cache import Cache
from .._adapters.conversations import Conversations, escaped, unescaped
from .._adapters.fence import fencing
from .._adapters.files import KEPT_STEM, PAGE_KEYS, File, Sweep, UploadClosed
from .._base.errors import Forbidden, Unavailable
from .._client.api_async import AsyncClient
from .._core.claims import Lease
from .._core.retries import Retries
from .._core.steps import Steps, T, answer_to, read_pages
from .._http.messages import Call, Page
from .._kv import keys as kv
from .._kv.keys import KeyValue
from .._kv.transactions import Put
from . import _parts, _state
from ._versions import Version, Versions

USER_PREFIX = "user:"
USER_SCOPE = "@user"
"""In the place of the session. No escaped id has an @."""
MAX_REFERENCES = 5
RETRY_SECONDS = 60
SWEEP_SECONDS = 3600


class RaftdArtifactService(BaseArtifactService):
    """Stores each version of an artifact in a heap. Give it the `prefix` of the session service.

    With `ttl`, a session's artifact is deleted once its last save is that many seconds old and raftd no longer has the
    session. A save then starts `sweep` in the background, at most once an hour for each token. `user:` artifacts never
    expire.

    Within `stream_reply`, `exclusive` or `fenced`, a save or deletion raises LeaseLost if the run has lost its lease
    without finishing."""

    def __init__(self, client: AsyncClient, *, prefix: str = "adk/", ttl: float | None = None):
        self._chats = Conversations(client, prefix, ttl, None)
        self._unconfirmed: Cache[dict[object, tuple[File, float]]] = Cache(1 << 20)
        """By artifact and contents: the uploads that may have been committed, and when that call failed."""
        self._swept_at: Cache[float] = Cache(1 << 20)
        """By app and token, since a sweep sees only the artifacts that its token may read."""
        self._sweeps: set[asyncio.Task[None]] = set()

    def fenced(self, lease: Lease | str) -> AbstractContextManager[None]:
        """Makes the saves and deletions of a `with` block, and of the tasks that it starts, depend on this lease or
        claim. That ends if the block ends without an exception."""
        return fencing(lease, self._chats.client._transport.cluster, is_explicit=True)

    async def save_artifact(
        self,
        *,
        app_name: str,
        user_id: str,
        filename: str,
        artifact: Part | dict[str, Any],
        session_id: str | None = None,
        custom_metadata: dict[str, Any] | None = None,
    ) -> int:
        """Returns the new version. If it raises Unavailable or is cancelled, and the next save of this artifact on
        this object repeats it within a minute, both store one version."""
        versions = self._versions(app_name, user_id, session_id, filename)
        part = ensure_part(artifact)
        if uri := _parts.reference(part):
            resolve_artifact_reference(
                file_uri=uri, app_name=app_name, user_id=user_id, session_id=session_id, remaining_depth=1
            )
        record = {"mime_type": _parts.mime_type(part), "metadata": to_jsonable_python(custom_metadata or {})}
        record["part"], source = await asyncio.to_thread(_parts.split, part)
        contents = (source.digest, hash(repr(record)))
        record |= {"created": get_time(), "expiry": self._chats.ttl and time.time() + self._chats.ttl}
        self._sweep_if_due(app_name)

        upload, failed_at = (self._unconfirmed.get(versions.artifact) or {}).pop(contents, (None, -inf))
        if upload and time.monotonic() < failed_at + RETRY_SECONDS:
            with suppress(UploadClosed):
                return await self._add_version(versions, upload, record, contents)
        self._unconfirmed.put(versions.artifact, None)
        flag = Put(_state.artifacts_flag(self._chats, app_name, user_id), "true")
        upload = await self._run(versions.files.upload(versions.artifact, source, flag))
        return await self._add_version(versions, upload, record, contents)

    async def load_artifact(
        self, *, app_name: str, user_id: str, filename: str, session_id: str | None = None, version: int | None = None
    ) -> Part | None:
        """Returns this version or the newest, and follows `artifact://` references."""
        part = await self._load(self._versions(app_name, user_id, session_id, filename), version)
        remaining = MAX_REFERENCES
        while uri := _parts.reference(part):
            target = resolve_artifact_reference(
                file_uri=uri, app_name=app_name, user_id=user_id, session_id=session_id, remaining_depth=remaining
            )
            session_id = target.session_id
            part = await self._load(self._versions(app_name, user_id, session_id, target.filename), target.version)
            remaining -= 1
        return part

    async def list_artifact_keys(self, *, app_name: str, user_id: str, session_id: str | None = None) -> list[str]:
        """Returns the sorted names of the session's and the user's artifacts."""
        names = set()
        for scope in {session_id, None}:
            listing = kv.revisions(self._scope(app_name, user_id, scope), PAGE_KEYS)
            names.update(await self._run(read_pages(listing, lambda pair: unescaped(pair[0].split("/")[-2]))))
        return sorted(names)

    async def delete_artifact(
        self, *, app_name: str, user_id: str, filename: str, session_id: str | None = None
    ) -> None:
        """Deletes all versions. If there are more than 64, a failure may leave the newer ones: call it again."""
        versions = self._versions(app_name, user_id, session_id, filename)
        retries = self._retries(versions)
        while not await self._run(versions.delete(await self._run(versions.all()))):
            await asyncio.sleep(retries.pause().seconds)

    async def list_versions(
        self, *, app_name: str, user_id: str, filename: str, session_id: str | None = None
    ) -> list[int]:
        """Returns the version numbers in ascending order."""
        return [each.number for each in await self._run(self._versions(app_name, user_id, session_id, filename).all())]

    async def list_artifact_versions(
        self, *, app_name: str, user_id: str, filename: str, session_id: str | None = None
    ) -> list[ArtifactVersion]:
        """Returns the metadata of all versions, oldest first."""
        found = await self._run(self._versions(app_name, user_id, session_id, filename).all())
        return [_described(app_name, each) for each in found]

    async def get_artifact_version(
        self, *, app_name: str, user_id: str, filename: str, session_id: str | None = None, version: int | None = None
    ) -> ArtifactVersion | None:
        """Returns the metadata of this version or the newest."""
        found = await self._run(self._versions(app_name, user_id, session_id, filename).get(version))
        return _described(app_name, found) if found else None

    async def sweep(self, *, app_name: str) -> int:
        """Deletes the app's expired artifacts, and returns how many. It also deletes the heaps that none uses."""
        files = _state.artifacts(self._chats, app_name)
        heaps = Sweep(files, files.records)
        count = 0
        previous = None
        call: Call[Page[KeyValue]] | None = kv.page(files.records, PAGE_KEYS)
        while call:
            page: Page[KeyValue] = await self._run(answer_to(call))
            for version in filter(None, map(Version.of, page.items)):
                # An artifact's newest version is listed first.
                if version.artifact != previous:
                    count += await self._delete_if_expired(app_name, Versions(files, version.artifact), version)
                previous = version.artifact
            await self._run(heaps.advance(page.items))
            call = page.next
        await self._run(heaps.finish())
        await self._run(files.collect())
        return count

    async def _delete_if_expired(self, app_name: str, versions: Versions, newest: Version) -> bool:
        user_id, session_id, _ = _ids(versions.artifact)
        if session_id is None or time.time() < (newest.record["expiry"] or inf):
            return False
        if await self._chats.client.session(self._chats.name(app_name, user_id, session_id.strip())).info():
            return False
        found = await self._run(versions.all())
        return found[-1:] == [newest] and await self._run(versions.delete(found))

    async def _add_version(self, versions: Versions, upload: File, record: dict[str, Any], contents: object) -> int:
        try:
            async with self._chats.turn(versions.artifact):
                return await self._run(versions.add(upload, record, self._retries(versions)))
        except (Unavailable, asyncio.CancelledError):
            others = self._unconfirmed.get(versions.artifact) or {}
            self._unconfirmed.put(versions.artifact, others | {contents: (upload, time.monotonic())})
            raise

    async def _load(self, versions: Versions, number: int | None) -> Part | None:
        retries = self._retries(versions)
        while version := await self._run(versions.get(number)):
            if (content := await self._run(version.file.load())) is not None:
                return _parts.joined(version.record["part"], content)
            await asyncio.sleep(retries.pause().seconds)
        return None

    def _sweep_if_due(self, app_name: str) -> None:
        async def sweep() -> None:
            try:
                await self.sweep(app_name=app_name)
            except Exception as error:
                if not self._chats.client._transport.pools.is_closed:
                    logging.getLogger("raftd").warning("deleting expired artifacts failed: %s", str(error))

        scope = app_name, self._chats.client._transport.cluster.access.fingerprint
        if self._chats.ttl and time.monotonic() >= (self._swept_at.get(scope) or -inf) + SWEEP_SECONDS:
            self._swept_at.put(scope, time.monotonic())
            self._sweeps.add(task := asyncio.create_task(sweep(), name=f"expiry of the artifacts of {app_name}"))
            task.add_done_callback(self._sweeps.discard)

    def _versions(self, app_name: str, user_id: str, session_id: str | None, filename: str) -> Versions:
        if session_id is None or filename.startswith(USER_PREFIX):
            session_id = None
            filename = USER_PREFIX + filename.removeprefix(USER_PREFIX)
        artifact = self._scope(app_name, user_id, session_id) + escaped(filename)
        return Versions(_state.artifacts(self._chats, app_name).in_run(self._chats.client._transport.cluster), artifact)

    def _scope(self, app_name: str, user_id: str, session_id: str | None) -> str:
        validate_path_segment(app_name, "app_name")
        validate_path_segment(user_id, "user_id")
        user = f"{_state.artifacts(self._chats, app_name).records}{escaped(user_id)}/"
        # Token rules and erasure need this prefix in the name of each heap.
        if len(user) > KEPT_STEM:
            raise InputValidationError(f"{user} has more than {KEPT_STEM} characters: shorten app_name or user_id.")
        if session_id is None:
            return f"{user}{USER_SCOPE}/"
        validate_path_segment(session_id, "session_id")
        return f"{user}{escaped(session_id)}/"

    def _retries(self, versions: Versions) -> Retries:
        return Retries(self._chats.client._transport.cluster, f"artifact {versions.artifact}")

    async def _run(self, steps: Steps[T]) -> T:
        try:
            return await self._chats.client._transport.run(steps)
        except Forbidden as error:
            rules = " ".join(f"--write '{kind}/{self._chats.prefix}*'" for kind in ("kv", "heaps"))
            error.args = (f"artifacts need a token with {rules}, or with the user's token_rules: {error}",)
            raise


def _ids(artifact: str) -> tuple[str, str | None, str]:
    """The user, the session and the filename."""
    *_, user, scope, filename = artifact.split("/")
    return unescaped(user), None if scope == USER_SCOPE else unescaped(scope), unescaped(filename)


def _described(app_name: str, version: Version) -> ArtifactVersion:
    user_id, session_id, filename = _ids(version.artifact)
    return ArtifactVersion(
        version=version.number,
        canonical_uri=get_artifact_uri(app_name, user_id, filename, version.number, session_id),
        custom_metadata=version.record["metadata"],
        create_time=version.record["created"],
        mime_type=version.record["mime_type"],
    )
