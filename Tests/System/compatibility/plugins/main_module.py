"""A pytest plugin that restores `__main__` after each test.

Streamlit's AppTest makes its script the main module, which a process that a later test spawns would run."""

import sys

import pytest


@pytest.fixture(autouse=True)
def restored_main_module(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(sys.modules, "__main__", sys.modules["__main__"])
