"""The results so far, kept so that a run can be continued."""

import json
from dataclasses import asdict, dataclass, field
from pathlib import Path

from testbed.files import replace

CAUGHT = "caught"
SURVIVED = "SURVIVED"
DOES_NOT_APPLY = "does not apply"
DOES_NOT_BUILD = "does not build"


@dataclass
class Result:
    """The fate of a mutant."""

    digest: str
    """The hash of its patch."""
    code: str
    """The sources that it was put into."""
    verdict: str
    catcher: str = ""
    """The one that caught it."""
    missed: list[str] = field(default_factory=list)
    """The catchers before it, which did not."""
    seeds: int = 0
    evidence: str = ""
    build_seconds: float = 0.0
    seconds: float = 0.0
    """The time of build and catchers together."""


@dataclass
class State:
    results: dict[str, Result] = field(default_factory=dict)
    """Results by the names of mutants."""
    clean: dict[str, list[str]] = field(default_factory=dict)
    """Catchers that find nothing where nothing is, by the sources."""

    @classmethod
    def load(cls, path: Path) -> "State":
        if not path.exists():
            return cls()
        document = json.loads(path.read_text())
        return cls({name: Result(**result) for name, result in document["results"].items()}, document["clean"])

    def save(self, path: Path) -> None:
        path.parent.mkdir(parents=True, exist_ok=True)
        replace(path, json.dumps(asdict(self), indent=1))
