"""A proxy that loses the responses to writes, which have happened."""

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field

from servers import Request, Response, forward, serving


@dataclass
class Lossy:
    url: str = ""
    to_pass: int = 0
    """How many writes get their response first."""
    to_lose: float = 0
    requests: list[Request] = field(default_factory=list)


@contextmanager
def lossy(url: str) -> Iterator[Lossy]:
    proxy = Lossy()

    def respond(request: Request) -> Response:
        if request.path != "/v1/txn":
            proxy.requests.append(request)
        response = forward(request, url)
        if request.method == "GET" or not request.path.startswith("/v1/sessions") or response.status != 200:
            return response
        proxy.to_pass -= 1
        if proxy.to_pass >= 0 or proxy.to_lose <= 0:
            return response
        proxy.to_lose -= 1
        return Response(502)

    with serving(respond) as proxy.url:
        yield proxy
