"""Services from the `raftd://` URI that `adk web` and `adk api_server` are given."""

from pathlib import Path
from urllib.parse import parse_qsl

from .._client.api_async import AsyncClient
from ._artifacts import RaftdArtifactService
from ._memory import RaftdMemoryService
from ._service import RaftdSessionService

FORM = "raftd://HOST:PORT[,HOST:PORT...][?OPTION=VALUE&...]"
OPTIONS = ("authority", "learn_members", "prefix", "timeout", "tls", "token_file", "ttl")


def service_from_uri(uri: str, **_: object) -> RaftdSessionService:
    """The factory for ADK's service registry. The URI is `raftd://HOST:PORT,HOST:PORT`, with the options `prefix`,
    `ttl`, `timeout`, `token_file`, `authority`, `tls` and `learn_members`. TLS is the default with a token or a CA
    certificate."""
    client, prefix, ttl = _parse(uri, "session")
    return RaftdSessionService(client, prefix=prefix, ttl=ttl)


def artifact_service_from_uri(uri: str, **_: object) -> RaftdArtifactService:
    """The factory of the artifact service. It takes the same URI as `service_from_uri`."""
    client, prefix, ttl = _parse(uri, "artifact")
    return RaftdArtifactService(client, prefix=prefix, ttl=ttl)


def memory_service_from_uri(uri: str, **_: object) -> RaftdMemoryService:
    """The factory of the memory service. It takes the same URI as `service_from_uri`, without `ttl`."""
    client, prefix, _ttl = _parse(uri, "memory")
    return RaftdMemoryService(client, prefix=prefix)


def _parse(uri: str, kind: str) -> tuple[AsyncClient, str, float | None]:
    scheme, _separator, rest = uri.partition("://")
    hosts, _separator, query = rest.partition("?")
    nodes = hosts.removesuffix("/").split(",")
    # Messages never show the URI, which may contain a secret by mistake.
    if scheme != "raftd" or not all(nodes) or any("/" in node or "@" in node for node in nodes):
        raise ValueError(f"the URI of the {kind} service must have the form {FORM}; give a token as token_file=PATH")
    options = dict(parse_qsl(query, keep_blank_values=True))
    if not options.keys() <= set(OPTIONS):
        raise ValueError(f"the URI of the {kind} service has an unknown option: use only {', '.join(OPTIONS)}")
    if kind == "memory" and "ttl" in options:
        raise ValueError("memories do not expire: remove ttl from the URI of the memory service")
    tls = _flag(kind, "tls", options.get("tls", "true" if options.keys() & {"authority", "token_file"} else "false"))
    client = AsyncClient(
        *(f"{'https' if tls else 'http'}://{node}" for node in nodes),
        token=Path(options["token_file"]) if "token_file" in options else None,
        authority=options.get("authority"),
        timeout=_seconds(kind, "timeout", options.get("timeout", "10")),
        learn_members=_flag(kind, "learn_members", options.get("learn_members", "true")),
    )
    ttl = _seconds(kind, "ttl", options["ttl"]) if "ttl" in options else None
    return client, options.get("prefix", "adk/"), ttl


def _flag(kind: str, name: str, text: str) -> bool:
    if text not in ("true", "false"):
        raise ValueError(f"{name} in the URI of the {kind} service must be true or false")
    return text == "true"


def _seconds(kind: str, name: str, text: str) -> float:
    try:
        return float(text)
    except ValueError:
        raise ValueError(f"{name} in the URI of the {kind} service must be a number of seconds") from None
