#!/usr/bin/env python3
"""Builds the executable of an earlier commit, without optimisation, and prints its path.

usage: build_commit.py COMMIT [DIRECTORY]

The commit is cloned from this repository into DIRECTORY/COMMIT (default: build/releases), and its sources are not changed.
An executable that is already there is reused. JOBS limits the number of compilers that run at once.
"""
import contextlib
import os
import re
import shutil
import subprocess
import sys
from collections import defaultdict
from pathlib import Path

REPOSITORY = Path(__file__).resolve().parents[2]
# It and all earlier commits link the host's libraries instead of a sysroot's.
LAST_WITHOUT_SYSROOT = "7a9bd3d9"
# Earlier commits link these, whether or not the current one does.
PACKAGES = ["libnl-route-3-dev", "libsqlite3-dev", "libzstd-dev"]
PRECOMPILED = """algorithm atomic chrono condition_variable deque functional map memory mutex optional random set span sstream
                 string string_view thread unordered_map vector nlohmann/json.hpp""".split()
# Of these commits only the server is needed. Leaving out the client saves about a third of the build.
SERVER_ONLY = ("ac1e7e1f", "21837d73")
NOT_IN_SERVER = ("kubectl", "kustomize")
# The server parses its settings with a function of kubectl.
ALWAYS_BUILT = Path("src/kubectl/flags.cc")
# A declaration at namespace scope starts in the first column.
DECLARATION = re.compile(r"^(?:(?:struct|class|enum class|enum|using(?! namespace)|#define) (\w+)"
                         r"|(?!using|namespace|template)[A-Za-z_][^(={;\n]*[\s&*](\w+)(?:\[\w*\])? ?[(={;])", re.M)
# Added to the Makefile of a commit. The copied libcurl needs two more libraries.
EXTRA_RULES = """
SYSTEM_LIBS += -lnghttp2 -lcares
headers: $(foreach f,$(FOLDERS),$(GEN_HDRS_$f)) $(call http_headers,http)
\t@printf '%s\\n' $(CPPFLAGS) > build/cppflags
"""
# The objects of build/units take the place of a module's own C++ objects.
LIB_OBJS = "$(wildcard build/units/$1/*.o) $(call objects,$(filter %.c,$(call lib_srcs,$1))) $(call gen_objects,$1)"


def run(*argv: str | Path) -> None:
    subprocess.run(argv, check=True, stdout=sys.stderr)


def make(*arguments: str) -> None:
    run("make", "-j" + os.environ.get("JOBS", str(os.cpu_count())), "V=debug", "TOTAL=0", *arguments)


def check_out(commit: str, clone: Path) -> None:
    if subprocess.run(["git", "-C", REPOSITORY, "cat-file", "-e", commit + "^{commit}"]).returncode:
        sys.exit(f"git cannot read commit {commit}: in a shallow clone, run `git fetch --unshallow`, or pass its executable as LAST=FILE")
    if not clone.exists():
        run("git", "clone", "--quiet", "--no-checkout", REPOSITORY, clone)
    run("git", "-C", clone, "checkout", "--quiet", "--detach", commit)


def install_packages() -> None:
    if subprocess.run(["dpkg", "--status", *PACKAGES], capture_output=True).returncode:
        run("apt-get", "install", "--yes", "--no-install-recommends", *PACKAGES)


def copy_third_party(clone: Path) -> None:
    """Reuses the libraries of a later commit: the earliest ones pin Debian revisions, which leave the archive in time."""
    donor = clone.with_name(LAST_WITHOUT_SYSROOT)
    check_out(LAST_WITHOUT_SYSROOT, donor)
    run(donor / "test/tools/deps.sh", "demo")
    make("-C", str(donor), "third_party")
    for name in ("bin", "include", "lib"):
        if not (clone / "build/third_party" / name).exists():
            shutil.copytree(donor / "build/third_party" / name, clone / "build/third_party" / name, copy_function=shutil.copy)


def group_by_names(sources: list[Path]) -> list[list[Path]]:
    """Groups sources so that no two of a group declare the same name."""
    groups: list[tuple[list[Path], set[str]]] = []
    for source in sources:
        names = {kind or other for kind, other in DECLARATION.findall(source.read_text())}
        group = next((group for group in groups if not names & group[1]), None)
        if group is None:
            group = ([], set())
            groups.append(group)
        group[0].append(source)
        group[1].update(names)
    return [members for members, _ in groups]


