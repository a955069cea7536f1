"""Reads the public names of a Python package from its source text. Nothing is imported, so no dependency is needed."""

import ast
import re
from dataclasses import dataclass
from itertools import zip_longest

from .api import Member
from .failure import SourceMismatch

Function = ast.FunctionDef | ast.AsyncFunctionDef
SPECIAL_METHODS = {"__init__", "__call__", "__getitem__", "__next__"}


@dataclass(frozen=True)
class Symbol:
    module: str
    """The path of the file that defines it."""
    name: str
    node: ast.stmt
    doc: str


class Package:
    def __init__(self, files: dict[str, str]):
        """`files` maps paths such as `raftd/__init__.py` to texts."""
        self.modules = {path: ast.parse(text, path) for path, text in sorted(files.items())}

    def exports(self) -> dict[str, list[Symbol]]:
        """The `__all__` of each public module, by its dotted name."""
        exports = {}
        for path in self.modules:
            dotted = path.removesuffix(".py").removesuffix("/__init__").replace("/", ".")
            listed = self.find(path, "__all__")
            if "._" in dotted or not listed or not isinstance(listed.node, ast.Assign | ast.AnnAssign):
                continue
            names = [name for name in ast.literal_eval(listed.node.value or "[]") if not name.startswith("_")]
            exports[dotted] = [self._require(path, name) for name in names]
        return dict(sorted(exports.items()))

    def _require(self, module: str, name: str) -> Symbol:
        if symbol := self.find(module, name):
            return symbol
        raise SourceMismatch(f"{module} exports `{name}`, but neither defines it nor imports it from the package")

    def find(self, module: str, name: str) -> Symbol | None:
        """Follows relative imports. None for what the package does not define."""
        for node, doc in documented(self.modules[module].body):
            if name_of(node) == name:
                return Symbol(module, name, node, doc)
        for line in ast.walk(self.modules[module]):
            if isinstance(line, ast.ImportFrom) and line.level:
                stem = "/".join([*module.split("/")[: -line.level], *filter(None, (line.module or "").split("."))])
                source = next((path for path in (f"{stem}.py", f"{stem}/__init__.py") if path in self.modules), module)
                for alias in line.names:
                    if (alias.asname or alias.name) == name and source != module:
                        return self.find(source, alias.name)
        return None

    def lineage(self, symbol: Symbol) -> list[Symbol]:
        """The class's ancestors in the package, the most distant first, and then the class."""
        bases = [self.find(symbol.module, base) for base in bases_of(symbol)]
        return [ancestor for base in bases if base for ancestor in self.lineage(base)] + [symbol]


def name_of(node: ast.stmt) -> str:
    match node:
        case ast.ClassDef(name) | ast.FunctionDef(name) | ast.AsyncFunctionDef(name):
            return name
        case ast.Assign([target]) | ast.AnnAssign(target):
            return ast.unparse(target)
    return ""


def documented(body: list[ast.stmt]) -> list[tuple[ast.stmt, str]]:
    """Each statement with its docstring. That of an assignment is the string after it."""
    pairs: list[tuple[ast.stmt, str]] = []
    for node, following in zip_longest(body, body[1:]):
        match node, following:
            case ast.ClassDef() | ast.FunctionDef() | ast.AsyncFunctionDef(), _:
                pairs.append((node, ast.get_docstring(node) or ""))
            case _, ast.Expr(ast.Constant(str(doc))):
                pairs.append((node, doc))
            case _:
                pairs.append((node, ""))
    return pairs


def body_of(symbol: Symbol) -> list[ast.stmt]:
    return symbol.node.body if isinstance(symbol.node, ast.ClassDef) else []


def bases_of(symbol: Symbol) -> list[str]:
    """Without type arguments."""
    bases = symbol.node.bases if isinstance(symbol.node, ast.ClassDef) else []
    return [ast.unparse(base).partition("[")[0] for base in bases]


def annotation(node: ast.expr | None) -> str:
    if isinstance(node, ast.Constant) and isinstance(node.value, str):
        return node.value
    return re.sub(r"\bbuiltins\.", "", ast.unparse(node)) if node else ""


def _parameter(argument: ast.arg, default: ast.expr | None = None, star: str = "") -> str:
    typed = f": {annotation(argument.annotation)}" if argument.annotation else ""
    return f"{star}{argument.arg}{typed}" + (f" = {ast.unparse(default)}" if default else "")


def signature(function: Function) -> str:
    given = function.args
    positional = [*given.posonlyargs, *given.args]
    defaults = [None] * (len(positional) - len(given.defaults)) + given.defaults
    words = [_parameter(*pair) for pair in zip(positional, defaults, strict=True) if pair[0].arg not in ("self", "cls")]
    if given.vararg or given.kwonlyargs:
        words.append(_parameter(given.vararg, star="*") if given.vararg else "*")
    words += map(_parameter, given.kwonlyargs, given.kw_defaults)
    if given.kwarg:
        words.append(_parameter(given.kwarg, star="**"))
    has_result = function.returns and function.name != "__init__"
    return f"({', '.join(words)})" + (f" -> {annotation(function.returns)}" if has_result else "")


def fields_of(symbol: Symbol) -> list[Member]:
    """The public attributes that the class declares, or that its `__init__` sets."""
    statements = [pair for pair in documented(body_of(symbol)) if isinstance(pair[0], ast.AnnAssign)]
    types = {}
    for method in body_of(symbol):
        if isinstance(method, Function) and method.name == "__init__":
            statements += [pair for pair in documented(method.body) if name_of(pair[0]).startswith("self.")]
            types = {argument.arg: argument.annotation for argument in method.args.args + method.args.kwonlyargs}
    fields = []
    for node, doc in statements:
        name = name_of(node).removeprefix("self.")
        declared = annotation(node.annotation if isinstance(node, ast.AnnAssign) else types.get(name))
        default = node.value if isinstance(node, ast.AnnAssign) and node in body_of(symbol) else None
        if isinstance(default, ast.Constant):
            declared += f" = {ast.unparse(default)}"
        if not name.startswith("_"):
            fields.append(Member(name, declared and f": {declared}", doc))
    return fields


def methods_of(symbol: Symbol) -> list[Member]:
    """The public methods and properties. Overloads replace their implementation, and the last takes its docstring."""
    methods: list[Member] = []
    overloaded = set()
    for node, doc in documented(body_of(symbol)):
        if not isinstance(node, Function) or (node.name.startswith("_") and node.name not in SPECIAL_METHODS):
            continue
        decorators = {ast.unparse(decorator).rpartition(".")[2] for decorator in node.decorator_list}
        name = f"async {node.name}" if isinstance(node, ast.AsyncFunctionDef) else node.name
        if decorators & {"property", "cached_property"}:
            methods.append(Member(name, f": {annotation(node.returns)}", doc))
        elif decorators & {"contextmanager", "asynccontextmanager"}:
            manager = signature(node).replace("-> Iterator[", "-> AbstractContextManager[")
            methods.append(
                Member(node.name, manager.replace("-> AsyncIterator[", "-> AbstractAsyncContextManager["), doc)
            )
        elif name in overloaded and "overload" not in decorators:
            methods[-1] = Member(name, methods[-1].signature, f"{methods[-1].doc} {doc}".strip())
        elif "setter" not in decorators:
            methods.append(Member(name, signature(node), doc))
        if "overload" in decorators:
            overloaded.add(name)
    return methods
