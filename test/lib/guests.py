"""Guests for pods with `runtimeClassName: vm`. test/guests/README.md describes them.

    server = Server("--enable-runtime", "vm", "--images-dir", guests.image_dir(), node=True)
    guests.wait_for_class(server)
    server.must("POST", guests.PODS, guests.pod("till"))
    address = guests.wait_ready(server, "till")
    check(guests.run(address, "hostname") == "till", "the guest has the pod's name")
"""
import atexit
import contextlib
import functools
import http.client
import io
import json
import os
import platform
import shutil
import socket
import subprocess
import sys
import tarfile
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from . import _load
from .scratch import temp_dir
from .server import IMAGES, Server, poll, require, sh
from .skips import skip

IMAGE = "skerry.local/guest:1"
PODS = "/api/v1/namespaces/default/pods"
STATEFUL_SETS = "/apis/apps/v1/namespaces/default/statefulsets"
QEMU_UID = 107
BOOT_SECONDS = 300  # Emulation is slow on a busy machine.

_TOOLS = Path(IMAGES).resolve().parent


def disk(name: str = "small") -> Path:
    """The qcow2 file of a guest. The test is skipped on a machine that the guests are not made for."""
    if platform.machine() != "x86_64":
        skip("the test guests need an amd64 machine")
    return _TOOLS / "guests" / f"{name}.qcow2"


def disk_layer(files: Mapping[str, bytes]) -> bytes:
    """A layer in KubeVirt's containerDisk format, with these files in /disk."""
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w") as tar:
        directory = tarfile.TarInfo("disk")
        directory.type, directory.mode, directory.uid, directory.gid = tarfile.DIRTYPE, 0o555, QEMU_UID, QEMU_UID
        tar.addfile(directory)
        for name, data in files.items():
            entry = tarfile.TarInfo("disk/" + name)
            entry.size, entry.mode, entry.uid, entry.gid = len(data), 0o440, QEMU_UID, QEMU_UID
            tar.addfile(entry, io.BytesIO(data))
    return out.getvalue()


def write_container_disk(archive: str, tag: str, files: Mapping[str, bytes]) -> None:
    """Writes an image archive for --images-dir or `skerry images import`."""
    make_images = _load("tools/make_images.py")
    layers = [disk_layer(files)]
    make_images.docker_archive(archive, tag, layers, make_images.config(layers, {}, "containerDisk"))


@functools.cache
def image_dir() -> str:
    """A directory for --images-dir that holds the small guest as IMAGE, and the images busybox:1 and demo:1."""
    directory = temp_dir()
    write_container_disk(directory + "/guest.tar", IMAGE, {"guest.qcow2": disk().read_bytes()})
    for name in "busybox.tar", "demo-1.tar":
        shutil.copy(f"{IMAGES}/{name}", directory)
    return directory


