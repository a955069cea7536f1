"""A proxy that counts requests and the bytes of their bodies."""

from collections.abc import Iterator
from contextlib import contextmanager

from servers import Request, Response, forward, serving


class Traffic:
    url: str

    def __init__(self) -> None:
        self.exchanges: list[tuple[Request, Response]] = []

    def take(self) -> tuple[int, int, int]:
        """The requests, the bytes sent and the bytes received since the last call."""
        taken = self.exchanges
        self.exchanges = []
        sent = sum(len(request.body) for request, _ in taken)
        return len(taken), sent, sum(len(response.body) for _, response in taken)


@contextmanager
def counting(url: str) -> Iterator[Traffic]:
    traffic = Traffic()

    def respond(request: Request) -> Response:
        response = forward(request, url)
        traffic.exchanges.append((request, response))
        return response

    with serving(respond) as traffic.url:
        yield traffic
