#!/usr/bin/env python3
"""The harness package: exit codes, temporary directories, and one copy of each module however it is imported."""
import os
import subprocess
import sys
from pathlib import Path

from lib import check, done
from lib.processes import with_descendants

TESTS = Path(__file__).resolve().parents[1]


def run(script, *directories):
    """Returns the exit code and the output of a script that finds its modules in these directories of test/."""
    path = ":".join(str(TESTS / directory) for directory in directories or ["."])
    ended = subprocess.run([sys.executable, "-c", script], env={**os.environ, "PYTHONPATH": path, "KEEP": ""}, cwd="/",
                           stdout=subprocess.PIPE, text=True)
    return ended.returncode, ended.stdout


check(run("import lib; lib.skip('no\\nkvm')") == (77, "skipped: no kvm\n"), "skip prints one line and exits with 77")
check(run("import lib; lib.check(False, 'x'); lib.skip('y')")[0] == 1, "skip does not hide a failed check")
check(run("import lib; lib.skip_check('y'); lib.check(True, 'x'); lib.done()") == (0, "skipped: y\n  ok    x\n"), "the test continues after skip_check")
check(run("import lib; lib.done()")[0] == 1, "a test without a check fails")
check(run("import lib, threading; t = threading.Thread(target=lambda: 1 / 0); t.start(); t.join(); lib.check(True, 'x'); lib.done()")[0] == 1,
      "an exception in a thread fails the test")
FAILING = "import lib; s = lib.Server.__new__(lib.Server); s.command = lambda: ['false']; "
check(run(FAILING + "s.kubectl()")[0] == 2, "a failure of kubectl raises")
check(run(FAILING + "assert not lib.poll(lambda: 'pod' not in s.kubectl(), 0) and s.kubectl(check=False) == ''")[0] == 0, "and satisfies no poll")

code, directory = run("import lib; d = lib.temp_dir(); open(d + '/file', 'w').close(); print(d, end='')")
check(code == 0 and directory and not os.path.exists(directory), "temp_dir is removed at exit")

for order in "from lib import Lan, Host; import servers, sites", "import servers, sites; from lib import Lan, Host":
    script = order + "; import lib; assert Lan is servers.Lan and Host is sites.Host and servers.failures is lib.failures"
    check(run(script, ".", "e2e/control/servers", "e2e/net/network")[0] == 0, "one copy of each module after: " + order)
check(run("import lib; assert 'Server' in lib.__all__ and 'Machine' not in lib.__all__; lib.skip", "e2e/security")[0] == 0,
      "test/e2e/security leads to the same package, whose wildcard import has only the names of server.py")

CHURN = """import subprocess, threading
print(subprocess.Popen(["cat"]).pid, flush=True)
while True:
    threading.Thread().start()"""
with subprocess.Popen([sys.executable, "-c", CHURN], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as busy:
    try:
        family = [busy.pid, int(busy.stdout.readline())]
        check(all(with_descendants(busy.pid) == family for _ in range(5000)), "a process's children are found while its threads exit")
    finally:
        busy.kill()
done()
