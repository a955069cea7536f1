"""The stream of a watch as text."""

from random import Random

from raftd import KeyChange
from raftd._watch.changes import Changes
from raftd._watch.events import KEYS

STREAM = b"""event: progress
id: 4.0
data: {"revision":4}

event: put
id: 5.0
data: {"key":"a: b","value":"\xc3\xbc","revision":5}

event: put
id: 5.1
data: {"key":"b","value_base64":"/w==","revision":5}

:

event: delete
id: 6.0
data: {"key":"a: b","revision":6}

event: error
data: {"error":"the token was revoked, or has expired","code":"unauthorized"}

"""
EVENTS = [KeyChange("a: b", "ü".encode(), 5), KeyChange("b", b"\xff", 5), KeyChange("a: b", None, 6)]


def test_it_may_come_in_any_pieces(random: Random) -> None:
    for _ in range(100):
        changes = Changes(KEYS, None, prefix="")
        cuts = sorted(random.sample(range(len(STREAM)), 5))
        for begin, end in zip([0, *cuts], [*cuts, len(STREAM)], strict=True):
            changes.take(STREAM[begin:end])
        assert list(changes.events) == EVENTS


def test_it_goes_on_after_the_last_whole_event() -> None:
    for cut in range(len(STREAM)):
        changes = Changes(KEYS, None, prefix="")
        changes.take(STREAM[:cut])
        place = changes.call().request.headers.get("Last-Event-ID")
        changes.take(STREAM if place is None else STREAM.split(f"id: {place}\n".encode())[1].split(b"\n\n", 1)[1])
        assert list(changes.events) == EVENTS


def test_it_has_begun_when_its_first_change_is_certain() -> None:
    assert Changes(KEYS, 1, prefix="").has_begun
    changes = Changes(KEYS, None, prefix="")
    assert not changes.has_begun
    changes.take(STREAM)
    assert changes.has_begun
