#!/usr/bin/env python3
"""Stands in for Claude Code under the real SDK. It uses no network, and answers with the length of its transcript."""

import json
import os
import re
import signal
import sys
from pathlib import Path
from uuid import uuid4


def send(**message):
    print(json.dumps(message), flush=True)


def main():
    if "-v" in sys.argv:
        return print("99.0.0")
    session = re.search(r"--(?:resume|session-id)[= ](\S+)", " ".join(sys.argv))[1]
    project = re.sub("[^a-zA-Z0-9]", "-", os.getcwd())
    file = Path(os.environ["CLAUDE_CONFIG_DIR"], "projects", project, f"{session}.jsonl")
    count = len(file.read_text().splitlines()) if file.exists() else 0
    for request in map(json.loads, sys.stdin):
        if request["type"] == "control_request":
            response = {"subtype": "success", "request_id": request["request_id"], "response": {}}
            send(type="control_response", response=response)
        elif request["type"] == "user" and request["message"]["content"] == "Work for ever":
            send(type="system", subtype="working", pid=os.getpid())
            signal.pause()
        elif request["type"] == "user":
            answer = f"I remember {count} entries."
            entries = [
                {"type": "user", "uuid": str(uuid4()), "message": request["message"]},
                {"type": "assistant", "uuid": str(uuid4()), "message": {"role": "assistant", "content": answer}},
            ]
            count += len(entries)
            send(type="transcript_mirror", filePath=str(file), entries=entries)
            costs = {"duration_ms": 0, "duration_api_ms": 0, "num_turns": 1}
            send(type="result", subtype="success", is_error=False, session_id=session, result=answer, **costs)


if __name__ == "__main__":
    main()
