"""The SDK resumes a session in a temporary folder, but begins one in the user's configuration folder."""

import os
import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from claude_agent_sdk import ClaudeAgentOptions

from ._transcript import Entry, is_question


@contextmanager
def removing_local_copy(session_id: str, options: ClaudeAgentOptions, stored: list[Entry]) -> Iterator[None]:
    """Removes the transcripts that the body creates, and that of a killed attempt, which has `stored` its question."""
    env = os.environ | options.env
    home = Path(options.cwd or "", env.get("CLAUDE_CONFIG_DIR") or Path(env.get("HOME") or Path.home(), ".claude"))
    questions = [each["uuid"].encode() for each in stored if is_question(each)]

    def paths() -> set[Path]:
        """Each transcript has a folder for subagents and large results."""
        found = (each / f"{session_id}{suffix}" for each in home.glob("projects/*") for suffix in (".jsonl", ""))
        return {each for each in found if each.stem == session_id and os.path.exists(each)}

    earlier = paths()
    own = {it.with_suffix("") for it in earlier if it.is_file() and any(id in it.read_bytes() for id in questions)}
    try:
        yield
    finally:
        for path in paths() - {each for each in earlier if each.with_suffix("") not in own}:
            (shutil.rmtree if path.is_dir() else os.remove)(path)
