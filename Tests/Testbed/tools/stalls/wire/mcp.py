"""MCP requests over Streamable HTTP."""

from .http import JSON, Request, encode

WITH_BATCHES = "2025-03-26"
WITHOUT_SESSIONS = "2026-07-28"
HEADERS = JSON | {"Accept": "application/json, text/event-stream"}
META = {
    "io.modelcontextprotocol/protocolVersion": WITHOUT_SESSIONS,
    "io.modelcontextprotocol/clientCapabilities": {},
}
Message = dict


def message(method: str, **params: object) -> Message:
    return {"jsonrpc": "2.0", "id": 1, "method": method, "params": params}


def tool(name: str, /, **arguments: object) -> Message:
    return message("tools/call", name=name, arguments=arguments)


def rows(*messages: Message) -> tuple[str, ...]:
    tools = {f"tool {each['params']['name']}" for each in messages if each["method"] == "tools/call"}
    return (*tools, *{f"mcp {each['method']}" for each in messages})


def handshake(**capabilities: object) -> Message:
    client = {"name": "stalls", "version": "1"}
    return message("initialize", protocolVersion=WITH_BATCHES, capabilities=capabilities, clientInfo=client)


def initialize(**capabilities: object) -> Request:
    call = handshake(**capabilities)
    return Request("POST", "/mcp", encode(call), HEADERS, rows=rows(call))


def request(call: Message, session: str | None = None, marker: bytes = b"") -> Request:
    """Within a session, or else in the revision that has none."""
    if session:
        return Request("POST", "/mcp", encode(call), HEADERS | {"Mcp-Session-Id": session}, marker, rows(call))
    params = call["params"]
    headers = HEADERS | {"MCP-Protocol-Version": WITHOUT_SESSIONS, "Mcp-Method": call["method"]}
    if name := params.get("name") or params.get("uri"):
        headers["Mcp-Name"] = name
    return Request("POST", "/mcp", encode(call | {"params": params | {"_meta": META}}), headers, marker, rows(call))


def batch(calls: list[Message], session: str) -> Request:
    """Its marker counts the responses."""
    body = encode([call | {"id": number} for number, call in enumerate(calls)])
    return Request("POST", "/mcp", body, HEADERS | {"Mcp-Session-Id": session}, b'"jsonrpc":"2.0"', rows(*calls))


def changes(session: str, marker: bytes) -> Request:
    return Request("GET", "/mcp", headers=HEADERS | {"Mcp-Session-Id": session}, marker=marker)
