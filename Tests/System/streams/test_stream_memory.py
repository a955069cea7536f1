"""Many readers of one large message, some of which do not read."""

import json
import resource
import select
import statistics
import time
from concurrent.futures import ThreadPoolExecutor, wait

import pytest
from testbed.support.callers import api
from testbed.support.metrics import peak_memory
from testbed.support.streams import stream, write
from testbed.support.waiting import eventually

pytestmark = pytest.mark.default_segments

MIB = 1 << 20
MESSAGE = "~" * 5_000_000
"""No other part of a response has this character."""
FULL_SIZE = 900
ENTRIES = "/v1/sessions/large/entries"


def sizes(small):
    forms = [
        pytest.param(small, marks=pytest.mark.extended),
        pytest.param(FULL_SIZE, marks=pytest.mark.nightly(job="faults")),
    ]
    return pytest.mark.parametrize("count", forms)


@pytest.fixture(autouse=True)
def descriptors():
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))


def receive_message(readers):
    """They take turns, so that none is idle for long."""
    missing = dict.fromkeys(readers, len(MESSAGE))
    while missing:
        for reader in list(missing):
            piece = reader.response.read(min(missing[reader], MIB // 4))
            assert piece, f"a response with status {reader.response.status} lacks {missing[reader]} bytes"
            missing[reader] -= piece.count(b"~")
            if not missing[reader]:
                del missing[reader]


def count_with(events, readers):
    """How many sockets have these events of poll(2), or were reset."""
    poll = select.poll()
    for reader in readers:
        poll.register(reader.socket, events)
    return len(poll.poll(0))


@sizes(40)
def test_stalled_streams_take_little_memory_and_delay_nobody(node, read, count):
    caller = api(node)
    for name in "large", "small":
        write(caller, name, set={"a": 1})
    bystander = read(caller, stream("small", live="sse"))
    targets = [stream("large", live=("sse", "long-poll")[at % 2]) for at in range(count // 2)]
    stalled = [read(caller, target, is_narrow=True) for target in targets]
    reading = [read(caller, target) for target in targets]
    write(caller, "large", MESSAGE)
    delays = []
    with ThreadPoolExecutor(1) as pool:
        transfers = pool.submit(receive_message, reading)
        while not delays or wait([transfers], 0.02).not_done:
            began = time.monotonic()
            write(caller, "small", len(delays))
            assert bystander.event("data").data == [len(delays)]
            delays.append(time.monotonic() - began)
    transfers.result()
    peak = peak_memory(node)
    print(f"peak {peak // MIB} MiB; another log's delay: median {statistics.median(delays):.3f} s, {max(delays)=:.3f}")
    assert peak < (512 if count == FULL_SIZE else 120) * MIB
    assert count < FULL_SIZE or max(delays) < 1
    # So nobody has waited for them to be reset.
    assert count_with(select.POLLRDHUP, stalled) == 0
    receive_message(stalled[:4])


@sizes(150)
@pytest.mark.parametrize("kind", ["watches", "pages"])
def test_readers_that_wait_for_the_budget_hold_no_copy(node, read, kind, count):
    caller = api(node)
    if kind == "watches":
        readers = [read(caller, "/v1/watch?session=large", is_narrow=True) for _ in range(count)]
        assert all(reader.response.status == 200 for reader in readers)
        write(caller, "large", MESSAGE)
    else:
        write(caller, "large", MESSAGE)
        readers = [read(caller, ENTRIES, is_narrow=True) for _ in range(count)]
    eventually("a reader to give way to those that wait", lambda: count_with(select.POLLRDHUP, readers))
    print(f"peak {peak_memory(node) // MIB} MiB")
    assert peak_memory(node) < 512 * MIB


@pytest.mark.extended
def test_stalled_readers_give_way_and_a_slow_one_survives(node, read):
    caller = api(node)
    # More than the kernel buffers. The pool holds 16 such responses.
    message = "~" * 8_000_000
    write(caller, "large", message)
    # It holds no budget, so only the timeout of unread responses would reset it, and before all others.
    witness = read(caller, stream("large"), is_narrow=True)
    slow = read(caller, ENTRIES, is_narrow=True)
    assert witness.response.status == slow.response.status == 200
    last_read = time.monotonic()
    stalled = [read(caller, ENTRIES, is_narrow=True) for _ in range(35)]
    received = b""
    longest_pause = 0
    with ThreadPoolExecutor(1) as pool:
        last = pool.submit(node.get, ENTRIES, 120)
        try:
            while not slow.response.isclosed():
                is_contended = wait([last], 0.1).not_done
                longest_pause = max(longest_pause, time.monotonic() - last_read)
                last_read = time.monotonic()
                received += slow.response.read(20_000 if is_contended else None)
        except ConnectionResetError:
            if longest_pause > 1:
                pytest.skip("the machine stalled the slow reader")
            raise
    assert json.loads(received)["entries"][0]["data"] == message
    assert last.result().body == received
    assert count_with(select.POLLRDHUP, stalled) > 0
    assert json.loads(witness.response.read()) == [message]
