#!/usr/bin/env python3
"""Selects the files to lint. Run it in the top directory of the repository.

    files.py changed        C and C++ files that differ from the recorded commit
    files.py tidy-changed   those of them that clang-tidy has to check
    files.py tidy-all       all files that clang-tidy has to check
    files.py recent         the C++ sources that were committed last, whatever is recorded
    files.py tidy-recent    the same among those that clang-tidy has to check
    files.py fuzz           the fuzz targets that are changed or recent, or include such a header of their directory
    files.py record         records HEAD; only `make lint-record` should call this
"""
import os
import re
import subprocess
import sys
from collections import Counter, defaultdict
from pathlib import Path

OLD_FILES = Path("test/lint/old_files.txt")
PASSED = Path("test/lint/passed.txt")
KEPT_COMMITS = 5
RECENT_COMMITS, RECENT_FILES = 50, 8
NOT_SOURCES = ("build", "dist")
LANGUAGES = {".cc": "c++", ".h": "c++", ".c": "c", ".py": "python", ".pyi": "python", ".sh": "shell",
             ".js": "javascript", ".mjs": "javascript", ".cjs": "javascript"}
INCLUDE = re.compile(r'^#include "(?:[^"]*/)?([^"]*)"', re.M)
TOKEN = re.compile(r"""//.*|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])'|\w+|\S""")
INTERPRETERS = {"python": rb"#!.*\bpython", "shell": rb"#!.*\b(ba|da)?sh\b", "javascript": rb"#!.*\bnode\b"}


def language(path: Path) -> str | None:
    if path.suffix in LANGUAGES:
        return LANGUAGES[path.suffix]
    with path.open("rb") as file:
        first_line = file.readline(100)
    return next((name for name, pattern in INTERPRETERS.items() if re.match(pattern, first_line)), None)


def sources() -> dict[str, str]:
    """The language of each source file, by path. It does not need git."""
    found = {}
    for directory, directories, names in os.walk("."):
        if directory == ".":
            directories[:] = [name for name in directories if name not in NOT_SOURCES and (name == ".ci" or not name.startswith("."))]
        for path in (Path(directory, name) for name in names):
            if path.is_file() and not path.is_symlink() and (kind := language(path)):
                found[str(path)] = kind
    return dict(sorted(found.items()))


def entries(text: str) -> list[str]:
    return [line for line in text.splitlines() if line and not line.startswith("#")]


def new_sources() -> dict[str, str]:
    """The sources that are not listed as old. Exits if the list has a stale entry."""
    found = sources()
    stale = [path for path in entries(OLD_FILES.read_text()) if not found.pop(path, None)]
    if stale:
        sys.exit("\n".join(f"{OLD_FILES}: {path} is not a source file or is listed twice: remove the line" for path in stale))
    return found


def git(*arguments: str) -> str:
    return subprocess.run(["git", *arguments], check=True, capture_output=True, text=True).stdout


def code_of(text: str) -> tuple[list[str], list[str]]:
    """What a move does not change in C++: the base names of the headers, and the tokens outside of comments."""
    tokens = [token for token in TOKEN.findall(INCLUDE.sub("", text)) if not token.startswith("//") or "NOLINT" in token]
    return sorted(INCLUDE.findall(text)), tokens


def only_moved(commit: str, paths: set[str]) -> set[str]:
    """The C and C++ files among `paths` whose code the commit has in another directory."""
    candidates = [Path(path) for path in paths if LANGUAGES.get(Path(path).suffix) in ("c", "c++")]
    deleted = defaultdict(list)
    for path in candidates:
        if not path.exists():
            deleted[path.name].append(code_of(git("show", f"{commit}:./{path}")))
    return {str(path) for path in candidates if path.exists() and code_of(path.read_text()) in deleted[path.name]}


def only_disables_checks(commit: str) -> bool:
    """Whether .clang-tidy has gained only comments and exclusions since the commit, which cannot cause a finding."""
    changes = [line for line in git("diff", "--unified=0", commit, "--", ".clang-tidy").splitlines()[4:] if not line.startswith("@@")]
    return bool(changes) and all(re.fullmatch(r"\+(#.*| +-[\w.*-]+,)", line) for line in changes)


