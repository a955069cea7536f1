"""HTTP to one node, with the three outcomes that matter: an answer, certainly not done, or unknown."""

import http.client
import json
import ssl
from dataclasses import dataclass, field
from pathlib import Path

from .ports import LOOPBACK


class NotSent(Exception):
    """No connection: the node has not seen the request."""


class NoAnswer(Exception):
    """The connection ended or time ran out after the request may have left: a write may have happened."""


@dataclass(frozen=True)
class Answer:
    status: int
    body: bytes
    revision: int | None
    """The revision in the ETag, if there is one."""
    headers: dict[str, str] = field(default_factory=dict, compare=False)
    """Names are in lower case."""

    @property
    def text(self) -> str:
        return self.body.decode(errors="replace")

    def json(self) -> dict:
        return json.loads(self.body)

    @property
    def code(self) -> str:
        """The code of an error, else the status."""
        try:
            return self.json()["code"]
        except (ValueError, KeyError, TypeError):
            return str(self.status)


@dataclass(frozen=True)
class Access:
    """What a client has that wants to be let in."""

    authorities: Path | None = None
    """The certificates that it trusts, read again for each connection. With them it speaks TLS if the port does."""
    token: str | None = None
    certificate: Path | None = None
    """The file with its own certificate and key."""
    source: str | None = None
    """The address that it connects from."""

    @property
    def headers(self) -> dict[str, str]:
        return {} if self.token is None else {"Authorization": f"Bearer {self.token}"}


class Client:
    """One connection to one port, kept alive and opened again when needed."""

    def __init__(self, port: int, timeout: float = 5.0, host: str = LOOPBACK, access: Access | None = None):
        self.port = port
        self.access = access or Access()
        self._host = host
        self._timeout = timeout
        self._source = (self.access.source, 0) if self.access.source else None
        self._connection = http.client.HTTPConnection(host, port, timeout, self._source)

    def __enter__(self) -> "Client":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        self._connection.close()

    def get(self, path: str) -> Answer:
        return self.request("GET", path)

    def put(self, path: str, value: bytes, headers: dict[str, str] | None = None) -> Answer:
        return self.request("PUT", path, value, headers)

    def request(
        self, method: str, path: str, body: bytes | None = None, headers: dict[str, str] | None = None
    ) -> Answer:
        """Raises NotSent or NoAnswer."""
        if self._connection.sock is None:
            try:
                self._connect()
            except OSError as error:
                self.close()
                raise NotSent(f"port {self.port}: {error}") from None
        try:
            self._connection.request(method, path, body, self.access.headers | (headers or {}))
            response = self._connection.getresponse()
            fields = {name.lower(): value for name, value in response.getheaders()}
            return Answer(response.status, response.read(), _revision(fields.get("etag")), fields)
        except (OSError, http.client.HTTPException) as error:
            self.close()
            raise NoAnswer(f"port {self.port}: {error!r}") from None

    def _connect(self) -> None:
        if self.access.authorities is not None:
            context = ssl.create_default_context(cafile=self.access.authorities)
            if self.access.certificate is not None:
                context.load_cert_chain(self.access.certificate)
            self._connection = http.client.HTTPSConnection(
                self._host, self.port, timeout=self._timeout, source_address=self._source, context=context
            )
            try:
                return self._connection.connect()
            except ssl.SSLError as error:
                if error.reason != "WRONG_VERSION_NUMBER":
                    raise
            # The port answered the handshake with HTTP.
            self._connection = http.client.HTTPConnection(self._host, self.port, self._timeout, self._source)
        self._connection.connect()


def _revision(tag: str | None) -> int | None:
    return None if tag is None else int(tag.strip('"'))
