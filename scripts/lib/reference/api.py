"""The layout that the pages of both clients share."""

from dataclasses import dataclass

from .markdown import blocks, prose, table


@dataclass(frozen=True)
class Member:
    """A method, a function, a property or a field."""

    name: str
    signature: str
    """What follows the name: parameters and result, or a type."""
    doc: str = ""


@dataclass(frozen=True)
class Definition:
    """A row in a table of types or errors."""

    name: str
    code: str
    """Its fields, its base or what it stands for."""
    doc: str
    fields: list[Member]
    """Those with a doc comment are explained after `doc`."""


def is_constructed_by_users(class_name: str) -> bool:
    """The client and the adapters. Instances of other classes come from methods, so their constructors are internal."""
    return class_name == "Client" or class_name.startswith("Raftd")


def paragraphs(doc: str) -> str:
    return blocks(*map(prose, doc.split("\n\n")))


def member_list(members: list[Member]) -> str:
    items = []
    for member in members:
        signature = f"`{member.signature}`" if member.signature else ""
        items.append(f"- **`{member.name}`**{signature}" + (f"<br>\n  {prose(member.doc)}" if member.doc else ""))
    return "\n".join(items)


def definition_table(head: list[str], definitions: list[Definition]) -> str:
    rows = []
    for definition in definitions:
        notes = [prose(definition.doc), *(f"`{of.name}`: {prose(of.doc)}" for of in definition.fields if of.doc)]
        code = f"`{definition.code}`" if definition.code else ""
        rows.append([f"`{definition.name}`", code, "<br>".join(filter(None, notes))])
    return table(head, rows)
