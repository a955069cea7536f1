"""Large values as heaps.

Each heap has a marker: an empty key of the same name, which is put before the heap and deleted after it. So the keys
of a thread name all its heaps, and a thread without heaps needs no right to them.
"""

from typing import TypeVar

from ..._adapters.files import download
from ..._core.steps import Steps, unless
from ..._heaps import contents
from ..._http.messages import Answer, Call
from .._common.keys import heap_of
from .._common.steps import Change, Overtaken, apply

T = TypeVar("T")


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


def _unchanged(call: Call[T]) -> Steps[T]:
    def is_changed(answer: Answer) -> bool:
        return answer.status in (404, 412) and answer.error["code"] != "lease_lost"

    result = yield from unless(is_changed, call)
    if result is None:
        raise Overtaken
    return result
