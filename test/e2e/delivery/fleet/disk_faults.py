"""Makes system calls of a running server hang or fail."""
import contextlib
import shutil
import subprocess
from collections.abc import Iterator

from lib import SKERRY, Server, require, sh, skip
from lib.processes import is_traced

HANGS, FAILS = "delay_enter=600s", "error=EIO"

if not shutil.which("strace"):
    skip("strace is not installed")


@contextlib.contextmanager
def disk_fault(server: Server, fault: str, calls: str = "fsync,fdatasync", path: str = "") -> Iterator[None]:
    pid = server.process.pid
    if getattr(server, "kind", "") == "witness":  # It leaves its files to its broker, which may not have its name yet.
        pid = int(require("the broker runs", lambda: sh("pgrep", "-P", str(server.process.pid), "-x", "skerry-broker", check=False).stdout))
    tracer = subprocess.Popen(["strace", "-qq", "-f", "-o", "/dev/null", "-p", str(pid), *(["-P", path] if path else []),
                               "-e", "trace=" + calls, "-e", f"inject={calls}:{fault}"])
    try:
        require("strace is attached", lambda: is_traced(pid))
        yield
    finally:
        tracer.kill()
        tracer.wait()


def write_fails(server: Server) -> bool:
    return sh(SKERRY, "kubectl", "--kubeconfig", server.kubeconfig, "--server", f"https://{server.host}:{server.port}", "--request-timeout=2s",
              "create", "-f", "-", check=False, input="{apiVersion: v1, kind: ConfigMap, metadata: {generateName: a}}").returncode != 0
