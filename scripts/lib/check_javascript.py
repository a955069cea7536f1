"""Usage: scripts/lib/check_javascript.py [--check]

Formats and lints the JavaScript, checks the client's types and the direction of its imports, and writes its
declarations to clients/javascript/types. With --check it changes nothing. Exit status 1 if something is wrong or out of
date. The first run installs Debian's TypeScript, and Deno in .venv.
"""

import re
import shutil
import subprocess
from pathlib import Path
from tempfile import TemporaryDirectory

import javascript_imports
from testbed.javascript import CLIENT, with_tools
from testbed.programs import REPOSITORY
from testbed.running import Arguments, run

SOURCES = ["src", "tests", "../../examples/worker.js", "../../deploy/k6", "../../Benchmarks/benchmarks/jobs"]
PAGE = sorted(map(str, (REPOSITORY / "Sources/Protocols/Page/scripts").rglob("*.js")))
CHAT = REPOSITORY / "examples" / "chat" / "index.html"


def remove_unreachable(types: Path) -> None:
    """Deletes the declarations that the package's exports do not lead to, which no program can import."""
    pending, reached = [types / "index.d.ts", types / "claude-agent.d.ts"], set()
    while pending:
        if (path := pending.pop().resolve()) not in reached:
            reached.add(path)
            pending += [path.parent / f"{name}.d.ts" for name in re.findall(r'"(\.[^"]+)\.js"', path.read_text())]
    for path in set(types.resolve().rglob("*.d.ts")) - reached:
        path.unlink()


def main() -> int:
    parser = Arguments(__doc__)
    parser.add_argument("--check", action="store_true", help="change nothing")
    is_check = parser.parse_args().check
    variables = with_tools("node-typescript")

    def passes(*command: str) -> bool:
        return subprocess.run(command, cwd=CLIENT, env=variables).returncode == 0

    is_formatted = passes("deno", "fmt", "--quiet", "--line-width=120", *(["--check"] if is_check else []), *SOURCES)
    is_clean = passes("deno", "lint", "--quiet", *SOURCES)
    for problem in javascript_imports.problems(CLIENT.parent):
        print(problem)
        is_clean = False
    # The page's scripts share one scope, which these two rules cannot see. tsc checks those marked with @ts-check.
    is_clean &= passes("deno", "lint", "--quiet", "--rules-exclude=no-unused-vars,prefer-const", *PAGE)
    is_clean &= passes("/usr/bin/tsc", "--allowJs", "--noEmit", "--skipLibCheck", "--target", "esnext", *PAGE)
    with TemporaryDirectory() as folder:
        markup, script = CHAT.read_text().split('<script type="module">')
        chat = Path(folder, "chat.js")
        chat.write_text("\n" * markup.count("\n") + script.partition("</script>")[0])  # with the page's line numbers
        is_clean &= passes("deno", "lint", "--quiet", str(chat))
        # Debian's, since another version writes other declarations.
        if not passes("/usr/bin/tsc", "--outDir", f"{folder}/types"):
            return 1
        remove_unreachable(Path(folder, "types"))
        if not is_check:
            shutil.rmtree(CLIENT / "types")
            shutil.copytree(f"{folder}/types", CLIENT / "types")
        elif not passes("diff", "--recursive", "--brief", f"{folder}/types", "types"):
            print("clients/javascript/types is out of date: run scripts/fix")
            return 1
    return 0 if is_formatted and is_clean else 1


if __name__ == "__main__":
    run(main)
