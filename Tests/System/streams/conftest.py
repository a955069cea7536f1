"""Readers that end with their test."""

from contextlib import closing

import pytest
from testbed.support.exports import Exporter
from testbed.support.streams import Reader


@pytest.fixture
def read(cleanup):
    """Opens a `Reader`."""
    return lambda *arguments, **options: cleanup.enter_context(closing(Reader(*arguments, **options)))


@pytest.fixture
def raftctl(programs, tmp_path):
    return Exporter(programs, tmp_path)
