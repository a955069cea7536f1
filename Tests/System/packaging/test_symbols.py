"""The binaries call no function of the Swift runtime that optimized code misuses."""

import pytest
from testbed.support.commands import output_of

STRING_SPAN = "$sSS8UTF8ViewV4span"
"""The getter `String.UTF8View.span`: docs/internals/build.md#compiler-flags."""


@pytest.mark.parametrize("name", ["raftd", "raftctl"])
def test_no_span_points_into_a_short_string(name, programs):
    symbols = output_of("nm", "--dynamic", "--undefined-only", getattr(programs, name))
    if "swift_retain" not in symbols:
        pytest.skip("the runtime is linked statically")
    assert STRING_SPAN not in symbols, "replace the `span` of a string's `utf8` by `withUTF8Span`"
