#!/usr/bin/env python3
"""A crash leaves one log line with a backtrace that can be symbolized, and the process dies by its signal."""
import os
import re
import resource
import shlex
import signal
import subprocess

from lib import SKERRY, Server, check, done, sh, temp_dir

PROBE = os.environ.get("PROBE", os.path.join(os.path.dirname(SKERRY), "libc-probe"))
EMULATOR = shlex.split(os.environ.get("EMULATOR", ""))  # for a probe of another architecture
resource.setrlimit(resource.RLIMIT_CORE, (0, 0))


def crash_lines(text):
    return re.findall(r"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z E crash: .*$", text, re.M)


def functions(executable, line):
    addresses = re.findall(r"0x[0-9a-f]+", line.partition("backtrace:")[2])
    return sh("llvm-addr2line-22", "-fCie", executable, *addresses, input="").stdout


for how, signals, function in [
    ("write", [signal.SIGSEGV], "call_crash_here"),
    ("jump", [signal.SIGSEGV], "crash_here"),
    ("overflow", [signal.SIGSEGV], "overflow_stack"),
    ("throw", [signal.SIGABRT], "call_crash_here"),
    ("heap", [signal.SIGABRT], "call_crash_here"),
    ("trap", [signal.SIGILL, signal.SIGTRAP], "crash_here"),
    ("bus", [signal.SIGBUS], "call_crash_here"),
    ("fpe", [signal.SIGFPE], "call_crash_here"),
]:
    for where in [], ["thread"]:
        ended = sh(*EMULATOR, PROBE, "crash", how, *where, check=False, timeout=120)
        lines = crash_lines(ended.stderr)
        died = -ended.returncode in signals
        logged = died and len(lines) == 1 and signal.Signals(-ended.returncode).name in lines[0] and "skerry v1.2.3 (abcdef" in lines[0]
        traced = logged and function in functions(PROBE, lines[0])
        check(traced, "%s in %s" % (how, "a thread that blocks signals" if where else "the main thread") + ("" if traced else ": " + ended.stderr))
check(sh(*EMULATOR, PROBE, "catch").stdout == "caught\n", "exceptions and thread_local destructors work without registered unwind tables and the loader")

server = Server()
server.process.send_signal(signal.SIGABRT)
check(server.process.wait(120) == -signal.SIGABRT, "the server dies by the signal")
lines = crash_lines(server.tail(4000))
check(len(lines) == 1 and "SIGABRT sent by process %d" % os.getpid() in lines[0], "its log names the signal and the sender")
symbols = SKERRY + ".debug" if os.path.exists(SKERRY + ".debug") else SKERRY
check(bool(lines) and "skerry::" in functions(symbols, lines[0]), "its debug file symbolizes the backtrace")

scratch = temp_dir()
checker = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../tools/check_static.sh")
for call, symbol in ('gethostbyname("a")', "__nss_hosts_lookup2"), ("getpwuid(0)", "__nss_passwd_lookup2"), ('dlopen("a", 1)', "_dl_open"):
    source = "".join("#include <%s.h>\n" % name for name in ("netdb", "pwd", "dlfcn")) + "int main() { return !%s; }" % call
    subprocess.run(["gcc", "-static", "-xc", "-", "-o", scratch + "/program"], input=source, text=True, capture_output=True, check=True)
    refused = sh(checker, "nm", scratch + "/program", check=False)
    check(refused.returncode == 1 and symbol in refused.stderr, "the build refuses a program that calls " + call)
done()
