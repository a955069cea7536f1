"""Usage: actor.py follow | write | poll URL...

A reader or writer of the log `reply`. It prints a JSON line for each token, and for each outcome.
"""

import json
import os
import select
import sys
import time

import durable_streams
import httpx
import raftd


def report(**fields: object) -> None:
    print(json.dumps(fields), flush=True)


def session(*urls: str):
    return raftd.Client(*urls, token=os.environ["TOKEN"]).session("reply")


def follow(*urls: str) -> None:
    reply = session(*urls)
    offset = None
    for wait in 0, 600:
        try:
            for entry in reply.follow(after=offset, wait=wait):
                report(token=entry.data)
                offset = entry.offset
            return report(outcome="complete")
        except raftd.WriterLost:
            report(outcome="writer_lost")


def write(*urls: str) -> None:
    """Continues the reply until standard input ends. Reports the tokens that were acknowledged."""
    with session(*urls).writer(take_over=True) as reply:
        first = reply.next_index
        while not select.select([sys.stdin], [], [], 0)[0]:
            tokens = [f"{number}{os.environ['SUFFIX']}" for number in range(first, first + 20)]
            for token in tokens:
                reply.write(token)
                time.sleep(0.01)
            reply.flush()
            first += len(tokens)
            for token in tokens:
                report(token=token)


def poll(url: str) -> None:
    """This client neither reconnects nor knows that streams end."""
    offset = None
    while True:
        try:
            with durable_streams.stream(f"{url}/stream?values=true", offset=offset, live="long-poll") as response:
                for batch in response.iter_json_batches():
                    for token in batch:
                        report(token=token)
                    offset = response.offset
        except (httpx.TransportError, durable_streams.DurableStreamError) as error:
            if getattr(error, "status", None) not in (None, 409, 503):
                raise
            time.sleep(0.3)


if __name__ == "__main__":
    {"follow": follow, "write": write, "poll": poll}[sys.argv[1]](*sys.argv[2:])
