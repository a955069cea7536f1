"""Reads the TypeScript declarations that tsc writes: one statement or class member starts each unindented line."""

import posixpath
import re
import textwrap
from collections.abc import Iterator
from dataclasses import dataclass

from .api import Member
from .failure import SourceMismatch

COMMENT = r"/\*\*(?:(?!\*/).)*\*/"
IMPORTED = r'import\("([\w/-]+)\.js"\)\.'


@dataclass(frozen=True)
class Declaration:
    module: str
    """The path of its file, without `.d.ts`."""
    kind: str
    """class, type, function or const."""
    name: str
    text: str
    """What follows the name."""
    doc: str


def statements(text: str) -> Iterator[tuple[str, str]]:
    """Each unindented statement with its continuation lines, and the text of the doc comment before it."""
    doc = ""
    for match in re.finditer(rf"^(?:({COMMENT})|(\S[^\n]*(?:\n[ }})\]][^\n]*)*))", text, re.MULTILINE | re.DOTALL):
        if match[2]:
            yield match[2], doc
        doc = doc_text(match[1] or "")


def doc_text(comment: str) -> str:
    """The description, and what the tags @type and @returns add to it."""
    text = re.sub(r"(?m)^\s*(/\*\*|\*(?!/)) ?|\s*\*/$", "", comment)
    description, *tags = re.split(r"(?:^|\s)@(?=[a-z]+\b)", text)
    for tag in tags:
        kind, _, rest = tag.partition(" ")
        remark = rest.rpartition("}")[2].strip()
        if remark and kind == "returns":
            description += f" Returns {remark[0].lower()}{remark[1:]}"
        elif remark and kind == "type":
            description += f" {remark}"
    return description.strip()


def one_line(code: str) -> str:
    """Without comments, import paths, and the `undefined` that tsc adds to optional names."""
    code = " ".join(re.sub(f"{COMMENT}|{IMPORTED}", "", code, flags=re.DOTALL).split())
    code = re.sub(r" \| undefined", lambda union: "" if _is_optional(union.string[: union.start()]) else union[0], code)
    code = code.replace("; }", " }").replace(", void, any>", ">").replace(", void>", ">")
    return re.sub(r"\?: \(([^()]*)\)(?=[,;)])", r"?: \1", code).removesuffix(";")


def _is_optional(code: str) -> bool:
    """Whether the type at the end of `code` belongs to a name with a question mark."""
    count = 1
    while count:
        code, count = re.subn(r"\([^()]*\)|\{[^{}]*\}|\[[^\[\]]*\]", "", code)
    return code.rpartition(":")[0].endswith("?")


def members_of(declaration: Declaration) -> list[Member]:
    """The public members of a class, or of a type that is one object. Their signatures are as tsc wrote them."""
    body = textwrap.dedent("\n".join(declaration.text.splitlines()[1:-1]))
    members = []
    for text, doc in statements(body):
        member = re.fullmatch(r"(?:get |readonly )?((?:static )?\w+|\[[\w.]+\])(.*)", text, re.DOTALL)
        if member and not member[1].startswith("_"):
            signature = member[2].removeprefix("()") if text.startswith("get ") else member[2]
            members.append(Member(member[1], signature, doc))
    return members


def _with_paths_from_root(name: str, text: str) -> str:
    """In the file `logs/session.d.ts`, "../core/wire.js" becomes "core/wire.js"."""
    folder = posixpath.dirname(name)
    return re.sub(r'(?<=")\.[\w./-]+\.js(?=")', lambda path: posixpath.normpath(posixpath.join(folder, path[0])), text)


class Declarations:
    def __init__(self, files: dict[str, str]):
        """`files` maps paths such as `index.d.ts` to texts."""
        self.files = {name.removesuffix(".d.ts"): _with_paths_from_root(name, text) for name, text in files.items()}

    def declared(self, module: str) -> list[Declaration]:
        found = []
        for text, doc in statements(self.files[module]):
            if head := re.fullmatch(r"export (class|type|function|const) (\w+)(.*)", text, re.DOTALL):
                found.append(Declaration(module, head[1], head[2], head[3], doc))
        return found

    def find(self, module: str, name: str) -> Declaration | None:
        """Follows aliases of the form `type A = import("other.js").A`, which may lead to a class."""
        found = next((declaration for declaration in self.declared(module) if declaration.name == name), None)
        alias = found and re.fullmatch(rf" = {IMPORTED}{name};", found.text)
        return self.find(alias[1], name) if alias else found

    def exports(self, module: str) -> list[Declaration]:
        """What an entry point of the package exports."""
        targets = [(own.kind, self.find(module, own.name)) for own in self.declared(module)]
        # An alias of a class does not export the class.
        found = [target for kind, target in targets if not target or target.kind == kind]
        for names, source in re.findall(r'(?m)^export (\*|\{.*\}) from "([\w/-]+)\.js";', self.files[module]):
            found += (
                self.exports(source) if names == "*" else [self.find(source, of) for of in re.findall(r"\w+", names)]
            )
        if None in found:
            raise SourceMismatch(f"scripts/lib/reference/declarations.py cannot resolve an export of {module}.d.ts")
        return [declaration for declaration in found if declaration]

    def types_in(self, module: str, code: str) -> list[Declaration]:
        """The package's types that `code` names."""
        names = re.findall(rf"(?:{IMPORTED})?\b([A-Z]\w*)", re.sub(COMMENT, "", code, flags=re.DOTALL))
        found = [self.find(source or module, name) for source, name in names]
        return [declaration for declaration in found if declaration and declaration.kind == "type"]
