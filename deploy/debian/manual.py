#!/usr/bin/env python3
"""Usage: deploy/debian/manual.py PROGRAM SECTION FILE [COMMAND]...

Prints the manual page of PROGRAM: what its --help says, then the sections in FILE. Each COMMAND is one that the list in
--help leaves out. SOURCE_DATE_EPOCH is the date of the page.
"""

import json
import os
import re
import subprocess
import sys
from collections import Counter
from datetime import UTC, datetime
from pathlib import Path

# As ArgumentParser describes them in JSON.
Command = dict
Argument = dict


def main() -> None:
    program, section, file, *others = sys.argv[1:]
    root = described(program)
    name = root["commandName"]
    date = datetime.fromtimestamp(int(os.environ["SOURCE_DATE_EPOCH"]), UTC).date()
    print(f'.TH {name.upper()} {section} {date} "{output(program, "--version").strip()}"')
    # Ragged lines without hyphenation, so that names can be searched and copied.
    print(".ad l\n.nh")
    print(f".SH NAME\n{name} \\- {roff(root['abstract'].rstrip('.'))}")
    print(f".SH SYNOPSIS\n{synopsis(program, name)}")
    print(f".SH DESCRIPTION\n{paragraphs(root['discussion'])}")
    print(f".SH OPTIONS\n{options(root['arguments'])}")

    commands = [*below(root), *((other, described(program, other)) for other in others)]
    common = shared([command for _, command in commands])
    print(".SH COMMANDS")
    for words, command in commands:
        own = [argument for argument in command["arguments"] if argument not in common]
        print(f".SS {' '.join([words, *(term(each) for each in own if each['kind'] == 'positional')])}")
        print(paragraphs(f"{command['abstract']}\n\n{command.get('discussion', '')}"))
        print(options(own))
    if common:
        print(f".SH OPTIONS OF MOST COMMANDS\n{options(common)}")
    print(Path(file).read_text(), end="")


def output(program: str, *arguments: str) -> str:
    return subprocess.run([program, *arguments], check=True, stdout=subprocess.PIPE, text=True).stdout


def described(program: str, *words: str) -> Command:
    return json.loads(output(program, *words, "--experimental-dump-help"))["command"]


def below(command: Command, *parents: str) -> list[tuple[str, Command]]:
    """All commands of a command, each with the words that call it."""
    found = []
    for each in command.get("subcommands", []):
        if each.get("shouldDisplay", True) and each["commandName"] != "help":
            words = [*parents, each["commandName"]]
            found += [(" ".join(words), each), *below(each, *words)]
    return found


def shared(commands: list[Command]) -> list[Argument]:
    """The options that more than half of the commands have, which are described once for all."""
    arguments = [argument for command in commands for argument in command["arguments"]]
    count = Counter(map(str, arguments))
    return [each for each in unique(arguments) if count[str(each)] > max(1, len(commands) / 2)]


def unique(arguments: list[Argument]) -> list[Argument]:
    return list({str(argument): argument for argument in arguments}.values())


def synopsis(program: str, name: str) -> str:
    """The lines under USAGE: in the help."""
    usage = output(program, "--help").split("USAGE: ")[1].split("\n\n")[0]
    return "\n".join(f".SY {name}\n{roff(line.split(maxsplit=1)[1])}\n.YS" for line in usage.splitlines())


def paragraphs(text: str) -> str:
    return "\n".join(f".PP\n{roff(paragraph)}" for paragraph in text.split("\n\n") if paragraph)


def options(arguments: list[Argument]) -> str:
    """The arguments as a list, under the titles that the help gives them."""
    lines = []
    title = None
    for argument in arguments:
        if not argument["shouldDisplay"]:
            continue
        if argument.get("sectionTitle") != title:
            title = argument.get("sectionTitle")
            lines.append(f".SS {title or 'Other'}")
        lines.append(f".TP\n{term(argument)}\n{roff(explanation(argument))}")
    return "\n".join(lines)


def term(argument: Argument) -> str:
    """How the argument is typed: names in bold, values in italics."""
    value = f"\\fI{roff(argument['valueName'])}\\fR"
    if argument["kind"] == "positional":
        return f"[{value}]" if argument["isOptional"] else value
    names = ", ".join(
        f"\\fB{roff(('--' if name['kind'] == 'long' else '-') + name['name'])}\\fR" for name in argument["names"]
    )
    return names if argument["kind"] == "flag" else f"{names} {value}"


def explanation(argument: Argument) -> str:
    """What the help says of the argument, with its values and its default."""
    notes = []
    if "allValues" in argument:
        notes.append(f"values: {', '.join(argument['allValues'])}")
    if "defaultValue" in argument:
        notes.append(f"default: {argument['defaultValue']}")
    return argument["abstract"] + (f" ({'; '.join(notes)})" if notes else "")


def roff(text: str) -> str:
    """The text for troff, with `code` in bold."""
    escaped = text.replace("\\", "\\e").replace("-", "\\-").replace("\n", " ")
    return re.sub(r"^([.'])", r"\\&\1", re.sub(r"`([^`]*)`", r"\\fB\1\\fR", escaped))


if __name__ == "__main__":
    main()
