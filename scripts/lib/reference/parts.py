"""What each placeholder of the templates stands for, and where it is read from."""

import json
from collections.abc import Callable
from functools import cache
from pathlib import Path

from testbed.programs import REPOSITORY, Programs

from . import cli, errors, metrics, routes, server, tools
from .declarations import Declarations
from .javascript import javascript_sections
from .python import python_sections
from .python_source import Package
from .swift import SwiftSources

CLIENTS = REPOSITORY / "clients"


def read(folder: Path, pattern: str) -> dict[str, str]:
    """The texts of files, by their paths in `folder`."""
    return {str(file.relative_to(folder)): file.read_text(encoding="utf-8") for file in sorted(folder.glob(pattern))}


def parts(swift: SwiftSources) -> dict[str, Callable[[], str]]:
    """The binaries are only found and run when a page needs them."""
    programs = cache(Programs.find)
    node = cache(lambda: server.ask_node(programs()))
    raftctl = cache(lambda: server.help_of(programs().raftctl))
    return {
        "routes": lambda: routes.route_sections(swift, node().openapi),
        "parameters": lambda: routes.parameter_table(node().openapi),
        "headers": lambda: routes.header_table(node().openapi),
        "response headers": lambda: routes.response_header_table(node().openapi),
        "bodies": lambda: routes.body_table(node().openapi),
        "events": lambda: routes.event_names(node().openapi),
        "errors": lambda: errors.error_table(swift, node().openapi),
        "raftd": lambda: cli.daemon(server.help_of(programs().raftd)),
        "raftd recover": lambda: cli.subcommand("raftd recover", server.help_of(programs().raftd, "recover"), []),
        "raftctl": lambda: cli.description(raftctl()),
        "raftctl index": lambda: cli.command_index(raftctl()),
        "raftctl options": lambda: cli.argument_table(cli.common_options(raftctl())),
        "raftctl commands": lambda: cli.command_sections(raftctl()),
        "tool index": lambda: tools.tool_index(node().tools),
        "shared arguments": lambda: tools.shared_arguments(node().tools),
        "tools": lambda: tools.tool_sections(node().tools),
        "resources": lambda: tools.resource_table(node().resource_templates),
        "metrics": lambda: metrics.metric_sections(swift, node().metrics),
        "python": lambda: python_sections(Package(read(CLIENTS / "python" / "src", "raftd/**/*.py"))),
        "javascript": lambda: javascript_sections(
            Declarations(read(CLIENTS / "javascript" / "types", "**/*.d.ts")),
            json.loads((CLIENTS / "javascript" / "package.json").read_bytes()),
        ),
    }
