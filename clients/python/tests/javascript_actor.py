"""The JavaScript client in another process, for tests of the layouts that both clients share."""

import json
from contextlib import contextmanager
from pathlib import Path
from subprocess import PIPE

from testbed import children

EVENTS = "let body = ''; for await (const each of reply.events()) body += each; return body;"


@contextmanager
def javascript(url):
    """Yields a function that runs the body of an async function, with `client` and the given values in scope."""

    def run(body, **values):
        print(json.dumps([body, values]), file=actor.stdin, flush=True)
        return json.loads(actor.stdout.readline())

    command = ["node", Path(__file__).with_suffix(".cjs"), url]
    with children.start(command, stdin=PIPE, stdout=PIPE, encoding="utf-8") as actor:
        try:
            yield run
        finally:
            children.kill(actor)
