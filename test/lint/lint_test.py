#!/usr/bin/env python3
"""Planted findings fail the script linters, and the selection of C++ files misses no change. It works in a small repository of its own."""
import os
import shutil
from pathlib import Path

from lib import check, done, sh, temp_dir

HERE = Path(__file__).resolve().parent
os.environ["TEST_TOOLS"] = os.path.abspath(os.environ.get("TEST_TOOLS", "build/test-tools"))
os.chdir(temp_dir())
os.environ.update(GIT_CONFIG_GLOBAL="/dev/null", GIT_CONFIG_NOSYSTEM="1")
OLD = "src/a/old.cc\ntest/a/old.py\n"


def write(path, text=""):
    Path(path).parent.mkdir(parents=True, exist_ok=True)
    Path(path).write_text(text)


def commit():
    sh("git", "add", "-A")
    sh("git", "-c", "user.name=test", "-c", "user.email=test@example.com", "commit", "-m", "change")


def lint():
    ended = sh(str(HERE / "scripts.py"), check=False)
    return ended.returncode, ended.stdout + ended.stderr


def files(command):
    return sh(str(HERE / "files.py"), command).stdout.split()


write("test/lint/old_files.txt", OLD)
write("test/lint/passed.txt")
write(".gitignore", "/build/\n")
write("src/a/old.cc")
write("test/a/old.py", "from os import *\n")
check(lint() == (0, ""), "a listed file is left alone")

for path, text, linter, message in [
    ("test/a/x_test.py", "import os\n", "ruff", "F401"),
    ("test/a/tool.py", "def f(x):\n    return x\n", "mypy", "no-untyped-def"),
    ("test/a/script", "#!/bin/sh\nrm $1\n", "shellcheck", "SC2086"),
    ("test/a/x_test.py", "from os import *  # noqa\n", "conventions", "not *"),
    ("test/a/x_test.py", "import sys\nsys.path.append('x')\n", "conventions", "sys.path"),
    ("test/a/x_test.py", "from tempfile import mkdtemp\nmkdtemp()\n", "conventions", "temp_dir()"),
    ("src/a/x_test.cc", "char* d = mkdtemp(name);\n", "conventions", "TempDir"),
    ("src/a/x.cc", '#include "lib/base/testing/temp_dir.h"\n', "conventions", "only tests"),
    ("src/a/x.cc", "for (const auto& [name, api] : std::exchange(*apis_.lock(), {})) use(api);\n", "conventions", "runs locked"),
    ("src/a/x.cc", "for (const std::string& name :\n     std::vector(self->state_.lock()->names)) use(name);\n", "conventions", "runs locked"),
]:
    write(path, text)
    code, output = lint()
    check(code == 1 and message in output and f"lint failed: {linter}\n" in output, f"{linter} reports {message}")
    os.remove(path)

write("test/lint/old_files.txt", OLD + "src/a/gone.cc\n")
code, output = lint()
check(code == 1 and "gone.cc" in output, "a stale entry is an error")
write("test/lint/old_files.txt", OLD)

for name in "a.cc", "a.h", "b.cc", "only.h":
    write("src/a/" + name)
ALL = ["src/a/a.cc", "src/a/b.cc", "src/a/only.h"]
check(files("tidy-changed") == ALL, "without git all new files are selected")
sh("git", "init")
commit()
files("record")
commit()
check(files("tidy-changed") == [] and files("tidy-all") == ALL, "recorded files are selected only for the full run")
check(files("tidy-recent") == ALL and "src/a/old.cc" in files("recent"), "and while they are among those committed last")
for name in "a.h", "old.cc", "only.h":
    write("src/a/" + name, "// changed\n")
    commit()
write("src/a/untracked.cc")
CHANGED = ["src/a/a.cc", "src/a/only.h", "src/a/untracked.cc"]
check(files("tidy-changed") == CHANGED, "changes of several commits and untracked files are selected")
check("src/a/old.cc" in files("changed"), "a changed old file gets the cheap checks")
check(sh(str(HERE / "files.py"), "record", check=False).returncode == 1, "a tree that differs from its commit is not recorded")
commit()
write("test/lint/passed.txt", Path("test/lint/passed.txt").read_text() + "1" * 40 + "\n")
check(files("tidy-changed") == CHANGED, "an unknown commit in the record is ignored")
files("record")
write("test/lint/old_files.txt", OLD + "src/a/b.cc\n")
check("must not grow" in sh(str(HERE / "files.py"), "changed", check=False).stderr, "a new file cannot be added to the list")
write("test/lint/old_files.txt", "test/a/old.py\n")
check(files("tidy-changed") == ["src/a/old.cc"], "a file that leaves the list is selected")
write("test/lint/old_files.txt", OLD)
for name in "a.cc", "b.cc":
    write("src/a/" + name, '#include "a/a.h"\nauto url = "http://a";  // src/a\n')
commit()
files("record")
os.rename("src/a", "src/b")
write("src/b/a.cc", '#include "b/a.h"\nauto url = "http://a";  // src/b\n')
write("src/b/b.cc", '#include "b/a.h"\nauto url = "http://b";  // src/b\n')
write("test/lint/old_files.txt", OLD.replace("src/a", "src/b"))
check(files("changed") == ["src/b/b.cc"], "a moved file is selected only if its code has changed")
write("test/lint/old_files.txt", "test/a/old.py\n")
check("src/b/old.cc" in files("tidy-changed"), "or if it has left the list")
write(".clang-tidy")
check(files("tidy-changed") == files("tidy-all"), "a change of .clang-tidy selects everything")
write(".clang-tidy", "Checks: >\n  bugprone-*,\n  misc-*\n")
commit()
files("record")
write(".clang-tidy", "Checks: >\n  bugprone-*,\n  -bugprone-branch-clone,\n  misc-*\n")
check(files("tidy-changed") == [], "unless it only disables a check")
write(".clang-tidy", "Checks: >\n  bugprone-*,\n  -bugprone-branch-clone,\n  cert-*,\n  misc-*\n")
check(files("tidy-changed") == files("tidy-all"), "and enables none")
os.remove(".clang-tidy")
shutil.rmtree(".git")
check(files("tidy-changed") == files("tidy-all"), "so does a tarball")
done()
