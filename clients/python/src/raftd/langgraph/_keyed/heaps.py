"""Large values as heaps.

Each heap has a marker: an empty key of the same name, which is put before the heap and deleted after it. So the keys
of a thread name all its heaps, and a thread without heaps needs no right to them.
"""

from io import BytesIO
from typing import TypeVar

from ... import Put
from ... import _contents as contents
from ..._files import Source
from ..._messages import Answer, Call
from ..._operations.files import download
from ..._operations.steps import unless
from .._keys import heap_of
from .._steps import Change, Overtaken, Steps, apply

T = TypeVar("T")


def is_allowed(marker: str) -> Steps[bool]:
    """Whether the token and the cluster allow this new heap. To delete it tells that without sending its bytes."""
    return (yield from unless(_is_refused, contents.delete(heap_of(marker), None))) is not None


def store(marker: str, content: bytes) -> Steps[bool]:
    """False if the heap is refused."""
    write = unless(_is_refused, contents.write(heap_of(marker), Source(BytesIO(content)), None, None))
    return (yield from _marked(marker, write)) is not None


def copy(source: str, target: str) -> Steps[None]:
    """Moves no bytes. Raises Overtaken if the source is gone."""
    yield from _marked(target, _unchanged(contents.compose(heap_of(target), [heap_of(source)], None)))


def load(marker: str) -> Steps[bytes]:
    """Raises Overtaken if the heap is gone."""
    content = yield from download(heap_of(marker))
    if content is None:
        raise Overtaken
    return content


def delete(marker: str, check: Change) -> Steps[None]:
    """Deletes the heap only as it was while `check` held: a later copy may need it again. Else raises Overtaken."""
    # Not the whole HeapInfo, since a compressing proxy may hide the size.
    lookup = Call(contents.info(heap_of(marker)).request, lambda response: response.revision)
    if revision := (yield from unless(lambda response: response.status == 404, lookup)):
        yield from apply(check)
        yield from _unchanged(contents.delete(heap_of(marker), revision))


def _marked(marker: str, write: Steps[T]) -> Steps[T]:
    put = Change([Put(marker, b"")])
    yield from apply(put)
    result = yield from write
    # Somebody may have deleted the marker while it had no heap.
    yield from apply(put)
    return result


def _is_refused(answer: Answer) -> bool:
    """By the token, an older node, a limit, or a cluster in the middle of its upgrade."""
    is_upgrading = answer.status == 503 and "needs release" in answer.error["error"]
    return is_upgrading or answer.status in (403, 404, 413, 507)


def _unchanged(call: Call[T]) -> Steps[T]:
    def is_changed(answer: Answer) -> bool:
        return answer.status in (404, 412) and answer.error["code"] != "lease_lost"

    result = yield from unless(is_changed, call)
    if result is None:
        raise Overtaken
    return result
