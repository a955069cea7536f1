"""The binaries call no function of the Swift runtime that optimized code misuses."""

import pytest
from testbed.programs import REPOSITORY
from testbed.support.commands import output_of

STRING_SPAN = "$sSS8UTF8ViewV4span"
"""The getter `String.UTF8View.span`: docs/internals/build.md#compiler-flags."""
PACKAGE_BUILD = REPOSITORY / ".build/package/release"


def machine_code(program, folder):
    output_of("objcopy", "--output-target=binary", "--only-section=.text", program, folder / "code")
    return (folder / "code").read_bytes()


def imported_symbols(program, folder):
    """A packaged binary contains the runtime and has no symbols, so the objects that it was linked from are read."""
    if "swift_retain" in (symbols := output_of("nm", "--dynamic", "--undefined-only", program)):
        return symbols
    built = PACKAGE_BUILD / program.name
    is_same = built.exists() and machine_code(built, folder) == machine_code(program, folder)
    assert is_same, f"{program} is linked statically, but not by the last scripts/package of this checkout"
    return output_of("nm", "--undefined-only", f"@{built}.product/Objects.LinkFileList")


@pytest.mark.smoke
@pytest.mark.parametrize("name", ["raftd", "raftctl"])
def test_no_span_points_into_a_short_string(name, programs, tmp_path):
    symbols = imported_symbols(getattr(programs, name), tmp_path)
    assert "swift_retain" in symbols
    assert STRING_SPAN not in symbols, "replace the `span` of a string's `utf8` by `withUTF8Span`"
