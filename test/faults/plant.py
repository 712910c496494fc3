#!/usr/bin/env python3
"""Plants the faults of faults.toml one at a time in a copy of the tree, and checks that tests catch each.

usage: plant.py BUILD_DIRECTORY [FAULT...]      (see `make test-faults`)
"""
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass
from pathlib import Path

from fault_table import ROOT, Fault, Program, read_faults

TIMEOUT_S = 900
# Downloads and third-party builds do not depend on a fault, so the copy links to them.
SHARED = ("third_party", "test-tools")
SUMMARY = re.compile(r"^(\d+) passed, (\d+) failed", re.MULTILINE)


class NotShown(Exception):
    """The run does not show that the fault is caught. The arguments are the reason and the relevant output."""


@dataclass(frozen=True)
class Run:
    passed: int
    failed: int
    output: str

    def first_failure(self) -> str:
        """The name of the first test case or check that failed, if the output has one."""
        case = ""
        for line in self.output.splitlines():
            if found := re.search(r"TEST CASE: +(.*)", line):
                case = found[1]
            elif case and "ERROR:" in line:
                return case
            elif found := re.match(r"\s*\|\s*FAIL\w*:? +(.*)", line):
                return found[1]
        return ""


class TreeCopy:
    """The sources and the outputs built from them, with their modification times, so that make rebuilds little."""

    def __init__(self, root: Path, build: Path) -> None:
        self.root = root
        self.outputs = Path("build") / build.name
        self.runs_without_fault: dict[Program, Run] = {}
        # The calling make's variables and number of jobs apply, but its job server is not inherited.
        self.environment = {**os.environ, "MAKEFLAGS": re.sub(r"--jobserver-\S+", "", os.environ.get("MAKEFLAGS", ""))}
        sources = [path for path in ROOT.iterdir() if path.name not in (".git", ".kube", "build", "dist")]
        generated = [path for path in (ROOT / "build").iterdir() if path.name == "gen" or path.is_file()]
        # Linking an executable costs less than copying it. But make would not link the shim again, which is already embedded.
        objects = [path for path in build.iterdir() if path.is_dir() or not os.access(path, os.X_OK) or path.name.startswith("skerry-shim")]
        for paths, target in ((sources, root), (generated, root / "build"), (objects, root / self.outputs)):
            target.mkdir(exist_ok=True)
            subprocess.run(["cp", "--archive", "--reflink=auto", *paths, target], check=True)
        for name in SHARED:
            (ROOT / "build" / name).mkdir(exist_ok=True)
            (root / "build" / name).symlink_to(ROOT / "build" / name)

    def make(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(["make", "O=build", *arguments], cwd=self.root, env=self.environment, check=False, text=True,
                              errors="replace", stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def run(self, program: Program) -> Run:
        """Builds what the program needs, and runs it with the runner of `make test`."""
        path = program.name if program.is_script else str(self.outputs / program.name)
        targets = [] if program.is_script else [path]
        if not program.name.startswith("test_"):
            targets += ["skerry", "test-tools"]
        built = self.make(*targets)
        if built.returncode != 0:
            raise NotShown(f"{program} does not build", built.stdout)
        options = "" if program.is_script else "--abort-after=1" + (f" --source-file=*/{program.source}" if program.source else "")
        began = time.monotonic()
        output = self.make("faults-run", f"PROGRAM={path}", f"TEST_ARGS={options}", f"TEST_TIMEOUT={TIMEOUT_S}").stdout
        if time.monotonic() - began >= TIMEOUT_S:
            raise NotShown(f"{program} timed out", output)
        summaries = SUMMARY.findall(output)
        if not summaries:
            raise NotShown(f"the runner printed no result for {program}", output)
        return Run(int(summaries[-1][0]), int(summaries[-1][1]), output)

    def require_pass(self, program: Program) -> None:
        if program not in self.runs_without_fault:
            self.runs_without_fault[program] = self.run(program)
        run = self.runs_without_fault[program]
        if run.failed or not run.passed:
            raise NotShown(f"{program} does not pass without the fault", run.output)

    def require_failure(self, program: Program) -> str:
        run = self.run(program)
        if not run.failed:
            raise NotShown(f"{program} does not fail with the fault", run.output)
        failure = run.first_failure()
        return f'{program} ("{failure}")' if failure else str(program)

    def try_fault(self, fault: Fault) -> str:
        """Returns what caught the fault, or raises NotShown."""
        if problems := fault.problems(self.root):
            raise NotShown("; ".join(problems), "")
        for program in fault.programs:
            self.require_pass(program)
        file = self.root / fault.file
        original = file.read_text()
        file.write_text(original.replace(fault.text, fault.replacement))
        try:
            return ", ".join(self.require_failure(program) for program in fault.programs)
        finally:
            file.write_text(original)


def main() -> int:
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    faults = {fault.name: fault for fault in read_faults()}
    names = sys.argv[2:] or list(faults)
    if unknown := [name for name in names if name not in faults]:
        sys.exit(f"unknown fault {unknown[0]}: use one of {', '.join(faults)}")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    root = Path(tempfile.mkdtemp(prefix="skerry-faults-"))
    missed = 0
    try:
        root.chmod(0o755)  # Some tests run the executable as another user.
        copy = TreeCopy(root, Path(sys.argv[1]).resolve())
        for name in names:
            try:
                print(f"  caught      {name:26} by {copy.try_fault(faults[name])}", flush=True)
            except NotShown as error:
                missed += 1
                reason, output = error.args
                print(f"  NOT CAUGHT  {name:26} {reason}")
                print("".join(f"    | {line}\n" for line in output.splitlines()[-40:]), end="", flush=True)
    finally:
        shutil.rmtree(root)
    print(f"{len(names) - missed} faults caught, {missed} not caught")
    return 1 if missed else 0


if __name__ == "__main__":
    sys.exit(main())