def compile_unit(module: str, sources: list[Path], flags: list[str]) -> None:
    """Compiles sources as one file. Those that clang rejects there are compiled apart, and with g++ if that fails too."""
    unit = Path("build/units", module, "-".join(sources[0].parts[2:]))
    unit.parent.mkdir(parents=True, exist_ok=True)
    unit.write_text("".join(f'#include "{source.relative_to("src")}"\n' for source in sources))
    print(f"  CXX  {module}: {len(sources)} files", file=sys.stderr)
    arguments = [*flags, "-c", str(unit), "-o", str(unit.with_suffix(".o"))]
    result = subprocess.run(["clang++", "-include-pch", "build/common.pch", "-ferror-limit=0", *arguments], capture_output=True, text=True)
    if result.returncode == 0:
        return
    if len(sources) == 1:
        run("g++", *arguments)
        return
    blamed = set(re.findall(r"^(?:In file included from )?(\S+\.cc):\d+:(?:$|\d+: error|\d+: note: in instantiation)", result.stderr, re.M))
    rejected = [source for source in sources if str(source) in blamed]
    if len(rejected) in (0, len(sources)):
        rejected = sources[len(sources) // 2:]
    compile_unit(module, [source for source in sources if source not in rejected], flags)
    compile_unit(module, rejected, flags)


def build_in_units(left_out: tuple[str, ...]) -> None:
    """For commits whose Makefile compiles few files at once, which takes several times as long."""
    Path("build/extra.mk").write_text(EXTRA_RULES)
    make("-f", "Makefile", "-f", "build/extra.mk", "headers")
    flags = [*Path("build/cppflags").read_text().split(), "-std=c++20", "-pthread", "-O0", "-fno-pie", "-w"]
    Path("build/common.h").write_text("".join(f"#include <{header}>\n" for header in PRECOMPILED))
    run("clang++", *flags, "-fpch-instantiate-templates", "-x", "c++-header", "build/common.h", "-o", "build/common.pch")
    modules = defaultdict(list)
    for source in sorted(Path("src").rglob("*.cc")):
        if not source.name.endswith(("_test.cc", "_fuzz.cc")) and (source.parts[1] not in left_out or source == ALWAYS_BUILT):
            modules[source.parts[1]].append(source)
    names_are_unique = Path("test/tools/units.py").exists()
    for module, sources in modules.items():
        finished = Path("build/units", module, "finished")
        if not finished.exists():
            shutil.rmtree(finished.parent, ignore_errors=True)
            for group in [sources] if names_are_unique else group_by_names(sources):
                compile_unit(module, group, flags)
            finished.touch()
    link_flags = "-static -no-pie" + (" -Wl,--unresolved-symbols=ignore-all" if left_out else "")
    make("-f", "Makefile", "-f", "build/extra.mk", "lib_objs=" + LIB_OBJS, "UNIT=", "LINK_debug=" + link_flags, "skerry")


def build(commit: str, directory: Path = REPOSITORY / "build/releases") -> Path:
    clone = directory.resolve() / commit
    executable = clone / "build/debug/skerry"
    if executable.exists():
        return executable
    check_out(commit, clone)
    install_packages()
    # The variables of a calling make are not meant for another commit's Makefile.
    for name in ("MAKEFLAGS", "MAKELEVEL", "MFLAGS", "O", "ARCH", "UNIT", "SKERRY_THIRD_PARTY_DIR"):
        os.environ.pop(name, None)
    if subprocess.run(["git", "-C", clone, "merge-base", "--is-ancestor", commit, LAST_WITHOUT_SYSROOT]).returncode == 0:
        # Those commits are written for Debian's default compilers, and link its libraries.
        os.environ["PATH"] = "/usr/bin:" + os.environ["PATH"]
        copy_third_party(clone)
    with contextlib.chdir(clone):
        if any("UNIT kilobytes" in path.read_text() for path in (Path("Makefile"), *Path("src").glob("*.mk"))):
            make("UNIT=550", "skerry")
        else:
            build_in_units(NOT_IN_SERVER if commit in SERVER_ONLY else ())
    return executable


if __name__ == "__main__":
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    print(build(sys.argv[1], *map(Path, sys.argv[2:])))
