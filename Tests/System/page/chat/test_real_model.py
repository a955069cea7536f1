"""examples/chat with SmolLM2-135M-Instruct in llama.cpp."""

import re
import shutil
import subprocess
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from urllib.request import urlopen

import pytest
from playwright.sync_api import expect
from testbed import children
from testbed.packages import ENVIRONMENTS, require
from testbed.ports import LOOPBACK, free_ports

from .chat_driver import HANG_SECONDS, Tab, running, until

HERE = Path(__file__).parent
CONTEXT_TOKENS = 1024

pytestmark = pytest.mark.nightly(job="replies")


def server_program() -> Path:
    program = Path(shutil.which("llama-server") or ENVIRONMENTS / "llama.cpp/bin/llama-server")
    if not program.exists():
        assert shutil.which("micromamba"), "install llama-server, or micromamba to fetch it"
        create = ["micromamba", "create", "--yes", "--quiet", "--override-channels", "--channel=conda-forge"]
        subprocess.run([*create, "--prefix", program.parents[1], "llama.cpp=*=cpu*"], check=True)
    return program


def model_file() -> Path:
    file = ENVIRONMENTS / "smollm2.gguf"
    if not file.exists():
        python = require("model")
        subprocess.run([python, HERE / "convert_model.py", file.with_suffix(".part")], check=True)
        file.with_suffix(".part").rename(file)
    return file


@pytest.fixture
def model_url(tmp_path: Path) -> Iterator[str]:
    (port,) = free_ports(1)
    options = f"--host {LOOPBACK} --port {port} --ctx-size {CONTEXT_TOKENS} --parallel 1 --threads 1 --temp 0"
    server = children.start([server_program(), "--model", model_file(), *options.split()], tmp_path / "llama.log")

    def is_ready() -> bool:
        assert server.poll() is None, (tmp_path / "llama.log").read_text()
        with suppress(OSError), urlopen(f"http://{LOOPBACK}:{port}/health", timeout=HANG_SECONDS):
            return True
        return False

    try:
        until(is_ready)
        yield f"http://{LOOPBACK}:{port}/v1"
    finally:
        children.kill(server)


def test_it_answers_stops_and_outgrows_its_context(browser, model_url: str, tmp_path: Path) -> None:
    def ask(question: str, note: str = ""):
        count = tab.messages.count()
        tab.ask(question)
        answer = tab.messages.nth(count + 1)
        expect(answer).to_have_attribute("title", note)
        return answer

    with running(tmp_path, {"CHAT_MODEL_URL": model_url}) as example, browser.new_page() as page:
        tab = Tab(page, example.url)
        expect(ask("What is the capital of France?")).to_contain_text("Paris")
        story = ask("Write a long story about a dragon.", "Writing…")
        expect(story).to_have_text(re.compile(r"\w+ \w+ \w+"))
        tab.press("Stop")
        expect(story).to_have_attribute("title", "Stopped")
        expect(story).not_to_be_empty()
        for country, capital in [("Italy", "Rome"), ("Spain", "Madrid")]:
            padding = "Good morning. " * (CONTEXT_TOKENS // 5)
            expect(ask(f"{padding}What is the capital of {country}?")).to_contain_text(capital)
        assert "exceeds the available context size" in (tmp_path / "llama.log").read_text()
        print(*(text[-100:] for text in tab.messages.all_text_contents()), sep="\n")
