"""Reads faults.toml, and checks its rows against a source tree."""
import re
import tomllib
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


@dataclass(frozen=True)
class Program:
    """A program of `make test`: a script, or a doctest program, optionally limited to the cases of one source file."""

    name: str
    source: str = ""

    def __str__(self) -> str:
        return f"{self.name}:{self.source}" if self.source else self.name

    @property
    def is_script(self) -> bool:
        return self.name.startswith("test/")

    def problem(self, root: Path) -> str | None:
        """Why `make test` does not run this program, if it does not."""
        if self.is_script:
            if not re.fullmatch(r"test/([^/]+|e2e/.+)/[^/]+_test\.(py|sh)", str(self)) or not (root / self.name).is_file():
                return f"{self} is not a test script"
            if re.search(r"^# Long: ", (root / self.name).read_text(), re.MULTILINE):
                return f"{self} runs only in make test-long"
            return None
        kind, _, directory = self.name.partition("_")
        parent = {"test": "src", "it": "test/e2e"}.get(kind)
        if not parent or not directory or not any((root / parent).rglob(f"{directory}/**/{self.source or '*_test.cc'}")):
            return f"{self} is not a test program"
        return None


@dataclass(frozen=True)
class Fault:
    name: str
    what: str
    file: str
    text: str
    replacement: str
    programs: tuple[Program, ...]

    def problems(self, root: Path) -> list[str]:
        """What keeps this fault from being planted in `root` and tested there."""
        found = [problem for program in self.programs if (problem := program.problem(root))]
        if not self.programs:
            found.append("no program is named")
        if self.text == self.replacement:
            found.append("the replacement changes nothing")
        if not (root / self.file).is_file():
            found.append(f"{self.file} does not exist")
        elif (count := (root / self.file).read_text().count(self.text)) != 1:
            found.append(f"{self.file} contains the text {count} times instead of once: {self.text}")
        return found


def read_faults() -> list[Fault]:
    rows = tomllib.loads(Path(__file__).with_name("faults.toml").read_text())["fault"]
    for row in rows:
        row["programs"] = tuple(Program(*name.split(":")) for name in row["programs"])
    return [Fault(**row) for row in rows]
