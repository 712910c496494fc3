"""Delays all frames to and from a machine of a Lan. It works in user space, because not every kernel has netem."""
import collections
import contextlib
import fcntl
import os
import select
import struct
import threading
import time
from collections.abc import Iterator

from lib import Machine, power, sh

TUNSETIFF, TUNSETOFFLOAD = 0x400454CA, 0x400454D0
TAP_WITH_OFFLOAD_HEADER = 0x0002 | 0x1000 | 0x4000
CHECKSUM_AND_SEGMENTATION = 0x7  # Frames stay as large as on a veth, which saves CPU time.


def _add_tap(name: str, namespace: str, bridge: str) -> int:
    tap = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(tap, TUNSETIFF, struct.pack("16sH", name.encode(), TAP_WITH_OFFLOAD_HEADER))
    fcntl.ioctl(tap, TUNSETOFFLOAD, CHECKSUM_AND_SEGMENTATION)
    sh("ip", "link", "set", name, "netns", namespace)
    sh("ip", "-n", namespace, "link", "set", name, "master", bridge, "up")
    return tap


def _relay(near: int, far: int, seconds: float, ended: threading.Event) -> None:
    frames: collections.deque[tuple[float, int, bytes]] = collections.deque()
    while not ended.is_set():
        for tap in select.select([near, far], [], [], max(frames[0][0] - time.monotonic(), 0) if frames else 0.1)[0]:
            frames.append((time.monotonic() + seconds, far if tap == near else near, os.read(tap, 70_000)))
        while frames and frames[0][0] <= time.monotonic():
            os.write(*frames.popleft()[1:])


@contextlib.contextmanager
def delayed(machine: Machine, round_trip_seconds: float) -> Iterator[None]:
    switch, ended = machine.lan.switch, threading.Event()
    sh("ip", "-n", switch, "link", "add", "delayed", "up", "type", "bridge")
    taps = _add_tap("near", switch, "delayed"), _add_tap("far", switch, "switch")
    relay = threading.Thread(target=_relay, args=(*taps, round_trip_seconds / 2, ended), daemon=True)
    relay.start()
    sh("ip", "-n", switch, "link", "set", machine.plug, "master", "delayed")
    try:
        yield
    finally:
        power.plug_in(machine)
        ended.set()
        relay.join()
        for tap in taps:
            os.close(tap)
        sh("ip", "-n", switch, "link", "delete", "delayed")
