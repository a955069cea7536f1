"""Pydantic models as messages. The frameworks install Pydantic; the client does not."""

from datetime import UTC, datetime

import pytest
from pydantic import BaseModel, Field
from raftd import Client, Message


class Said(BaseModel):
    sender: str = Field(alias="from")
    at: datetime


def test_a_model_is_one_entry_that_validates_again(node):
    said = Said.model_validate({"from": "ada", "at": datetime(2026, 1, 1, tzinfo=UTC)})
    with Client(node.url, timeout=50) as client:
        log = client.session("pydantic")
        for call in (lambda: log.write(append=said), lambda: log.append_new(said)):
            with pytest.raises(TypeError, match="list of messages, not Said"):
                call()
        log.append_message(said)
        log.append(said)
        log.append_new([said, Message(said, "m-1"), {"quoted": said}])
        *whole, quoting = (entry.data for entry in log.entries())
    assert list(map(Said.model_validate, [*whole, quoting["quoted"]])) == [said] * 5
