"""Task queues and checkpoints keep pickles across an upgrade. Release 0.11 wrote these."""

import subprocess
import sys

import pytest

PICKLES = {
    "LeaseHeld('held')": b"craftd._errors\n_blank\n(craftd\nLeaseHeld\nVheld\ntR.",
    "Lease('job', token=7)": b"craftd._lease\n_handed_over\n(Vjob\nI7\nF15.0\ntR.",
    "<Unset.UNSET: 'unset'>": b"craftd._sessions\nUnset\n(Vunset\ntR.",
    "<class 'raftd._jobs.layout.Layout'>": b"craftd._jobs.layout\nLayout\n.",
    "<class 'raftd.langgraph._user.PendingInterrupt'>": b"craftd.langgraph._user\nPendingInterrupt\n.",
}
PROGRAM = """
import pickle, sys
value = pickle.load(sys.stdin.buffer)
sys.stdout.buffer.write(repr(value).encode() + b"\\n" + pickle.dumps(value, protocol=0))
"""


@pytest.mark.parametrize(("text", "stored"), PICKLES.items(), ids=list(PICKLES))
def test_a_new_process_loads_it_and_stores_it_under_the_same_name(text: str, stored: bytes) -> None:
    if "langgraph" in text:
        pytest.importorskip("langgraph")
    output = subprocess.run([sys.executable, "-c", PROGRAM], input=stored, stdout=subprocess.PIPE, check=True).stdout
    assert output.split(b"\n")[:3] == [text.encode(), *stored.split(b"\n")[:2]]
