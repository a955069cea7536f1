"""Reads the values of constants from Swift source text."""

import ast
import operator
import re
from collections.abc import Callable

from .failure import SourceMismatch

Value = int | tuple[int, int]
"""A number, or the bounds of a closed range."""

# Python's ** and | have the precedence of Swift's << and ..., so they stand in for them while parsing.
OPERATORS: dict[type[ast.operator], Callable[[int, int], Value]] = {
    ast.Pow: operator.lshift,
    ast.Mult: operator.mul,
    ast.Div: operator.floordiv,
    ast.Add: operator.add,
    ast.Sub: operator.sub,
    ast.BitOr: lambda lower, upper: (lower, upper),
}
BOUNDS = ["lowerBound", "upperBound"]


class SwiftSources:
    """The sources without comment lines. `Type` names the files Type.swift and Type+Topic.swift of all modules."""

    def __init__(self, files: dict[str, str]):
        """`files` maps paths to texts."""
        self.files = {path: re.sub(r"\n *//.*", "", f"\n{text}") for path, text in sorted(files.items())}
        self._owners: dict[str, list[str]] = {}
        for path, text in self.files.items():
            owner = path.rpartition("/")[2].removesuffix(".swift").partition("+")[0]
            self._owners.setdefault(owner, []).append(text)

    def text(self, owner: str) -> str:
        return "\n".join(self._owners.get(owner, []))

    def value(self, expression: str, owner: str = "") -> Value:
        """Evaluates integer arithmetic on literals and on constants `Type.name`. A bare name belongs to `owner`."""
        try:
            tree = ast.parse(expression.strip().replace("<<", "**").replace("...", "|"), mode="eval")
        except SyntaxError:
            raise SourceMismatch(f"cannot evaluate the Swift expression `{expression}`") from None
        return self._evaluate(tree.body, owner)

    def value_in(self, owner: str, fragment: str) -> Value:
        """Evaluates what the code has in place of the # of `fragment`: for limits that have no name. … skips text."""
        pattern = r"\s+".join(map(re.escape, fragment.split())).replace("…", ".*?")
        if fragment.rstrip().endswith("#"):
            pattern += r"(?: \}|$)"
        return self._only(owner, pattern.replace(r"\#", r"([^,\n]+?)"), f"`{fragment.strip()}`")

    def _only(self, owner: str, pattern: str, what: str) -> Value:
        found = re.findall(pattern, self.text(owner), re.MULTILINE)
        if len(found) != 1:
            raise SourceMismatch(f"expected {what} once in {owner}.swift and its extensions, found {len(found)}")
        return self.value(found[0], owner)

    def _constant(self, owner: str, name: str) -> Value:
        return self._only(owner, rf"\b(?:let|var) {name}(?:: [\w<>]+)? = (.+)$", f"the constant `{name}`")

    def _evaluate(self, node: ast.expr, owner: str) -> Value:
        match node:
            case ast.Constant(int(number)):
                return number
            case ast.Name(name):
                return self._constant(owner, name)
            case ast.Attribute(base, bound) if bound in BOUNDS:
                if isinstance(bounds := self._evaluate(base, owner), tuple):
                    return bounds[BOUNDS.index(bound)]
            case ast.Attribute(ast.Name(other), name):
                return self._constant(other, name)
            case ast.Call(ast.Name("Int" | "UInt64"), [argument]):
                return self._evaluate(argument, owner)
            case ast.BinOp(left, sign, right) if type(sign) in OPERATORS:
                first, second = self._evaluate(left, owner), self._evaluate(right, owner)
                if isinstance(first, int) and isinstance(second, int):
                    return OPERATORS[type(sign)](first, second)
        raise SourceMismatch(f"cannot evaluate `{ast.unparse(node)}` in {owner}.swift")
