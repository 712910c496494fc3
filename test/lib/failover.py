"""For tests of floating addresses and of machines that fail, on a Lan."""
import http.client
import time
from collections.abc import Sequence
from typing import TYPE_CHECKING

from .server import sh

if TYPE_CHECKING:
    from .topologies import Machine


def unplug(machine: "Machine") -> None:
    """No frame reaches or leaves the machine any more, not even the test's or an ARP reply."""
    sh("ip", "-n", machine.lan.switch, "link", "set", machine.plug, "nomaster")


def power_off(machine: "Machine") -> None:
    """Unplugs the machine before its processes end, so that no peer learns of it from a FIN or RST."""
    unplug(machine)
    machine.lose_power()


def holder(address: str, machines: Sequence["Machine"]) -> "Machine | None":
    """The machine that has the address on an interface, if exactly one has."""
    holders = [machine for machine in machines if sh("ip", "-n", machine.net_name, "addr", "show", "to", address).stdout]
    return holders[0] if len(holders) == 1 else None


def holders_during(seconds: float, address: str, machines: Sequence["Machine"]) -> "set[Machine | None]":
    """Everything that holder() returns in that time."""
    seen, end = set(), time.monotonic() + seconds
    while time.monotonic() < end:
        seen.add(holder(address, machines))
        time.sleep(0.05)
    return seen


def fetch(address: str, path: str, method: str = "GET", timeout: float = 1) -> str | None:
    """The body of a 200 response from port 80, on a new connection. None for any other outcome."""
    connection = http.client.HTTPConnection(address, 80, timeout=timeout)
    try:
        connection.request(method, path)
        response = connection.getresponse()
        return response.read().decode() if response.status == 200 else None
    except (OSError, http.client.HTTPException):
        return None
    finally:
        connection.close()
