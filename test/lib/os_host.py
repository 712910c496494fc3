"""A host for tests of OS updates. Its reboot command only creates a file, and the test then restarts the node with a new boot ID."""
import shutil
import uuid
from pathlib import Path
from typing import Any

from .scratch import temp_dir
from .server import SKERRY, Server, sh

PLANS = "/apis/skerry.io/v1/upgradeplans"


def os_plan(version: str, **spec: object) -> dict[str, Any]:
    return {"apiVersion": "skerry.io/v1", "kind": "UpgradePlan", "metadata": {"name": "os"}, "spec": {"version": version, **spec}}


class OsHost:
    def __init__(self) -> None:
        self.root = Path(temp_dir())
        self.reboot_request = self.root / "reboot-request"
        self.flags = ["--os-reboot-command", f"touch {self.reboot_request}", "--upgrade-soak", "1s"]
        # The node's command line follows this one.
        self.wrapper = ["unshare", "--mount", "sh", "-ec", 'mount --bind "$0/boot_id" /proc/sys/kernel/random/boot_id; '
                        'mount --bind "$0/os-release" /etc/os-release; PATH=$0:$PATH exec "$@"', str(self.root)]
        self.add_program("sync", "")  # The real one would wait for the writes of all other tests.
        self.prepare_boot("1")

    def add_program(self, name: str, script: str) -> None:
        (self.root / name).write_text(f"#!/bin/sh\n{script}\n")
        (self.root / name).chmod(0o755)

    def prepare_boot(self, version: str) -> None:
        (self.root / "boot_id").write_text(f"{uuid.uuid4()}\n")
        (self.root / "os-release").write_text(f'ID=test\nPRETTY_NAME="Test OS {version}"\nIMAGE_VERSION="{version}"\n')

    def reboot(self, node: Server, version: str = "1") -> None:
        """Waits for the node's request, and boots that version."""
        node.until(f"{node.name} asks for a reboot", self.reboot_request.exists)
        self.reboot_request.unlink()
        node.lose_power()
        sh(*getattr(node, "inside", []), SKERRY, "killall", *node.own, "--config", "/dev/null")
        shutil.rmtree(node.dir + "/run", ignore_errors=True)
        self.prepare_boot(version)
        node.start()
