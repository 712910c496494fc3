"""Checks what the usual linters cannot: new tests use the shared harness, the product does not, and loops hold no lock by accident."""
import ast
import re
from collections.abc import Iterator
from pathlib import Path

TEMP_DIR_HEADER = "lib/base/testing/temp_dir.h"
MAKE_TEMPORARY_DIRECTORIES = ("src/" + TEMP_DIR_HEADER, "test/lib/scratch.py")
# The temporaries of a range live until its loop ends, so copying the value there does not release the lock.
LOOP_OVER_LOCKED_COPY = r"\bfor \([^;{]*\s:\s+[\w:]+\([*\w.>-]+\.lock\(\)"

Finding = tuple[int, str]


def is_test_code(path: str) -> bool:
    return not path.startswith("src/") or bool(re.search(r"_(test|fuzz)\.cc$|(/|_)(testing|test_support)[/.]", path))


def python_findings(path: str) -> Iterator[Finding]:
    text = Path(path).read_text()
    try:
        tree = ast.parse(text)
    except SyntaxError as error:
        yield error.lineno or 1, error.msg
        return
    # Tools such as the test runner are not tests and do not load the harness.
    is_test = path.endswith("_test.py") or re.search(r"^(from|import) lib\b", text, re.M)
    for node in ast.walk(tree):
        if not isinstance(node, ast.ImportFrom | ast.Attribute):
            continue
        if isinstance(node, ast.ImportFrom):
            names = {f"{node.module}.{alias.name}" for alias in node.names}
        else:
            names = {ast.unparse(node)}
        if any(name.endswith(".*") for name in names):
            yield node.lineno, "import the names that you use, not *"
        if "sys.path" in names:
            yield node.lineno, "leave sys.path alone: test/ is on PYTHONPATH"
        if is_test and names & {"tempfile.mkdtemp", "tempfile.TemporaryDirectory"}:
            yield node.lineno, "use temp_dir() from lib"


def matches(path: str, pattern: str, message: str) -> Iterator[Finding]:
    text = Path(path).read_text()
    return ((text.count("\n", 0, match.start()) + 1, message) for match in re.finditer(pattern, text))


def conventions(new_files: list[str]) -> bool:
    """Prints the findings. Returns whether there are none."""
    findings: list[tuple[str, Iterator[Finding]]] = []
    for path in new_files:
        if path in MAKE_TEMPORARY_DIRECTORIES:
            continue
        if path.endswith(".py"):
            findings.append((path, python_findings(path)))
        elif path.endswith((".cc", ".h")):
            findings.append((path, matches(path, LOOP_OVER_LOCKED_COPY, "this loop runs locked: make the copy before it")))
            if is_test_code(path):
                findings.append((path, matches(path, r"\b(mkdtemp|temp_directory_path)\(", f"use test_support::TempDir from {TEMP_DIR_HEADER}")))
    for path in map(str, Path("src").rglob("*")):
        if path.endswith((".cc", ".h")) and not is_test_code(path):
            findings.append((path, matches(path, '#include "lib/base/testing/', "only tests may include lib/base/testing/")))
    lines = [f"{path}:{line}: {message}" for path, found in findings for line, message in found]
    for text in lines:
        print(text, flush=True)
    return not lines
