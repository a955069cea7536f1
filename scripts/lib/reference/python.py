"""The sections of the Python client's page."""

import ast
import re

from .api import Definition, Member, definition_table, is_constructed_by_users, member_list, paragraphs
from .markdown import blocks, codes
from .python_source import Function, Package, Symbol, annotation, bases_of, fields_of, methods_of, signature

MAIN_MODULE = "raftd"
FIRST = ["Client", "Session", "Heaps", "Heap", "Lease", "Watch", "Reply", "Queue", "Follower", "Writer"]
"""Other classes follow in the order of `__all__`."""


def python_sections(package: Package) -> str:
    exports = package.exports()
    main = exports.pop(MAIN_MODULE)
    names = {symbol.name for symbol in main}
    twins = {symbol.name for symbol in main if symbol.name.startswith("Async") and symbol.name[5:] in names}
    errors = [symbol for symbol in main if any("Exception" in bases_of(of) for of in package.lineage(symbol))]
    others = [symbol for symbol in main if symbol not in errors and symbol.name not in twins]
    classes = [symbol for symbol in others if any(method.signature[0] == "(" for method in methods_of(symbol))]
    classes.sort(key=lambda symbol: FIRST.index(symbol.name) if symbol.name in FIRST else len(FIRST))
    functions = [symbol for symbol in others if isinstance(symbol.node, Function)]
    types = [symbol for symbol in others if symbol not in classes and symbol not in functions]
    types += _aliases(package, classes + [symbol for symbols in exports.values() for symbol in symbols], names)

    sections = []
    for symbol in classes:
        twin = f"For asyncio: `Async{symbol.name}`." if f"Async{symbol.name}" in twins else ""
        sections += [f"## {symbol.name}", paragraphs(symbol.doc), twin, member_list(_members(symbol))]
    if functions:
        sections += ["## Functions", member_list([_function(symbol) for symbol in functions])]
    rows = [_type(package, symbol) for symbol in sorted(types, key=lambda symbol: symbol.name)]
    sections += ["## Types", definition_table(["Type", "Fields or definition", "Description"], rows)]
    errors.sort(key=lambda symbol: [ancestor.name for ancestor in package.lineage(symbol)])
    rows = [Definition(error.name, ", ".join(bases_of(error)), error.doc, _explained(error)) for error in errors]
    sections += ["## Exceptions", definition_table(["Exception", "Base", "Description"], rows)]
    for module, symbols in exports.items():
        sections += [f"## {module}", *map(_adapter, symbols)]
    return blocks(*sections)


def _function(symbol: Symbol) -> Member:
    return Member(symbol.name, signature(symbol.node) if isinstance(symbol.node, Function) else "", symbol.doc)


def _members(symbol: Symbol) -> list[Member]:
    methods = methods_of(symbol)
    constructors = [
        Member(symbol.name, method.signature, method.doc)
        for method in methods
        if method.name == "__init__" and is_constructed_by_users(symbol.name)
    ]
    return constructors + fields_of(symbol) + [method for method in methods if method.name != "__init__"]


def _explained(error: Symbol) -> list[Member]:
    """The attributes of an exception. One without a docstring is described by its type."""
    return [Member(of.name, of.signature, of.doc or f"`{of.signature[2:] or 'Any'}`") for of in fields_of(error)]


def _adapter(symbol: Symbol) -> str:
    """Methods without a docstring are only named: the framework documents them."""
    if not isinstance(symbol.node, ast.ClassDef):
        return member_list([_function(symbol)])
    own = [member for member in _members(symbol) if member.doc or member.name == symbol.name]
    others = dict.fromkeys(member.name.split()[-1] for member in _members(symbol) if member not in own)
    also = f"Other members: {codes(others)}." if others else ""
    return blocks(f"### {symbol.name}", paragraphs(symbol.doc), member_list(own), also)


def _aliases(package: Package, classes: list[Symbol], exported: set[str]) -> list[Symbol]:
    """The type aliases that signatures use but the package does not export."""
    aliases = {}
    for owner in classes:
        for name in re.findall(r"\b[A-Z][a-z]\w*", " ".join(member.signature for member in _members(owner))):
            symbol = None if name in exported else package.find(owner.module, name)
            if symbol and isinstance(symbol.node, ast.Assign | ast.AnnAssign):
                aliases[name] = symbol
    return list(aliases.values())


def _type(package: Package, symbol: Symbol) -> Definition:
    if isinstance(symbol.node, ast.Assign | ast.AnnAssign):
        return Definition(symbol.name, annotation(symbol.node.value), symbol.doc, [])
    fields = [field for owner in package.lineage(symbol) for field in fields_of(owner) + methods_of(owner)]
    own = fields_of(symbol) + methods_of(symbol)
    return Definition(symbol.name, ", ".join(field.name + field.signature for field in fields), symbol.doc, own)