def start_registry(port: int = 5000) -> str:
    """Starts Debian's docker-registry on the loopback address of the test's network namespace, and returns HOST:PORT."""
    directory, address = Path(temp_dir()), f"127.0.0.1:{port}"
    settings = {"version": "0.1", "storage": {"filesystem": {"rootdirectory": str(directory)}}, "http": {"addr": address}}
    (directory / "config.yaml").write_text(json.dumps(settings))
    process = subprocess.Popen([_TOOLS / "bin/docker-registry", "serve", directory / "config.yaml"],
                               stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    atexit.register(process.wait)
    atexit.register(process.kill)

    def listens() -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0
    require("the registry listens", listens)
    return address


def push(file: Path, reference: str) -> str:
    """Pushes a disk as the containerDisk HOST:PORT/NAME:TAG, and returns that reference."""
    make_images = _load("tools/make_images.py")
    archive, layers = temp_dir() + "/disk.tar", [disk_layer({file.name: file.read_bytes()})]
    make_images.oci_archive(archive, reference, layers, make_images.config(layers, {}, "containerDisk"))
    sh(sys.executable, str(Path(__file__).resolve().parents[1] / "tools/push_image.py"), archive, "http://" + reference)
    os.unlink(archive)
    return reference


def pod(name: str, image: str = IMAGE, options: Mapping[str, str] | None = None, **container: Any) -> dict[str, Any]:
    """An emulated machine with the label app=`name`. It is ready when it serves HTTP.

    `options` are its annotations without their prefix, and `container` replaces fields of its container."""
    annotations = {"vm.skerry.io/" + key: value for key, value in {"accelerator": "emulation", **(options or {})}.items()}
    machine = {
        "name": "machine",
        "image": image,
        "resources": {"requests": {"memory": "256Mi"}},
        "readinessProbe": {"httpGet": {"port": 80}, "periodSeconds": 1, "timeoutSeconds": 10},
    }
    return {"metadata": {"name": name, "labels": {"app": name}, "annotations": annotations},
            "spec": {"runtimeClassName": "vm", "terminationGracePeriodSeconds": 120, "containers": [machine | container]}}


def mount(machine: dict[str, Any], path: str, name: str, **source: Any) -> dict[str, Any]:
    """Adds a volume to a result of pod(), and returns it. A StatefulSet's claim has no `source`."""
    machine["spec"]["containers"][0].setdefault("volumeMounts", []).append({"name": name, "mountPath": path})
    if source:
        machine["spec"].setdefault("volumes", []).append({"name": name, **source})
    return machine


def wait_for_class(server: Server) -> None:
    """Waits until pods of the class `vm` can be created in the namespace `default`."""
    paths = "/apis/node.k8s.io/v1/runtimeclasses/vm", "/api/v1/namespaces/default/serviceaccounts/default"
    server.until("the RuntimeClass vm exists", lambda: all(server.admin("GET", path)[0] == 200 for path in paths))


def ready_address(server: Server, name: str) -> str | None:
    """The address of a pod that is ready and is not being deleted."""
    code, found = server.admin("GET", f"{PODS}/{name}")
    if code != 200 or "deletionTimestamp" in found["metadata"]:
        return None
    ready = any(condition["type"] == "Ready" and condition["status"] == "True" for condition in found["status"].get("conditions", []))
    return str(found["status"]["podIP"]) if ready else None


def wait_ready(server: Server, name: str, seconds: float = BOOT_SECONDS) -> str:
    """Requires that the pod becomes ready, and returns its address."""
    def explain() -> str:
        return server.kubectl("logs", name, "--tail=60", check=False) + server.explain()
    return require(f"the machine {name} becomes ready", lambda: ready_address(server, name), seconds, explain) or ""


def fetch(address: str, path: str = "/", body: str | None = None, port: int = 80, timeout: float = 30, host: str = "") -> str | None:
    """The trimmed body of a 200 response, or None. With a `body`, the request is a POST."""
    connection = http.client.HTTPConnection(address, port, timeout=timeout)
    try:
        connection.request("GET" if body is None else "POST", path, body, {"Host": host} if host else {})
        response = connection.getresponse()
        return response.read().decode(errors="replace").strip() if response.status == 200 else None
    except (OSError, http.client.HTTPException):
        return None
    finally:
        connection.close()


def run(address: str, script: str) -> str | None:
    """Runs a shell script in the small guest, and returns its output. None means that the guest did not answer."""
    return fetch(address, "/cgi-bin/run", script)


def wait_for_boot(address: str, count: int) -> bool:
    """Whether the small guest answers in time and says that its disk has booted `count` times."""
    return poll(lambda: fetch(address, "/cgi-bin/run", "wc -l </disk/boots", timeout=3) == str(count), BOOT_SECONDS)


def stateful_set(machine: dict[str, Any], claims: Mapping[str, str], storage_class: str | None = None, size: str = "128Mi") -> dict[str, Any]:
    """One replica of a result of pod(). `claims` maps the name of each claim template to its mount path."""
    name = machine["metadata"].pop("name")
    for claim, path in claims.items():
        mount(machine, path, claim)
    spec = {"accessModes": ["ReadWriteOnce"], "storageClassName": storage_class, "resources": {"requests": {"storage": size}}}
    return {"metadata": {"name": name}, "spec": {
        "serviceName": name,
        "selector": {"matchLabels": {"app": name}},
        "template": machine,
        "volumeClaimTemplates": [{"metadata": {"name": claim}, "spec": spec} for claim in claims],
    }}


def processes(server: Server, name: str) -> dict[str, int]:
    """The processes in the cgroup of a pod, by the file name of their first argument."""
    uid = server.must("GET", f"{PODS}/{name}")["metadata"]["uid"]
    found = {}
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):  # The process has just ended.
            if uid in (process / "cgroup").read_text():
                found[os.path.basename((process / "cmdline").read_text().split("\0")[0])] = int(process.name)
    return found


def qemu_pid(server: Server, name: str) -> int:
    (pid,) = [pid for program, pid in processes(server, name).items() if program.startswith("qemu")]
    return pid
