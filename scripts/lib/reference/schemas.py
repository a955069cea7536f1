"""Short descriptions of JSON Schemas."""

from .markdown import codes
from .server import JSON

LARGEST_BOUND = 1 << 53
"""A maximum above this is only that of the integer type."""


def alternatives(schema: JSON) -> list[JSON]:
    """The leaves of anyOf, without null. An untyped value has it in `then`."""
    choices = (schema if "type" in schema else schema.get("then", schema)).get("anyOf")
    if choices:
        return [leaf for choice in choices for leaf in alternatives(choice)]
    return [] if schema.get("type") == "null" else [schema]


def type_of(schema: JSON) -> str:
    """The type or the allowed values, the range and the default, as Markdown."""
    text = " or ".join(dict.fromkeys(_leaf_type(leaf) for leaf in alternatives(schema)))
    if "default" in schema:
        default = schema["default"]
        text += f"; default `{str(default).lower() if isinstance(default, bool) else default}`"
    return text


def _leaf_type(schema: JSON) -> str:
    if "$ref" in schema:
        return "string"
    if values := schema.get("enum") or ([schema["const"]] if "const" in schema else []):
        return codes(values)
    if "items" in schema:
        return f"array of {type_of(schema['items'])}"
    if schema.get("maximum", LARGEST_BOUND) < LARGEST_BOUND:
        return f"{schema['type']}, {schema.get('minimum', 0):,} to {schema['maximum']:,}"
    return schema.get("type", "any")


def shape(schema: JSON) -> str:
    """The field names of nested objects and arrays, such as `{a, b?: [{c}]}`; empty for anything else."""
    return _shape(alternatives(schema))


def _shape(leaves: list[JSON]) -> str:
    if items := [item for leaf in leaves if "items" in leaf for item in alternatives(leaf["items"])]:
        is_mixed = any(item.get("type") == "string" for item in items) and _shape(items)
        return f"[{'string | ' if is_mixed else ''}{_shape(items) or '…'}]"
    objects = [leaf for leaf in leaves if "properties" in leaf]
    fields = []
    for name in dict.fromkeys(name for leaf in objects for name in leaf["properties"]):
        mark = "" if all(name in leaf.get("required", []) for leaf in objects) else "?"
        inner = _shape([one for leaf in objects for one in alternatives(leaf["properties"].get(name, {}))])
        fields.append(f"{name}{mark}: {inner}" if inner else f"{name}{mark}")
    if fields:
        return f"{{{', '.join(fields)}}}"
    if any(isinstance(leaf.get("additionalProperties"), dict) for leaf in leaves):
        return "{NAME: VALUE, …}"
    references = [leaf["$ref"].rpartition("/")[2] for leaf in leaves if "$ref" in leaf]
    return next((name for name in references if name not in ("Name", "Key", "Identifier", "ErrorCode")), "")
