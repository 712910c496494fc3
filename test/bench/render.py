#!/usr/bin/env python3
"""Updates performance.md and benchmarks.md in docs/reference from their templates (*.md.in) and the results of `make bench`.

A line of the template for which the results have a figure is filled from those results alone, so a table row never
compares two runs. Every other line keeps the figures that the page has, unless its wording has changed. With the files
of several runs, each figure is the median.

    {{NAME:DIGITS}}             a figure
    {{kept NAME LIMIT ...}}     "yes" if each figure is at most its limit, and otherwise "**no**"
    {{reached NAME LIMIT ...}}  the same for at least its limit
    {{below NAME OTHER ...}}    the same if each figure is less than the other one
    {{CLAIM or CLAIM}}          "yes" if one of these claims holds
    {{run NAME}}                the date and commit of the last run that measured the figure

In a claim, each side is a number or a name, and may have a divisor, as in NAME/2.
"""
import argparse
import operator
import re
import statistics
import sys
from collections.abc import Iterable
from pathlib import Path

HERE = Path(__file__).resolve().parent
PAGES = {template: HERE.parents[1] / "docs/reference" / template.stem for template in sorted(HERE.glob("*.md.in"))}
FIELD = re.compile(r"\{\{([^}]*)\}\}")
RESULT = re.compile(r"([a-z0-9_]+) (-?[0-9.]+) [A-Za-z/%0-9]+")
RUN = re.compile(r"(\S+)T.*\(([0-9a-f]{8}).*")
NAME = re.compile(r"\b[a-z][a-z0-9_]*")
CLAIMS = {"kept": operator.le, "reached": operator.ge, "below": operator.lt}
NOT_MEASURED = "(not measured)"


class Results:
    def __init__(self, lines: Iterable[str]) -> None:
        samples: dict[str, list[float]] = {}
        self.runs: dict[str, str] = {}
        run = "not recorded"
        for line in lines:
            if line.startswith("#") and "processors" in line:
                run = RUN.sub(r"\1 with commit \2", line[1:].strip())
            elif result := RESULT.fullmatch(line.strip()):
                samples.setdefault(result[1], []).append(float(result[2]))
                count = len(samples[result[1]])
                self.runs[result[1]] = run if count == 1 else f"{run}; the median of {count} runs"
        self.figures = {name: statistics.median(values) for name, values in samples.items()}

    def value(self, word: str) -> float:
        name, _, divisor = word.partition("/")
        return (self.figures[name] if NAME.fullmatch(name) else float(name)) / float(divisor or 1)

    def holds(self, claim: str) -> bool:
        kind, *words = claim.split()
        return all(CLAIMS[kind](self.value(left), self.value(right)) for left, right in zip(words[::2], words[1::2], strict=True))

    def fill(self, field: str) -> str:
        if not names_in(field) <= self.figures.keys():
            return NOT_MEASURED
        first, *others = field.split()
        if first == "run":
            return self.runs[others[0]]
        if first in CLAIMS:
            return "yes" if any(map(self.holds, field.split(" or "))) else "**no**"
        name, _, digits = first.partition(":")
        return f"{self.figures[name]:,.{int(digits or 1)}f}"


def names_in(field: str) -> set[str]:
    return set(NAME.findall(field)) - {"run", "or", *CLAIMS}


def sections_of(page: str) -> dict[str, list[str]]:
    """The lines below each heading."""
    sections: dict[str, list[str]] = {}
    heading = ""
    for line in page.splitlines():
        heading = line if line.startswith("#") else heading
        sections.setdefault(heading, []).append(line)
    return sections


def take_filled(line: str, candidates: list[str]) -> str | None:
    """Removes and returns the first candidate that is `line` with its fields filled."""
    pattern = re.compile("[^|]*".join(map(re.escape, FIELD.split(line)[::2])))
    found = next(filter(pattern.fullmatch, candidates), None)
    if found is not None:
        candidates.remove(found)
    return found


def render(template: str, page: str, results: Results) -> str:
    old, lines, heading = sections_of(page), [], ""
    for line in template.splitlines():
        heading = line if line.startswith("#") else heading
        if fields := FIELD.findall(line):
            previous = take_filled(line, old.get(heading, []))
            is_measured = any(names_in(field) & results.figures.keys() for field in fields)
            line = previous if previous and not is_measured else FIELD.sub(lambda field: results.fill(field[1]), line)
        lines.append(line + "\n")
    return "".join(lines)


def update(template: Path, page: Path, results: Results) -> None:
    old = page.read_text()
    if not old:
        sys.exit(f"render.py: {page} is empty. Restore it, and do not redirect the output: the page is updated in place.")
    new = render(template.read_text(), old, results)
    page.write_text(new)
    for number, line in enumerate(new.splitlines(), 1):
        if NOT_MEASURED in line:
            print(f"{page.name}:{number} lacks a figure: {line[:100]}", file=sys.stderr)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("results", nargs="*", type=Path, help="files such as build/bench/results.txt; without any, only the text is updated")
    paths = parser.parse_args().results
    try:
        results = Results(line for path in paths for line in path.read_text().splitlines())
        for template, page in PAGES.items():
            update(template, page, results)
    except OSError as error:
        sys.exit(f"render.py: {error}")


if __name__ == "__main__":
    main()
