"""docs/tutorial.md matches examples/chat, and its commands work."""

import os
import re
import shutil
import subprocess
import time
from signal import SIGINT, SIGKILL
from textwrap import indent

import pytest
from playwright.sync_api import expect
from testbed.programs import REPOSITORY

from .chat_driver import EXAMPLE, HANG_SECONDS, Tab, descendants, is_running, running, until

TUTORIAL = (REPOSITORY / "docs/tutorial.md").read_text()
BLOCKS = re.findall(r"(?ms)^```(\w*)\n(.*?)^```", TUTORIAL)
(COMMANDS,) = [code.splitlines() for language, code in BLOCKS if language == "sh"]
SOURCES = "".join(path.read_text() for path in EXAMPLE.glob("*.*"))
SCRIPTED = re.compile(r"^This is a scripted reply.*so far\.\s*$", re.DOTALL)


def test_the_example_is_short():
    assert SOURCES.count("\n") <= 400


def test_the_tutorial_quotes_the_example():
    for language, code in BLOCKS:
        assert language == "sh" or indent(code, "  " if language == "js" else "") in SOURCES
    for setting in re.findall(r"`(CHAT_\w+|--[\w-]+)", TUTORIAL):
        assert f'"{setting}"' in SOURCES


def test_a_reply_survives_ctrl_c_and_no_process_does(browser, tmp_path):
    for signal in (SIGINT, SIGKILL):
        with running(tmp_path, {}) as example, browser.new_page() as page:
            tab = Tab(page, example.url)
            if signal == SIGINT:
                tab.ask("Hello")
                expect(tab.messages.last).to_contain_text("before you see it")
            else:
                tab.titles.first.click()
                tab.shows("Hello", SCRIPTED)
            started = descendants(example.process.pid)
            assert len(started) >= 5
            (os.killpg if signal == SIGINT else os.kill)(example.process.pid, signal)
            assert example.process.wait(HANG_SECONDS) == (0 if signal == SIGINT else -SIGKILL)
            until(lambda started=started: not any(map(is_running, started)))
            assert "KeyboardInterrupt" not in example.output
        (tmp_path / "output").unlink()


@pytest.mark.nightly(job="replies")
def test_the_commands_work_with_only_the_wheels(browser, tmp_path, monkeypatch):
    subprocess.run([REPOSITORY / "scripts/package", "--only", "portable", "--output", tmp_path], check=True)
    shutil.copytree(EXAMPLE, tmp_path / "chat")
    for name in ("RAFTD_BIN_DIR", "PYTHONPATH"):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setenv("PIP_NO_CACHE_DIR", "1")
    began = time.monotonic()
    subprocess.run(["sh", "-ec", "\n".join(COMMANDS[:-1])], cwd=tmp_path, check=True)
    print(f"installed after {time.monotonic() - began:.1f} s")
    with running(tmp_path, {}, COMMANDS[-1].split()) as example, browser.new_page() as page:
        tab = Tab(page, example.url)
        tab.ask("Hello")
        expect(tab.messages.last).to_contain_text("This")
        print(f"first token after {time.monotonic() - began:.1f} s")
        tab.shows("Hello", SCRIPTED)
        print(f"complete reply after {time.monotonic() - began:.1f} s")
