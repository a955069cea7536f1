"""The options and commands of raftd and raftctl, from ArgumentParser's description of them."""

import re
from collections.abc import Iterator

from .markdown import blocks, codes, link, prose, table
from .server import JSON

BUILT_IN = {"help", "version"}


def arguments_of(command: JSON) -> list[JSON]:
    return [
        argument
        for argument in command.get("arguments", [])
        if argument["shouldDisplay"] and argument.get("preferredName", {}).get("name") not in BUILT_IN
    ]


def _spelling(argument: JSON) -> list[str]:
    if argument["kind"] == "positional":
        return [f"<{argument['valueName']}>{' ...' if argument['isRepeating'] else ''}"]
    value = f" <{argument['valueName']}>" if argument["kind"] == "option" else ""
    return [f"{'--' if name['kind'] == 'long' else '-'}{name['name']}{value}" for name in argument["names"]]


def _row(argument: JSON) -> list[str]:
    text = f"{argument.get('abstract', '')} {argument.get('discussion', '')}".strip()
    default = f"`{argument['defaultValue']}`" if argument.get("defaultValue") else ""
    # A default that is not a plain value is written at the end of the help text.
    if stated := re.fullmatch(r"(.*) \(default: (.*)\)", text, re.DOTALL):
        text = stated[1]
        default = prose(stated[2]) if " " in stated[2] or stated[2] == "none" else f"`{stated[2]}`"
    return [codes(_spelling(argument)), prose(text), default]


def argument_table(arguments: list[JSON]) -> str:
    return table(["Argument", "Description", "Default"], map(_row, arguments))


def description(command: JSON) -> str:
    text = f"{command.get('abstract', '')}\n\n{command.get('discussion', '')}"
    return blocks(*map(prose, text.split("\n\n")))


def _tables(arguments: list[JSON], title_format: str) -> str:
    """One table for each section of the help."""
    sections: dict[str, list[JSON]] = {}
    for argument in arguments:
        sections.setdefault(argument.get("sectionTitle", ""), []).append(argument)
    return blocks(*(blocks(title and title_format.format(title), argument_table(of)) for title, of in sections.items()))


def daemon(command: JSON) -> str:
    return blocks(description(command), _tables(arguments_of(command), "### {}"))


def subcommand(name: str, command: JSON, common: list[JSON]) -> str:
    """The synopsis, description and arguments. The common options are only mentioned if it takes all of them."""
    arguments = arguments_of(command)
    takes_common = bool(common) and all(option in arguments for option in common)
    own = [argument for argument in arguments if not (takes_common and argument in common)]
    words = [name]
    if any(argument["kind"] != "positional" and argument["isOptional"] for argument in own):
        words.append("[options]")
    if takes_common:
        words.append("[common options]")
    for argument in own:
        if argument["parsingStrategy"] == "postTerminator":
            words.append("--")
        if not argument["isOptional"]:
            words.append(_spelling(argument)[0])
        elif argument["kind"] == "positional":
            words.append(f"[{_spelling(argument)[0]}]")
    aliases = f"(alias: {codes(command['aliases'])})" if command.get("aliases") else ""
    synopsis = "" if _is_group(command) else f"Usage: `{' '.join(words)}`"
    return blocks(description(command), " ".join(filter(None, [synopsis, aliases])), _tables(own, "{}:"))


def _commands(parent: JSON, prefix: str) -> Iterator[tuple[str, JSON]]:
    for command in parent.get("subcommands", []):
        if command.get("shouldDisplay", True) and command["commandName"] != "help":
            name = f"{prefix} {command['commandName']}"
            yield name, command
            yield from _commands(command, name)


def _is_group(command: JSON) -> bool:
    return any(_commands(command, ""))


def common_options(tool: JSON) -> list[JSON]:
    """The options that more than half of the commands take."""
    lists = [arguments_of(command) for _, command in _commands(tool, "") if not _is_group(command)]
    common: list[JSON] = []
    for argument in (argument for arguments in lists for argument in arguments):
        if argument not in common and 2 * sum(argument in arguments for arguments in lists) > len(lists):
            common.append(argument)
    return common


def command_index(tool: JSON) -> str:
    rows = [
        [link(name, f"`{name.partition(' ')[2]}`"), prose(command.get("abstract", ""))]
        for name, command in _commands(tool, tool["commandName"])
        if not _is_group(command)
    ]
    return table(["Command", "Description"], rows)


def command_sections(tool: JSON) -> str:
    common = common_options(tool)
    commands = _commands(tool, tool["commandName"])
    return blocks(*(blocks(f"### {name}", subcommand(name, command, common)) for name, command in commands))
