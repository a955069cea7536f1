"""Asks the binaries to describe themselves."""

import json
import os
import subprocess
from dataclasses import dataclass
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from testbed.cluster import Cluster
from testbed.node import Node, NodeFailure, Site
from testbed.programs import Programs

JSON = dict[str, Any]
MCP_VERSION = "2025-11-25"


@dataclass(frozen=True)
class Served:
    """What a running node reports about its interfaces."""

    openapi: JSON
    metrics: str
    tools: list[JSON]
    resource_templates: list[JSON]


def without_settings() -> tuple[str, ...]:
    """A launcher that keeps the caller's RAFTD_* variables from the binary."""
    return ("env", *(f"--unset={name}" for name in os.environ if name.startswith("RAFTD_")))


def help_of(binary: Path, *command: str) -> JSON:
    """The command as ArgumentParser describes it."""
    words = [*without_settings(), str(binary), *command, "--experimental-dump-help"]
    return json.loads(subprocess.run(words, check=True, stdout=subprocess.PIPE, timeout=60).stdout)["command"]


def ask_node(programs: Programs) -> Served:
    """Runs a temporary cluster of one node on loopback."""
    sites = [Site(launcher=without_settings())]
    with (
        TemporaryDirectory(prefix="raftd-reference-") as folder,
        Cluster.on_free_ports(programs, Path(folder), ["--peers", ""], count=1, sites=sites) as cluster,
    ):
        cluster.start()
        (node,) = cluster.nodes
        return Served(
            node.get("/openapi.json").json(),
            node.get("/metrics").text,
            _mcp_result(node, "tools/list")["tools"],
            _mcp_result(node, "resources/templates/list")["resourceTemplates"],
        )


def _mcp_result(node: Node, method: str) -> JSON:
    headers = {"Content-Type": "application/json", "Accept": "application/json, text/event-stream"}
    hello = {"protocolVersion": MCP_VERSION, "capabilities": {}, "clientInfo": {"name": "reference", "version": "1"}}
    with node.client(node.client_port, timeout=30) as client:
        for number, (name, parameters) in enumerate([("initialize", hello), (method, {})]):
            message = {"jsonrpc": "2.0", "id": number, "method": name, "params": parameters}
            response = client.request("POST", "/mcp", json.dumps(message).encode(), headers)
            if response.status != 200 or "result" not in response.json():
                raise NodeFailure(f"MCP's {name} failed with {response.status}: {response.text}")
            headers.setdefault("Mcp-Session-Id", response.headers.get("mcp-session-id", ""))
    return response.json()["result"]
