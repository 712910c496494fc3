"""The workload and its ledger. An order is a file of one block with a unique text, so it can also be found in the image of a volume."""
import contextlib
import re
import secrets
import socket
from pathlib import Path
from typing import Any

from lib import Machine, synchronous

PORT, CLAIM = 7000, "data-till-0"
_TEXT = re.compile(rb"ORDER<(\d{3}-[0-9a-f]{8})>")


def stateful_set(storage_class: str) -> dict[str, Any]:
    """Its pod serves a shell on the test's LAN. Restored into the namespace trial-N, it listens on PORT + N."""
    script = f'n=0; [ $NS = default ] || n=${{NS#trial-}}; exec nc -ll -p `expr {PORT} + $n` -e sh'
    container = {"name": "till", "image": "skerry.local/busybox:1", "command": ["sh", "-c", script],
                 "env": [{"name": "NS", "valueFrom": {"fieldRef": {"fieldPath": "metadata.namespace"}}}],
                 "volumeMounts": [{"name": "data", "mountPath": "/data"}]}
    pod = {"metadata": {"labels": {"app": "till"}}, "spec": {"hostNetwork": True, "terminationGracePeriodSeconds": 1, "containers": [container]}}
    return {"metadata": {"name": "till"}, "spec": {"serviceName": "till", "selector": {"matchLabels": {"app": "till"}}, "template": pod,
                                                   "volumeClaimTemplates": [synchronous.claim("data", storage_class, "16Mi")]}}


def offsets_in(image: Path) -> dict[str, int]:
    """Of the intact orders. An image that is empty or has just been moved has none."""
    with contextlib.suppress(FileNotFoundError, ValueError):
        return {found[1].decode(): found.start() for found in _TEXT.finditer(image.read_bytes())}
    return {}


class Orders:
    def __init__(self, machines: list[Machine], port: int = PORT) -> None:
        self.machines, self.port = machines, port
        self.host = machines[0]  # Where the pod last answered.
        self.acknowledged = 0
        self.owed: set[str] = set()  # Acknowledged, and neither destroyed everywhere by a fault nor given up by the operator.

    def run(self, script: str) -> bytes | None:
        """What the script prints in the pod, or None if it succeeds on no machine."""
        for machine in filter(Machine.alive, self.machines):
            with contextlib.suppress(OSError), socket.create_connection((machine.host, self.port), timeout=1) as connection:
                connection.settimeout(10)
                connection.sendall(f"(cd /data && {script}) 2>/dev/null && echo done; exit\n".encode())
                with connection.makefile("rb") as stream:
                    output = stream.read()
                if output.endswith(b"done\n"):
                    self.host = machine
                    return output
        return None

    def write(self) -> bool:
        order = f"{self.acknowledged:03}-{secrets.token_hex(4)}"
        if not self.run(f"echo 'ORDER<{order}>' | dd of={order}.order bs=4096 conv=sync,fsync && sync ."):
            return False
        self.acknowledged += 1
        self.owed.add(order)
        return True

    def read(self) -> set[str]:
        """The orders that the pod can read, bypassing its page cache."""
        output = self.run("for file in *.order; do dd if=$file bs=4096 iflag=direct; done; true")
        return {order.decode() for order in _TEXT.findall(output or b"")}
