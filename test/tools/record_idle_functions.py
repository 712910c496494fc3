#!/usr/bin/env python3
"""Prints the functions that an idle server and an idle agent run. `make idle-functions` saves them for the linker (src/link.mk).

$SKERRY must be a release build for amd64 with its symbols. The tool starts a server and an agent, puts a breakpoint on every function,
and removes each one at its first hit. It needs root and takes eleven minutes.
"""
import bisect
import concurrent.futures
import ctypes
import math
import os
import signal
import struct
import time
from pathlib import Path

from lib import SKERRY, Lan, libc, poll, sh

# A node reports its status every five minutes, and certificates are checked every ten.
# What runs only after FREQUENT_S is listed apart, so that other minutes do not map it.
SETTLE_S, FREQUENT_S, RECORD_S = 3, 70, 615
PTRACE_PEEKUSER, PTRACE_POKEUSER, PTRACE_CONT, PTRACE_SEIZE, PTRACE_O_TRACECLONE = 3, 6, 7, 0x4206, 8
WAIT_ALL, RIP_OFFSET = 0x40000000, 128
BREAKPOINT, RETURN_ZERO = 0xCC, b"\x31\xc0\xc3"
STACK_TOP_BYTES = 768


def ptrace(request: int, thread: int, address: int = 0, data: int = 0) -> int:
    libc.ptrace.restype = ctypes.c_long
    return int(libc.ptrace(request, thread, ctypes.c_void_p(address), ctypes.c_void_p(data)))


def read_functions() -> dict[int, str]:
    """The shortest name of each function, by its address."""
    rows = (line.split() for line in sh("readelf", "--syms", "--wide", SKERRY).stdout.splitlines())
    functions = [(int(row[1], 16), row[7]) for row in rows if len(row) == 8 and row[3] == "FUNC" and row[6] != "UND"]
    return dict(sorted(functions, key=lambda function: (len(function[1]), function[1]), reverse=True))


class Breakpoints:
    def __init__(self, pid: int, functions: dict[int, str]) -> None:
        self.memory = os.open(f"/proc/{pid}/mem", os.O_RDWR)
        self.begin = min(functions)
        self.original = os.pread(self.memory, max(functions) + 1 - self.begin, self.begin)
        # The process unmaps its code once a minute, which would remove the breakpoints, so madvise() must do nothing.
        madvise = next(address for address, name in functions.items() if name == "madvise")
        self.began = time.monotonic()
        self.first_hit_s = {madvise: 0.0}
        patched = bytearray(self.original)
        for address in functions:
            patched[address - self.begin] = BREAKPOINT
        patched[madvise - self.begin:madvise - self.begin + len(RETURN_ZERO)] = RETURN_ZERO
        os.pwrite(self.memory, RETURN_ZERO, madvise)
        os.pwrite(self.memory, patched, self.begin)

    def remove(self, address: int) -> None:
        self.first_hit_s.setdefault(address, time.monotonic() - self.began)
        os.pwrite(self.memory, bytes([self.original[address - self.begin]]), address)


def waiting_functions(pid: int, functions: dict[int, str]) -> set[int]:
    """The loops in which the threads wait now, which no breakpoint at an entry would find: the return addresses near each stack's top."""
    entries, found = sorted(functions), set()
    with open(f"/proc/{pid}/mem", "rb", buffering=0) as memory:
        for thread in Path(f"/proc/{pid}/task").iterdir():
            try:
                stack_pointer = int((thread / "syscall").read_text().split()[-2], 16)
                words = struct.iter_unpack("<Q", os.pread(memory.fileno(), STACK_TOP_BYTES, stack_pointer))
            except (OSError, IndexError):  # The thread runs or has ended.
                continue
            found |= {entries[bisect.bisect(entries, word) - 1] for (word,) in words if entries[0] <= word < entries[-1]}
    return found


def record(pid: int, functions: dict[int, str]) -> dict[int, float]:
    """The functions that the process runs, each with the time of its first call. The process is killed at the end, because the other breakpoints stay."""
    waiting = waiting_functions(pid, functions)
    seized: set[int] = set()
    while threads := set(map(int, os.listdir(f"/proc/{pid}/task"))) - seized:
        for thread in threads:
            ptrace(PTRACE_SEIZE, thread, 0, PTRACE_O_TRACECLONE)
        seized |= threads
    breakpoints = Breakpoints(pid, functions)
    end = time.monotonic() + RECORD_S
    while time.monotonic() < end:
        thread, status = os.waitpid(-1, WAIT_ALL | os.WNOHANG)
        if thread == 0:
            time.sleep(0.002)
        elif os.WIFSTOPPED(status):
            is_event = status >> 16 != 0
            received = 0 if is_event else os.WSTOPSIG(status)
            if received == signal.SIGTRAP:
                address = ptrace(PTRACE_PEEKUSER, thread, RIP_OFFSET) - 1
                breakpoints.remove(address)
                ptrace(PTRACE_POKEUSER, thread, RIP_OFFSET, address)
                received = 0
            ptrace(PTRACE_CONT, thread, 0, received)
        elif thread == pid:
            raise RuntimeError(f"process {pid} ended during the recording")
    os.kill(pid, signal.SIGKILL)
    return breakpoints.first_hit_s | dict.fromkeys(waiting, 0.0)


def main() -> None:
    functions = read_functions()
    lan = Lan()
    server = lan.machine().run("server", node=True)
    agent = lan.agent(server)
    if not poll(lambda: server.is_ready(server) and server.is_ready(agent)):
        raise RuntimeError(f"the nodes are not ready:\n{lan.explain()}")
    time.sleep(SETTLE_S)
    with concurrent.futures.ProcessPoolExecutor(2) as tracers:
        of_server, of_agent = tracers.map(record, [server.process.pid, agent.process.pid], [functions] * 2)
    print("# Generated by `make idle-functions`.")
    listed: set[int] = set()
    for tier, until_s in (("frequent", FREQUENT_S), ("rare", math.inf)):
        on_server, on_agent = ({address for address, first_s in hits.items() if first_s < until_s} - listed for hits in (of_server, of_agent))
        listed |= on_server | on_agent
        # In this order, the functions of each role are contiguous.
        for roles, addresses in (("server", on_server - on_agent), ("server and agent", on_server & on_agent), ("agent", on_agent - on_server)):
            print(f"# {tier}: {roles}", *sorted({functions[address] for address in addresses}), sep="\n")


if __name__ == "__main__":
    main()
