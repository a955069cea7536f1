"""An AsyncClient that Streamlit keeps between the runs of a script."""

import sys

import pytest
from raftd import Client
from streamlit.testing.v1 import AppTest

RUNS = 20


def page(urls: list[str]) -> None:
    """A Streamlit script, which runs anew in another thread for each click."""
    import asyncio

    import streamlit
    from raftd import AsyncClient

    client = streamlit.cache_resource(lambda: AsyncClient(*urls, timeout=50))()
    if streamlit.button("Add"):
        asyncio.run(client.session("clicks").append("click", "heap"))


def test_streamlit_runs_its_script_again_and_again(urls: list[str], monkeypatch: pytest.MonkeyPatch) -> None:
    # Streamlit makes its script the main module, which a process that a later test spawns would run.
    monkeypatch.setitem(sys.modules, "__main__", sys.modules["__main__"])
    app = AppTest.from_function(page, kwargs={"urls": urls}).run(timeout=300)
    for _ in range(RUNS):
        app.button[0].click().run(timeout=300)
        assert not app.exception
    with Client(*urls, timeout=50) as reader:
        assert len(list(reader.session("clicks").entries())) == RUNS
