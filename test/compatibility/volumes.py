"""A synchronous volume and volume snapshots as a node stores them. The caller needs a mount namespace of its own."""
import shutil
from pathlib import Path
from typing import Any

from compatibility import archives
from compatibility.machines import CURRENT, kubectl, skerry
from compatibility.workload import PODS
from lib import Lan, Machine, check, sh, synchronous, temp_dir

SNAPSHOTS = "/apis/snapshot.storage.k8s.io/v1/namespaces/default/volumesnapshots"
CLASSES = ("synchronous", "local-path")
# Volumes and snapshots are recorded with absolute paths, so the storage directory must be the same in every run.
STORAGE = "/var/opt"


def run_with_claim(server: Machine, claim: str, script: str, node: str = archives.NODE_NAME) -> str:
    """Runs the script in a new pod, in the directory of the claim, and returns its output."""
    server.must("POST", PODS, {"metadata": {"name": claim}, "spec": {
        "restartPolicy": "Never", "nodeSelector": {"kubernetes.io/hostname": node},
        "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": claim}}],
        "containers": [{"name": "main", "image": "skerry.local/busybox:1", "command": ["sh", "-c", script], "workingDir": "/data",
                        "volumeMounts": [{"name": "data", "mountPath": "/data"}]}]}})
    server.lan.until(f"a pod uses {claim} on {node}", lambda: server.must("GET", f"{PODS}/{claim}")["status"]["phase"] in ("Succeeded", "Failed"), 180)
    output = kubectl(server, "logs", claim)
    kubectl(server, "delete", "pod", claim)
    return output


def create_claim(server: Machine, name: str, storage_class: str, snapshot: str = "") -> None:
    server.lan.until("the default service account exists", lambda: server.ask("GET", "/api/v1/namespaces/default/serviceaccounts/default")[0] == 200)
    claim = synchronous.claim(name, storage_class, "16Mi")
    if snapshot:
        claim["spec"]["dataSource"] = {"apiGroup": "snapshot.storage.k8s.io", "kind": "VolumeSnapshot", "name": snapshot}
    server.must("POST", synchronous.CLAIMS, claim)


def take_snapshot(server: Machine, claim: str) -> None:
    server.must("POST", SNAPSHOTS, {"apiVersion": "snapshot.storage.k8s.io/v1", "kind": "VolumeSnapshot", "metadata": {"name": claim},
                                    "spec": {"source": {"persistentVolumeClaimName": claim}}})
    server.lan.until("the snapshot is ready", lambda: bool(server.must("GET", f"{SNAPSHOTS}/{claim}").get("status", {}).get("readyToUse")))


def _start_node(server: Machine, storage: Path, executable: str) -> None:
    sh("mount", "--bind", str(storage), STORAGE)
    server.run("server", "--default-local-storage-path", STORAGE, node=True, executable=executable)


def write_volumes(lan: Lan, executable: str, archive: Path) -> None:
    server, storage = archives.start_with_lasting_cas(lan, executable), Path(temp_dir())
    server.stop()
    _start_node(server, storage, executable)
    expected: dict[str, Any] = {}
    for name in CLASSES:
        create_claim(server, name, name)
        expected[name] = {"snapshot": run_with_claim(server, name, "seq 3000 >rows && sync && sha256sum rows")}
        take_snapshot(server, name)
        expected[name]["volume"] = run_with_claim(server, name, "echo later >>rows && sync && sha256sum rows")
    server.stop()
    skerry(server, "killall")
    archives.pack(archive, {"storage": storage, **{name: Path(server.data, name) for name in ("server", "agent")}}, expected)


def check_volumes(lan: Lan, archive: Path) -> None:
    directory, expected = archives.unpack(archive)
    server = archives.machine_at_first_address(lan)
    for name in ("server", "agent"):
        shutil.move(directory / name, server.data)
    _start_node(server, directory / "storage", CURRENT)
    for name in CLASSES:
        check(run_with_claim(server, name, "sha256sum rows") == expected[name]["volume"], f"{archive.name}: the {name} volume has its data")
        create_claim(server, "from-" + name, name, snapshot=name)
        check(run_with_claim(server, "from-" + name, "sha256sum rows") == expected[name]["snapshot"], "its snapshot has the earlier data")
