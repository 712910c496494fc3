#!/usr/bin/env python3
"""The test runner counts what happened: failures, skips, crashes, timeouts and sanitizer reports."""
import os
import subprocess
from pathlib import Path

from lib import check, done, temp_dir
from runner.results import judge

RUNNER = Path(__file__).resolve().parents[1] / "tools/run_tests.sh"
work = Path(temp_dir())


def doctest(passed, failed=0, skipped=0, before=""):
    return f"{before}[doctest] test cases: {passed + failed} | {passed} passed | {failed} failed | {skipped} skipped\n"


def skipping(case, *reasons):
    return f"src/a_test.cc:1:\nTEST CASE:  {case}\n\n" + "".join(f"src/a_test.cc:2: MESSAGE: skipped: {reason}\n\n" for reason in reasons)


for what, output, status, counts in [
    ("a script that succeeds", "", 0, (1, 0, 0)),
    ("a script that fails", "", 1, (0, 1, 0)),
    ("a script that ignores a failed check", "  FAIL  x\n", 0, (0, 1, 0)),
    ("a script that is killed", "", -9, (0, 1, 0)),
    ("a script that skips", "skipped: no root\n", 77, (0, 0, 1)),
    ("a skip without a reason", "", 77, (0, 1, 0)),
    ("a script that skips two checks", "  skipped: a\nSKIPPED: b\n", 0, (1, 0, 2)),
    ("a script that skips a check and fails", "skipped: a\n", 1, (0, 1, 1)),
    ("a script that ignores a failed check and skips", "  FAIL  x\nskipped: a\n", 77, (0, 1, 1)),
    ("a check that only mentions skipping", "  ok    wave b is skipped: no site\n", 0, (1, 0, 0)),
    ("test cases", doctest(5, 2), 1, (5, 2, 0)),
    ("two runs of test cases", doctest(5, 2) + doctest(1), 0, (6, 2, 0)),
    ("test cases that skip", doctest(5, before=skipping("a", "x", "x") + skipping("b", "x")), 0, (3, 0, 2)),
    ("a test case that is marked to skip", doctest(5, skipped=1), 0, (5, 0, 1)),
    ("a crash after the last test case", doctest(5), -11, (5, 1, 0)),
    ("a program without test cases", doctest(0), 0, (0, 1, 0)),
]:
    result = judge(output, status)
    check((result.passed, result.failed, len(result.skips)) == counts, f"{what} counts as {counts}")


def script(name, text):
    (work / name).write_text("#!/bin/sh\n" + text + "\n")
    (work / name).chmod(0o755)
    return str(work / name)


def run(*programs, **settings):
    """Returns the exit status, the last line and the whole output."""
    inherited = {name: os.environ[name] for name in ("PATH", "HOME") if name in os.environ}
    ended = subprocess.run([RUNNER, *programs], env={**inherited, **settings}, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    return ended.returncode, ended.stdout.splitlines()[-1], ended.stdout


good, skips = script("good", "true"), script("skips", "echo 'skipped: no GPU here'; exit 77")
check(run(good, skips)[:2] == (0, "1 passed, 0 failed, 1 skipped"), "a skip is neither a pass nor a failure")

check("/sys was unmounted" in run(script("unmounts", "sleep 2; umount -l /sys"))[2], "a program that takes a mount of the host fails")
check("is still mounted" in run(script("leaks", f"sleep 2; mkdir -p {work}/agent/pods/a; mount -t tmpfs none {work}/agent/pods/a"))[2],
      "so does one that leaves a mount of a pod")

listing = work / "list"
listing.write_text("# a comment\r\nsk*: no GPU*\r\n")
check(run(good, skips, ALLOWED_SKIPS=listing)[:2] == (0, "1 passed, 0 failed, 1 skipped"), "a listed skip is accepted")
for other in "skips: no TPM here", "good: no GPU here":
    listing.write_text(other)
    check(run(good, skips, ALLOWED_SKIPS=listing)[:2] == (1, "1 passed, 1 failed, 0 skipped"), f"the skip fails when the list has only '{other}'")
check(run(good, EXCLUDED_TESTS=listing)[:2] == (0, "0 passed, 0 failed, 1 skipped"), "an excluded program counts as skipped")
listing.write_text("no colon")
check(run(good, ALLOWED_SKIPS=listing)[:2] == (2, f"run_tests: {listing}:1: expected 'PROGRAM: REASON'"), "a malformed list is refused")

flaky = script("flaky", f"[ -e {work}/ran ] || {{ touch {work}/ran; exit 1; }}")
check(run(flaky)[:2] == (1, "0 passed, 1 failed, 0 skipped"), "a program that would pass a second time has failed")
check(run(script("test_early", "true"))[:2] == (1, "0 passed, 1 failed, 0 skipped"), "a doctest program that ends before its summary has failed")
check(run(str(work / "missing"))[:2] == (1, "0 passed, 1 failed, 0 skipped"), "a program that does not exist has failed")

output = run(script("bad", "echo '  ok    a'; echo '  FAIL  b'; seq 9999; exit 1"), script("raises", "echo at; echo OSError; exit 2"), TEST_JOBS="1")[2]
check(output.splitlines()[-4:-2] == ["bad: FAIL  b", "raises: OSError"], "the end of the log names the first failure of each program")

status, last, output = run(script("hangs", "trap 'exit 0' TERM; sleep 600 & wait"), TEST_TIMEOUT="1")
check((status, last) == (1, "0 passed, 1 failed, 0 skipped") and "did not end in time" in output, "a program that is ended has failed, whatever its status")

run(script("leaves", f"(trap '' TERM; exec flock {work}/held sleep 600) & until ! flock -n {work}/held true; do sleep 0.1; done"))
check(subprocess.run(["flock", "-w", "60", work / "held", "true"]).returncode == 0, "what a program leaves in its process group is ended")

output = run(script("interrupts", "echo waiting; kill $PPID; sleep 600"), TEST_LOGS=work / "logs")[2]
check("interrupted: interrupts" in output and (work / "logs/interrupts/output").read_text().startswith("waiting"),
      "an interrupted run names the programs that were running, and keeps their logs")

status, _, output = run(script("reports", 'path=${ASAN_OPTIONS#log_path=}; echo heap-use-after-free >"${path%%:*}.1"'))
check(status == 1 and "heap-use-after-free" in output, "a sanitizer's report fails a program that succeeded")
done()
