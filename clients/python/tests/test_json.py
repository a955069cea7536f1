"""JSON beyond what raftd and the `json` module accept."""

import json
from random import Random
from typing import Any

import pytest
from raftd._base import json as _json
from transcripts import nested


def random_value(random: Random, depth: int = 0) -> Any:
    kind = random.randrange(3) if depth < 4 else 0
    if kind == 0:
        return random.choice([None, True, False, -7, 2**70, 0.5, float("inf"), "", '"]},: \\', "é\ud83d\0"])
    children = [random_value(random, depth + 1) for _ in range(random.randrange(4))]
    return children if kind == 1 else {f'"{position}:': child for position, child in enumerate(children)}


def test_any_depth_and_any_integer_agree_with_the_json_module(random: Random) -> None:
    for _ in range(200):
        value = random_value(random)
        text = _json.dumps([value, value, 10**5000])
        assert text == _json.dumps([value, value])[:-1] + ",1" + "0" * 5000 + "]"
        assert _json.loads(text.encode()) == [value, value, 10**5000]
        assert json.loads(_json.dumps(value).encode()) == value
    text = _json.dumps(nested(20_000))
    assert text == '{"in":[' * 10_000 + '"core"' + "]}" * 10_000
    assert _json.dumps(_json.loads(text)) == text


def test_what_is_not_json_is_rejected() -> None:
    circle: list[Any] = []
    circle.append(circle)
    with pytest.raises(ValueError, match="contains itself"):
        _json.dumps(circle)
    with pytest.raises(TypeError):
        _json.dumps([10**5000, b"bytes"])
    with pytest.raises(ValueError):
        _json.loads("[" * 20_000)


def test_only_strict_json_is_sent_as_data() -> None:
    assert _json.strict({"a": [1, "é"]}, 4) == ('{"a":[1,"é"]}'.encode(), 4)
    assert _json.strict({"a": [1, "é"]}, 3) is None
    assert _json.strict(nested(48), 100) is not None
    for value in (nested(49), float("nan"), "\ud83d", 10**5000):
        assert _json.strict(value, 100) is None
