"""The sections of the JavaScript client's page."""

import re
from pathlib import PurePosixPath

from .api import Definition, Member, definition_table, is_constructed_by_users, member_list, paragraphs
from .declarations import Declaration, Declarations, members_of, one_line
from .markdown import blocks
from .server import JSON

FIRST = ["Client", "Session", "Heap", "Lease", "Feed"]
"""Other classes follow in the order of their export."""


def javascript_sections(declarations: Declarations, manifest: JSON) -> str:
    """`manifest` is package.json."""
    entries = {
        manifest["name"] + path[1:]: declarations.exports(PurePosixPath(entry["types"]).name.removesuffix(".d.ts"))
        for path, entry in manifest["exports"].items()
    }
    exported = [declaration for exports in entries.values() for declaration in exports]
    errors = _errors(exported)
    sections = []
    for entry, exports in entries.items():
        is_main = entry == manifest["name"]
        if not is_main:
            sections.append(f"## {entry}")
        classes = [declaration for declaration in exports if declaration.kind == "class" and declaration not in errors]
        for declaration in sorted(classes, key=lambda of: FIRST.index(of.name) if of.name in FIRST else len(FIRST)):
            members = [Member(of.name, one_line(of.signature), of.doc) for of in _members(declaration)]
            heading = f"{'##' if is_main else '###'} {declaration.name}"
            sections += [heading, paragraphs(declaration.doc), member_list(members)]
        if values := [Member(of.name, one_line(of.text), of.doc) for of in exports if of.kind in ("function", "const")]:
            sections += ["## Functions" if is_main else "### Functions", member_list(values)]
    types = [_type(declaration) for declaration in _types(declarations, exported)]
    sections += ["## Types", definition_table(["Type", "Definition", "Description"], types)]
    sections += ["## Errors", definition_table(["Error", "Base", "Description"], list(map(_error, errors)))]
    return blocks(*sections)


def _base(declaration: Declaration) -> str:
    base = re.match(r" extends (\w+)", declaration.text)
    return base[1] if base else ""


def _errors(exported: list[Declaration]) -> list[Declaration]:
    """The subclasses of Error. A base class is declared before its subclasses."""
    errors: list[Declaration] = []
    for declaration in exported:
        if _base(declaration) in ["Error", *(error.name for error in errors)]:
            errors.append(declaration)
    return errors


def _members(declaration: Declaration) -> list[Member]:
    return [
        Member(f"new {declaration.name}", member.signature, member.doc) if member.name == "constructor" else member
        for member in members_of(declaration)
        if member.name != "constructor" or is_constructed_by_users(declaration.name)
    ]


def _types(declarations: Declarations, exported: list[Declaration]) -> list[Declaration]:
    """The exported types, and all that a public signature leads to."""
    pending = [declaration for declaration in exported if declaration.kind == "type"]
    for owner in exported:
        code = " ".join(member.signature for member in _members(owner)) if owner.kind == "class" else owner.text
        pending += declarations.types_in(owner.module, code)
    found = set()
    while pending:
        if (declaration := pending.pop()) not in found:
            found.add(declaration)
            pending += declarations.types_in(declaration.module, declaration.text)
    return sorted(found, key=lambda declaration: (declaration.name, declaration.module))


def _type(declaration: Declaration) -> Definition:
    code = one_line(declaration.text).removeprefix("= ")
    if code.startswith("{ _"):
        return Definition(declaration.name, "", declaration.doc or "Opaque.", [])
    return Definition(declaration.name, code, declaration.doc, members_of(declaration))


def _error(declaration: Declaration) -> Definition:
    fields = [
        Member(member.name, "", member.doc or f"`{one_line(member.signature)[2:]}`")
        for member in members_of(declaration)
        if member.name != "constructor"
    ]
    return Definition(declaration.name, _base(declaration), declaration.doc, fields)