def changed_paths() -> set[str] | None:
    """What has changed since the newest recorded commit that this clone has, or None if it has none of them."""
    reason = "it is empty"
    for commit in reversed(entries(PASSED.read_text())):
        try:
            differing = git("diff", "-z", "--name-only", "--no-renames", "--relative", commit, "--")
        except (subprocess.CalledProcessError, FileNotFoundError) as error:
            reason = str(getattr(error, "stderr", error)).strip().partition("\n")[0]
            continue
        paths = set((differing + git("ls-files", "-z", "--others", "--exclude-standard")).split("\0"))
        moved = only_moved(commit, paths)
        if git("ls-tree", commit, str(OLD_FILES)):
            before, now = set(entries(git("show", f"{commit}:./{OLD_FILES}"))), set(entries(OLD_FILES.read_text()))
            if len(now) > len(before):  # A file that moves keeps its one line.
                sys.exit(f"{OLD_FILES} must not grow, because new files are linted. Added: {', '.join(sorted(now - before))}")
            paths |= before - now  # A file that was taken off the list has not passed yet.
            unlisted = Counter(Path(path).name for path in before) - Counter(Path(path).name for path in now)
            moved = {path for path in moved if Path(path).name not in unlisted}
        return paths - moved - ({".clang-tidy"} if only_disables_checks(commit) else set())
    print(f"lint: git finds no commit of {PASSED} here ({reason}), so all new files are checked. A shallow clone needs its history.", file=sys.stderr)
    return None


def changed() -> list[str]:
    paths = changed_paths()
    candidates = new_sources() if paths is None else {path: kind for path, kind in sources().items() if path in paths}
    return [path for path, kind in candidates.items() if kind in ("c", "c++")]


def for_clang_tidy(only: set[str] | None) -> list[str]:
    """New C++ files. A header of src/ is checked as part of its source, if it has a new one."""
    new = {path for path, kind in new_sources().items() if kind == "c++"}
    selected = set()
    for path in new if only is None or ".clang-tidy" in only else new & only:
        source = path.removesuffix(".h") + ".cc"
        selected.add(source if path.startswith("src/") and source in new else path)
    return sorted(selected)


def committed_last(candidates: list[str]) -> list[str]:
    """Without a history there are none, and all new files count as changed."""
    try:
        paths = git("log", f"-n{RECENT_COMMITS}", "--format=", "--name-only", "--relative").splitlines()
    except (subprocess.CalledProcessError, FileNotFoundError):
        return []
    return [path for path in dict.fromkeys(paths) if path in candidates][:RECENT_FILES]


def changed_fuzz_targets() -> list[str]:
    inputs = {path: {path, *(str(Path(path).with_name(name)) for name in INCLUDE.findall(Path(path).read_text()))}
              for path in sources() if path.endswith("_fuzz.cc")}
    touched = {*changed(), *committed_last([path for paths in inputs.values() for path in paths])}
    return [target for target, paths in inputs.items() if paths & touched]


def record() -> None:
    if git("status", "--porcelain", "--", ".", f":!{PASSED}"):
        sys.exit("cannot record this commit, because the files that were linted differ from it: commit your changes first")
    text, head = PASSED.read_text(), git("rev-parse", "HEAD").strip()
    commits = [commit for commit in entries(text) if commit != head] + [head]
    comments = [line for line in text.splitlines() if line.startswith("#")]
    PASSED.write_text("".join(line + "\n" for line in comments + commits[-KEPT_COMMITS:]))


def main() -> None:
    command = sys.argv[1:]
    if command == ["changed"]:
        print(*changed())
    elif command == ["tidy-changed"]:
        print(*for_clang_tidy(changed_paths()))
    elif command == ["tidy-all"]:
        print(*for_clang_tidy(None))
    elif command == ["recent"]:
        print(*committed_last([path for path in sources() if path.endswith(".cc")]))
    elif command == ["tidy-recent"]:
        print(*committed_last(for_clang_tidy(None)))
    elif command == ["fuzz"]:
        print(*changed_fuzz_targets())
    elif command == ["record"]:
        record()
    else:
        sys.exit(__doc__)


if __name__ == "__main__":
    main()
