"""The versions of an artifact. Each is a file with the record `ARTIFACT/@NUMBER`, and the newest is listed first."""

import json
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from .._adapters.files import PAGE_KEYS, VERSION, File, Files, UploadClosed
from .._base.errors import RaftdError
from .._core.retries import Retries
from .._core.steps import Steps, answer_to, read_pages
from .._kv import keys as kv
from .._kv.keys import KeyValue
from .._kv.transactions import Condition, Delete, Missing, Put, RevisionIs

LAST_NUMBER = 10**10 - 1
DELETED_TOGETHER = 64
"""Each version takes two of a transaction's 128 operations."""


@dataclass(frozen=True)
class Version:
    artifact: str
    number: int
    revision: int
    file: File
    record: dict[str, Any]

    @classmethod
    def of(cls, entry: KeyValue | None) -> "Version | None":
        if entry is None or (file := File.of(entry)) is None:
            return None
        artifact, _, inverted = entry.key.rpartition(VERSION)
        return cls(artifact, LAST_NUMBER - int(inverted), entry.revision, file, json.loads(entry.value))


@dataclass(frozen=True)
class Versions:
    files: Files
    artifact: str

    def get(self, number: int | None) -> Steps[Version | None]:
        """The newest one for None."""
        if number is not None:
            return Version.of((yield kv.get(self._key(number))))
        page = yield from answer_to(kv.page(self.artifact + VERSION, 1))
        return Version.of(page.items[0]) if page.items else None

    def all(self) -> Steps[list[Version]]:
        """The oldest first."""
        return (yield from read_pages(kv.page(self.artifact + VERSION, PAGE_KEYS), Version.of))[::-1]

    def add(self, upload: File, record: Mapping[str, Any], retries: Retries) -> Steps[int]:
        """Commits the upload as the next version, unless an earlier call has. Returns its number."""
        try:
            while True:
                newest = yield from self.get(None)
                number = newest.number + 1 if newest else 0
                put = Put(self._key(number), upload.record(record))
                if (yield from self.files.commit(self._is_newest(newest), [put], added=upload)):
                    return number
                yield retries.pause()
        except RaftdError as error:
            for version in (yield from self.all()) if isinstance(error, UploadClosed) else ():
                if version.file.id == upload.id:
                    return version.number
            yield from self.files.abort(upload, error)
            raise

    def delete(self, versions: list[Version]) -> Steps[bool]:
        """Takes the result of `all`, and stops with False if that has changed. The newest version goes last, so
        that an interrupted deletion does not expose an older one."""
        for start in range(0, len(versions), DELETED_TOGETHER):
            files = [version.file for version in versions[start : start + DELETED_TOGETHER]]
            deletions = [Delete(file.key) for file in files]
            if not (yield from self.files.commit(self._is_newest(versions[-1]), deletions, removed=files)):
                return False
        return True

    def _is_newest(self, version: Version | None) -> list[Condition]:
        if version is None:
            return [Missing(self._key(0))]
        return [RevisionIs(version.file.key, version.revision), Missing(self._key(version.number + 1))]

    def _key(self, number: int) -> str:
        return f"{self.artifact}{VERSION}{LAST_NUMBER - number:010}"
