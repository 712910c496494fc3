#!/usr/bin/env python3
"""Checks every #include in src/ against src/LAYERS. Run it in the top directory of the repository.

    layers.py           checks the rules and the includes
    layers.py --make    prints the modules, their directories and their dependencies for make
"""
import re
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

SRC = Path("src")
GROUP_LINE = re.compile(r"\[(\w+)\](.*)")
MODULE_LINE = re.compile(r"(\w+):(.*)")
INCLUDE = re.compile(r'\s*#\s*include\s*(["<])([^">]+)')
# A node and a server meet only at kube/client, whatever the groups' lines allow.
NODE_SIDE, SERVER_SIDE = {"net", "node"}, {"store", "control"}


@dataclass(frozen=True)
class Module:
    name: str
    group: str
    directory: str  # Below src/.
    includes: frozenset[str]
    closure: frozenset[str]  # Itself, and all that it includes directly or indirectly.


def make_module(name: str, includes: list[str], group: str, allowed_groups: set[str], above: dict[str, Module]) -> Module:
    """Raises ValueError if the module breaks a rule."""
    if name in above:
        raise ValueError(f"there is already a module {name}")
    directory = f"{group}/{name}"
    if includes == ["*"]:
        includes, directory = list(above), group
    closure: set[str] = set()
    for included in includes:
        if included not in above:
            raise ValueError(f"{name} includes {included}, which is not listed above it")
        if above[included].group not in allowed_groups:
            raise ValueError(f"{directory} includes {above[included].directory}, but the group {group} may not include that group")
        closure |= above[included].closure
    for reached in sorted(closure):
        groups = {group, above[reached].group}
        if groups & NODE_SIDE and groups & SERVER_SIDE:
            raise ValueError(f"{directory} depends on {above[reached].directory}, but nodes and servers meet only at kube/client")
    return Module(name, group, directory, frozenset(includes), frozenset(closure | {name}))


def read_modules() -> dict[str, Module]:
    modules: dict[str, Module] = {}
    group, allowed_groups = "", set[str]()
    for number, text in enumerate((SRC / "LAYERS").read_text().splitlines(), 1):
        line = text.partition("#")[0].strip()
        try:
            if match := GROUP_LINE.fullmatch(line):
                group, allowed_groups = match[1], {match[1], *match[2].split()}
            elif group and (match := MODULE_LINE.fullmatch(line)):
                modules[match[1]] = make_module(match[1], match[2].split(), group, allowed_groups, modules)
            elif line:
                raise ValueError("expected '[group] groups' or, below one, 'module: modules'")
        except ValueError as error:
            sys.exit(f"{SRC}/LAYERS:{number}: {error}")
    return modules


def module_of(path: str, modules: dict[str, Module]) -> Module | None:
    """The module of a path below src/."""
    for name in path.split("/")[:2]:
        if name in modules and path.startswith(modules[name].directory + "/"):
            return modules[name]
    return None


def problems_in(path: Path, modules: dict[str, Module]) -> Iterator[str]:
    module = module_of(str(path.relative_to(SRC)), modules)
    if not module:
        yield f"{path}: its directory is not a module of {SRC}/LAYERS"
        return
    for number, line in enumerate(path.read_text(errors="replace").splitlines(), 1):
        if not (match := INCLUDE.match(line)):
            continue
        quote, header = match.groups()
        included = module_of(header, modules)
        if ".." in header or (quote == '"' and not included and not header.startswith("embedded/")):
            yield f"{path}:{number}: include {header} by its whole path below {SRC}/"
        elif included and included is not module and included.name not in module.includes:
            yield f"{path}:{number}: {module.directory} may not include {included.directory}"


def print_for_make(modules: dict[str, Module]) -> None:
    print("MODULES :=", *modules)
    for name, module in modules.items():
        print(f"DIR_{name} := {SRC}/{module.directory}")
        print(f"CLOSURE_{name} :=", *(other for other in modules if other in module.closure))


def main() -> None:
    modules = read_modules()
    if sys.argv[1:] == ["--make"]:
        print_for_make(modules)
        return
    sources = sorted(path for path in SRC.rglob("*") if path.suffix in (".h", ".cc", ".c"))
    problems = [problem for path in sources for problem in problems_in(path, modules)]
    print(*problems, f"layers: {len(sources)} files, {len(problems)} problems", sep="\n")
    sys.exit(1 if problems else 0)


if __name__ == "__main__":
    main()
