#!/usr/bin/env python3
"""Runs ruff, mypy, shellcheck, ESLint and conventions.py on all new files. Run it in the top directory of the repository."""
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

from conventions import conventions
from files import new_sources

HERE = Path(__file__).resolve().parent
TOOLS = Path(os.environ.get("TEST_TOOLS", "build/test-tools")).resolve()
# Named, because ruff's default set changes between its versions.
RUFF_RULES = "E4,E7,E9,F"
# The same directories as on the test runner's PYTHONPATH.
MODULE_PATH = "test:test/e2e/security:test/e2e/net/network:test/e2e/edge"


def run(*command: str | Path, **environment: str) -> bool:
    return subprocess.run(command, env={**os.environ, **environment}).returncode == 0


def ruff(paths: list[str]) -> bool:
    return run(TOOLS / "bin/ruff", "check", "--quiet", "--no-cache", "--isolated", "--select", RUFF_RULES, *paths)


def is_package(directory: Path, paths: list[str]) -> bool:
    """Whether these modules import each other through their directory's name."""
    imports_it = re.compile(rf"^(from|import) (\.|{re.escape(directory.name)}\b)", re.M)
    return not (directory / f"{directory.name}.py").exists() and any(imports_it.search(Path(path).read_text()) for path in paths)


def mypy(paths: list[str]) -> bool:
    """One run for each directory, because modules of different directories may have the same name."""
    passed = True
    for directory in sorted({Path(path).parent for path in paths}):
        group = [path for path in paths if Path(path).parent == directory]
        package = is_package(directory, group)
        passed &= run("mypy", "--strict", "--follow-imports=silent", "--no-error-summary", "--scripts-are-modules", "--cache-dir=build/lint/mypy",
                      *["--explicit-package-bases"] * package, *group, MYPYPATH="test" if package else f"{directory}:{MODULE_PATH}")
    return passed


def shellcheck(paths: list[str]) -> bool:
    return run("shellcheck", "--external-sources", "--source-path=SCRIPTDIR", *paths)


def eslint(paths: list[str]) -> bool:
    """Installs ESLint from npm on first use: Debian's version cannot parse the JavaScript of the web UI."""
    home = TOOLS / "eslint"
    wanted, installed = HERE / "package.json", home / "installed.json"
    if not installed.exists() or installed.read_text() != wanted.read_text():
        if not shutil.which("npm"):
            sys.exit("ESLint is needed for new JavaScript, and npm is missing: install Node.js 26 or later")
        home.mkdir(parents=True, exist_ok=True)
        shutil.copy(wanted, home)
        if not run("npm", "install", "--prefix", home, "--engine-strict", "--ignore-scripts", "--no-audit", "--no-fund", "--loglevel=error"):
            return False
        shutil.copy(wanted, installed)
    modules = home / "node_modules"
    return run(modules / ".bin/eslint", "--config", HERE / "eslint.config.cjs", "--max-warnings=0", *paths, NODE_PATH=str(modules))


def main() -> None:
    new = new_sources()
    python, shell, javascript = ([path for path in new if new[path] == kind] for kind in ("python", "shell", "javascript"))
    typed = [path for path in python if not path.endswith("_test.py")]
    if all(Path(path).resolve().parent == HERE for path in javascript):
        javascript = []  # ESLint's own configuration is no reason to install it.
    checks = [(ruff, python), (mypy, typed), (shellcheck, shell), (eslint, javascript), (conventions, list(new))]
    failed = [check.__name__ for check, paths in checks if paths and not check(paths)]
    if failed:
        sys.exit("lint failed: " + ", ".join(failed))


if __name__ == "__main__":
    main()
