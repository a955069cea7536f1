"""The counting and recording of instructions."""

import pytest
from benchmarks.instructions import callgrind, record, stages
from benchmarks.loadgen.compiler import compile_c
from testbed.support.commands import output_of

pytestmark = pytest.mark.debian("valgrind")
ALLOCATING = """
#include <stdlib.h>

int main(int count, char **arguments) {
    for (int left = atoi(arguments[count - 1]); left > 0; left--) {
        void *memory;
        if (posix_memalign(&memory, 16, 64) || posix_memalign(&memory, 64, 64)) return 1;
        if (!aligned_alloc(16, 64) || !aligned_alloc(64, 64) || !calloc(1, 8)) return 1;
        if (!realloc(malloc(8), 4096) || !realloc(NULL, 8)) return 1;
    }
}
"""


def test_each_call_of_an_allocator_counts_once(tmp_path):
    (tmp_path / "allocating.c").write_text(ALLOCATING)
    compile_c(tmp_path / "allocating", [tmp_path / "allocating.c"], "-fno-builtin")
    output_of(*callgrind.launcher(tmp_path), tmp_path / "allocating", 100)
    (dump,) = tmp_path.glob("[0-9]*")
    assert callgrind.parse(dump.read_text().splitlines()).allocations == 800


def test_a_stage_counts_the_calls_into_it_once():
    def call(caller, callee, cost):
        return [f"fn={caller}", "0 1", f"cfn={callee}", "calls=1 0", f"0 {cost}"]

    lines = call("(1) main", "(2) Log.serve", 70) + call("(2)", "(3) Log.step", 50) + call("(3)", "(4) encode", 40)
    lines += call("(4)", "(5) Log.serve'2", 10) + call("(1)", "(3)", 5)
    costs = stages.split(stages.calls(lines), 100, {"serving": ("Log.",), f"{stages.PART}encoding": ("encode",)})
    assert list(costs.values()) == [75, 40, 25, 100]


def test_recording_adds_and_lowers_figures_but_raises_none():
    recorded = {"lower": 10, "higher": 10, "not counted": 10}
    counted = {"lower": 9, "higher": 11, "new": 12}
    assert record.missing(counted, recorded) == ["new"]
    assert record.lowest(counted, recorded) == {"lower": 9, "higher": 10, "not counted": 10, "new": 12}


def test_the_bound_is_a_tenth_or_half_an_allocation():
    recorded = {"put": 1000, "put, allocations": 40.0, "read, allocations": 2.0}
    assert record.grown({"put": 1100, "put, allocations": 44.0, "read, allocations": 2.5}, recorded) == []
    assert record.grown({"put": 1101, "put, allocations": 44.1, "read, allocations": 2.6}, recorded) == list(recorded)
