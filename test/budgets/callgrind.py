"""A process under callgrind, and the instructions and allocations of all its threads."""
import os
import re
import shutil
import time
from dataclasses import dataclass
from pathlib import Path

from lib import Server, sh, temp_dir

from .executable import WITH_SYMBOLS

# The forms of operator new, and those of malloc with glibc's aliases.
ALLOCATOR = re.compile(r"_Zn[wa]m.*|(__|__libc_)?(malloc|calloc|realloc|memalign|aligned_alloc|posix_memalign)")
SECONDS_TO_WAIT = 300


@dataclass
class Counts:
    instructions: int
    allocations: int


def parse_profile(text: str) -> Counts:
    """An allocation is a call of an allocator by any other function, so a `new` that calls malloc counts once."""
    instructions, allocations = None, 0
    caller = callee = ""
    for key, value in re.findall(r"^(fn=|cfn=|calls=|totals: )(\S+)", text, re.M):
        if key == "fn=":
            caller = value
        elif key == "cfn=":
            callee = value
        elif key == "totals: ":
            instructions = int(value)
        elif ALLOCATOR.fullmatch(callee) and not ALLOCATOR.fullmatch(caller):
            allocations += int(value)
    if instructions is None:
        raise ValueError("callgrind's profile has no totals")
    return Counts(instructions, allocations)


def has_usual_cpu() -> bool:
    """On every CPU with these features valgrind emulates the same model, so glibc and OpenSSL choose the same code."""
    return {"ssse3", "cx16", "avx2"} <= set(Path("/proc/cpuinfo").read_text().split())


class CountedProcess:
    """A process of the executable under callgrind. The caller starts it with command(), and then calls attach()."""

    def __init__(self) -> None:
        self.profiles = Path(temp_dir())
        self.pipes = f"--vgdb-prefix={self.profiles}/vgdb"
        self.dumps = 0
        self.pid = 0

    def command(self) -> list[str]:
        """What takes the executable's place in a command line."""
        valgrind = shutil.which("valgrind")
        if not valgrind:
            raise FileNotFoundError("valgrind is missing: run make deps")
        program = str(self.profiles / "skerry")
        sh("objcopy", "--strip-debug", str(WITH_SYMBOLS), program)
        return ["env", "-i", "OPENSSL_CONF=/dev/null", valgrind, "--tool=callgrind", "--instr-atstart=no", "--demangle=no",
                "--separate-recs=1", "--compress-strings=no", "--dump-line=no", self.pipes,
                f"--callgrind-out-file={self.profiles}/profile", program]

    def attach(self, pid: int) -> None:
        """Counting begins here, so that the start is quick."""
        self.pid = pid
        self._command("instrumentation", "on")

    def _command(self, *words: str) -> None:
        sh("vgdb", self.pipes, f"--pid={self.pid}", *words, timeout=SECONDS_TO_WAIT)

    def take_counts(self) -> Counts:
        """The counts since the last call."""
        self._command("dump")
        self.dumps += 1
        return parse_profile((self.profiles / f"profile.{self.dumps}").read_text())

    def _activity(self) -> list[str] | None:
        """How often each thread has run, or None unless all of them sleep."""
        activity = []
        try:
            for thread in os.scandir(f"/proc/{self.pid}/task"):
                status = Path(thread.path, "status").read_text()
                if "\nState:\tZ" in status and thread.name == str(self.pid):
                    raise RuntimeError("the counted process has ended")
                if "\nState:\tS" not in status:
                    return None
                activity.append(status[status.index("voluntary_ctxt_switches"):])
        except (FileNotFoundError, ProcessLookupError):
            return None
        return activity

    def wait_until_asleep(self) -> None:
        """Returns when no thread has work, so that the machine's speed cannot decide which work is batched."""
        deadline, pause = time.monotonic() + SECONDS_TO_WAIT, 0.002
        while (activity := self._activity()) is None or activity != self._activity():
            if time.monotonic() > deadline:
                raise TimeoutError("the counted process does not become idle")
            time.sleep(pause)
            pause = min(1.5 * pause, 0.05)


def restart_under_callgrind(server: Server) -> CountedProcess:
    """A server first starts without valgrind, so that its keys and first objects are made quickly."""
    counted = CountedProcess()
    server.stop()
    server.argv[:1] = counted.command()
    server.start(wait=False)
    server.wait_ready(SECONDS_TO_WAIT)
    counted.attach(server.process.pid)
    return counted
