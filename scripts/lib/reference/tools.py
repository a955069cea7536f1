"""The MCP tools and resources, as a node lists them."""

from .markdown import blocks, codes, link, prose, table
from .schemas import type_of
from .server import JSON

SHARED_BY = 4
"""An optional argument that this many tools define alike is described once."""


def _arguments(tool: JSON) -> list[tuple[str, JSON, bool]]:
    """The name and the schema of each, and whether it is required."""
    schema = tool["inputSchema"]
    return [(name, of, name in schema.get("required", [])) for name, of in schema["properties"].items()]


def _shared(tools: list[JSON]) -> dict[str, JSON]:
    optional = [(name, schema) for tool in tools for name, schema, is_required in _arguments(tool) if not is_required]
    return {name: schema for name, schema in optional if optional.count((name, schema)) >= SHARED_BY}


def _argument_table(arguments: list[tuple[str, JSON, bool]]) -> str:
    rows = [
        [f"**`{name}`**" if is_required else f"`{name}`", type_of(schema), prose(schema.get("description", ""))]
        for name, schema, is_required in arguments
    ]
    return table(["Argument", "Type", "Description"], rows)


def _effect(hints: JSON) -> str:
    if hints.get("readOnlyHint"):
        return "reads"
    return "overwrites or deletes" if hints.get("destructiveHint") else "writes"


def tool_index(tools: list[JSON]) -> str:
    rows = [[link(tool["name"], f"`{tool['name']}`"), tool["title"], _effect(tool["annotations"])] for tool in tools]
    return table(["Tool", "Purpose", "Effect"], rows)


def shared_arguments(tools: list[JSON]) -> str:
    return _argument_table([(name, schema, False) for name, schema in _shared(tools).items()])


def tool_sections(tools: list[JSON]) -> str:
    shared = _shared(tools)
    sections = []
    for tool in tools:
        arguments = _arguments(tool)
        taken = [name for name, schema, is_required in arguments if not is_required and shared.get(name) == schema]
        results = tool.get("outputSchema", {}).get("properties", {})
        notes = [f"Common arguments: {codes(taken)}." if taken else "", f"Result: {codes(results)}." if results else ""]
        own = _argument_table([argument for argument in arguments if argument[0] not in taken])
        sections += [f"### {tool['name']}", prose(tool["description"]), own, " ".join(filter(None, notes))]
    return blocks(*sections)


def resource_table(templates: list[JSON]) -> str:
    rows = [[f"`{template['uriTemplate']}`", prose(template["description"])] for template in templates]
    return table(["URI", "Description"], rows)
