"""The heap that another process has in use, read from the structures of its glibc allocator, as mallinfo2() does.

The offsets are those of glibc 2.35 and later on a 64-bit machine. A chunk in a thread's cache counts as used.
"""
import os
import signal
from collections.abc import Callable, Iterator
from functools import cache
from pathlib import Path

from lib import poll
from lib.processes import thread_files

from .executable import address_of

ARENA_FAST_BINS, ARENA_TOP, ARENA_BINS, ARENA_NEXT, ARENA_SYSTEM_BYTES = 16, 96, 112, 2160, 2184
FAST_BIN_COUNT, BIN_COUNT = 10, 127
PARAMETERS_MAPPED_BYTES = 80
CHUNK_SIZE, CHUNK_NEXT, CHUNK_FLAGS = 8, 16, 7

ReadWord = Callable[[int], int]


def free_chunks(word: ReadWord, arena: int) -> Iterator[int]:
    yield word(arena + ARENA_TOP)
    for index in range(FAST_BIN_COUNT):
        chunk = word(arena + ARENA_FAST_BINS + 8 * index)
        while chunk:
            yield chunk
            chunk = word(chunk + CHUNK_NEXT) ^ ((chunk + CHUNK_NEXT) >> 12)  # These links are masked with their own address.
    for index in range(BIN_COUNT):
        head = arena + ARENA_BINS + 16 * index - CHUNK_NEXT
        chunk = word(head + CHUNK_NEXT)
        while chunk != head:
            yield chunk
            chunk = word(chunk + CHUNK_NEXT)


def arenas(word: ReadWord, first: int) -> Iterator[int]:
    yield (arena := first)
    while (arena := word(arena + ARENA_NEXT)) != first:
        yield arena


@cache
def allocator_addresses() -> tuple[int, int]:
    return address_of("main_arena"), address_of("mp_")


def load_address(pid: int) -> int:
    executable = os.readlink(f"/proc/{pid}/exe")
    return next(int(line.split("-")[0], 16) for line in Path(f"/proc/{pid}/maps").read_text().splitlines() if line.endswith(executable))


def used_bytes(word: ReadWord, base: int) -> int | None:
    """None while a thread holds the lock of an arena."""
    main_arena, parameters = (base + address for address in allocator_addresses())
    used = word(parameters + PARAMETERS_MAPPED_BYTES)
    for arena in arenas(word, main_arena):
        if word(arena) & 0xFFFFFFFF:
            return None
        used += word(arena + ARENA_SYSTEM_BYTES) - sum(word(chunk + CHUNK_SIZE) & ~CHUNK_FLAGS for chunk in free_chunks(word, arena))
    return used


def heap_bytes(pid: int) -> int:
    """Stops the process while it reads."""
    def is_stopped() -> bool:
        return all("\nState:\tT" in status for status in thread_files(pid, "status"))

    def attempt() -> int | None:
        os.kill(pid, signal.SIGSTOP)
        try:
            with open(f"/proc/{pid}/mem", "rb", buffering=0) as memory:
                return used_bytes(lambda at: int.from_bytes(os.pread(memory.fileno(), 8, at), "little"), load_address(pid)) if poll(is_stopped) else None
        finally:
            os.kill(pid, signal.SIGCONT)

    used = poll(attempt)
    if used is None:
        raise TimeoutError(f"the heap of process {pid} stays locked")
    return used
