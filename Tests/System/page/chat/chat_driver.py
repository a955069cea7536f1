"""Runs examples/chat, and operates its page."""

import json
import os
import re
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import TypeVar
from urllib.request import urlopen

from playwright.sync_api import Page, expect
from testbed import children
from testbed.programs import REPOSITORY

EXAMPLE = REPOSITORY / "examples/chat"
HANG_SECONDS = 120
OPTIONS = ["--port=0", "--election-timeout-min=1500", "--election-timeout-max=2000"]
T = TypeVar("T")


def until(probe: Callable[[], T | None]) -> T:
    deadline = time.monotonic() + HANG_SECONDS
    while not (result := probe()):
        assert time.monotonic() < deadline, "timed out"
        time.sleep(0.05)
    return result


class Example:
    def __init__(self, process: children.Child, folder: Path):
        self.process = process
        self.folder = folder
        self.url, self.node = self.printed(r"Chat: (\S+)\nraftd: (\S+)/ui").groups()

    @property
    def output(self) -> str:
        return (self.folder / "output").read_text()

    def printed(self, pattern: str) -> re.Match[str]:
        def probe() -> re.Match[str] | None:
            assert self.process.poll() is None, self.output
            return re.search(pattern, self.output)

        return until(probe)

    def stored(self, path: str) -> str:
        with urlopen(self.node + path, timeout=HANG_SECONDS) as response:
            return response.read().decode()

    @property
    def workers(self) -> list[int]:
        """The ids of their processes."""
        return [pid for pid in descendants(self.process.pid) if b"spawn_main" in command_of(pid)]

    def nodes_with(self, text: str) -> set[str]:
        """The nodes whose files contain the text."""
        data = self.folder / "data"
        found = set()
        for path in data.glob("cluster-*/**/*"):
            with suppress(FileNotFoundError):
                if path.is_file() and text.encode() in path.read_bytes():
                    found.add(path.relative_to(data).parts[0])
        return found


def descendants(pid: int) -> list[int]:
    direct = [int(word) for file in Path(f"/proc/{pid}/task").glob("*/children") for word in file.read_text().split()]
    return direct + [each for child in direct for each in descendants(child)]


def command_of(pid: int) -> bytes:
    with suppress(OSError):
        return Path(f"/proc/{pid}/cmdline").read_bytes()
    return b""


def is_running(pid: int) -> bool:
    return bool(command_of(pid))


@contextmanager
def running(folder: Path, settings: dict[str, str], command: list[str] | None = None) -> Iterator[Example]:
    """Without `command`, it runs the sources of the example and the client."""
    variables = {name: value for name, value in os.environ.items() if not name.startswith("CHAT_")} | settings
    if command is None:
        command = [sys.executable, "-B", str(EXAMPLE / "run.py"), "--data-dir=data"]
    process = children.start([*command, *OPTIONS], folder / "output", env=variables, cwd=folder)
    try:
        yield Example(process, folder)
    finally:
        children.interrupt(process)


class Tab:
    def __init__(self, page: Page, url: str):
        self.page = page
        self.messages = page.locator("#messages p")
        self.titles = page.locator("nav a")
        self.notice = page.locator("#notice")
        page.set_default_timeout(HANG_SECONDS * 1000)
        page.on("dialog", lambda dialog: dialog.accept())
        page.goto(url)
        page.wait_for_url(re.compile("#."))

    def press(self, name: str) -> None:
        self.page.get_by_role("button", name=name).click()

    def ask(self, text: str) -> None:
        self.page.get_by_placeholder("Message").fill(text)
        self.press("Send")

    def new_chat(self) -> None:
        self.press("New chat")
        expect(self.messages).to_have_count(0)

    def shows(self, *messages: str | re.Pattern[str], note: str | re.Pattern[str] = "") -> None:
        """Without a note, the last message is complete and stored."""
        expect(self.messages.nth(len(messages) - 1)).to_have_attribute("title", note)
        expect(self.messages).to_have_text(list(messages))

    def export(self) -> dict[str, list[str]]:
        with self.page.expect_download() as download:
            self.press("Export data")
        chats = json.loads(download.value.path().read_text())
        return {chat["title"]: [message["content"] for message in chat["messages"]] for chat in chats}
