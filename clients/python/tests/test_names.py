"""The names that programs use."""

import inspect
import pickle
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from types import ModuleType

import pytest
import raftd
from raftd import KeyValue


def public(module: object, names: list[str]) -> Iterator[tuple[str, object]]:
    for name in names:
        value = getattr(module, name)
        if not inspect.isclass(value):
            continue
        yield name, value
        for member, of in vars(value).items():
            if not member.startswith("_") and (inspect.isfunction(of) or isinstance(of, property)):
                yield f"{name}.{member}", of


def check_docstrings(module: ModuleType, fallback: type | None = None) -> None:
    """A member without a docstring may use that of its namesake in `fallback`."""
    for name, value in public(module, module.__all__):
        text = inspect.getdoc(value) or inspect.getdoc(getattr(fallback, name.split(".")[-1], None))
        assert text and not text.startswith(f"{name}("), name


def test_every_public_name_is_explained() -> None:
    check_docstrings(raftd)


def test_what_is_read_can_be_kept() -> None:
    found = KeyValue("key", b"value", 7)
    assert pickle.loads(pickle.dumps(found)) == found
    assert KeyValue.__module__ == "raftd"


def test_a_value_can_be_read_as_text() -> None:
    assert KeyValue("key", "grün".encode(), 7).text == "grün"
    with pytest.raises(UnicodeDecodeError):
        _ = KeyValue("key", b"\xff", 7).text


@pytest.mark.parametrize(
    "error",
    [
        raftd.LeaseHeld("held", owner="w3"),
        raftd.Compacted("gone", revision=7),
        raftd.SourceChanged("changed", outcome_unknown=True),
        raftd.Unavailable("", outcome_unknown=True),
    ],
)
def test_an_error_can_leave_its_process(error: raftd.RaftdError) -> None:
    copy = pickle.loads(pickle.dumps(error))
    assert (type(copy), copy.args, vars(copy)) == (type(error), error.args, vars(error))


def test_the_checkpointer_says_what_it_needs(tmp_path: Path) -> None:
    program = "import sys; sys.modules['langgraph'] = None; import raftd.langgraph"
    done = subprocess.run([sys.executable, "-c", program], stderr=subprocess.PIPE, text=True)
    assert "pip install 'raftd[langgraph]'" in done.stderr
