"""What a version stores, packed with a record of what it must contain: how each archive is written, and how it is checked.

An archive is a .tar.xz of the stored files and of expected.json, which has the objects as the writing version served them.
"""
import hashlib
import json
import os
import random
import re
import shutil
import sqlite3
import stat
import tarfile
from collections.abc import Sequence
from contextlib import closing
from pathlib import Path
from typing import Any

from compatibility import sample
from compatibility.machines import skerry
from compatibility.objects import check_whole, lost_values, read_all, read_settled
from e2e.ops.backup.s3_server import S3
from lib import IP, Lan, Machine, check, sh, temp_dir

NODE_NAME = "server"
# Preallocated space, and the list of imported image archives. Skerry creates them again.
LEFT_OUT = ("state.db-reserve", "agent/reserve", "agent/image-folder.json")


def pack(archive: Path, files: dict[str, Path], expected: dict[str, Any]) -> None:
    record = Path(temp_dir(), "expected.json")
    record.write_text(json.dumps(expected, indent=1, sort_keys=True))
    with tarfile.open(archive, "w:xz") as tar:
        for name, path in {**files, record.name: record}.items():
            tar.add(path, name, filter=lambda member: None if member.name.endswith(LEFT_OUT) else member)


def unpack(archive: Path) -> tuple[Path, Any]:
    directory = Path(temp_dir())
    sh("tar", "--extract", "--file", str(archive), "--directory", str(directory))
    return directory, json.loads((directory / "expected.json").read_text())


def machine_at_first_address(lan: Lan) -> Machine:
    """Every archive is written and opened under the same node name and address, as on one host. The earlier machines are removed."""
    for machine in lan.machines:
        machine.close()
        sh("ip", "-n", lan.switch, "link", "delete", "port11", check=False)
    lan.machines.clear()
    sh("ip", "neighbour", "flush", "all")
    return lan.machine(NODE_NAME)


def start_with_lasting_cas(lan: Lan, executable: str, *flags: str) -> Machine:
    """Starts a new cluster whose CA certificates last for a century. The server renews all other certificates itself."""
    server = machine_at_first_address(lan).run("server", *flags, executable=executable)
    server.stop()
    tls, lasting = Path(server.data, "server/tls"), Path(temp_dir())
    for certificate in tls.glob("*-ca.crt"):
        key = shutil.copy(certificate.with_suffix(".key"), lasting)
        sh("openssl", "x509", "-in", str(certificate), "-key", str(key), "-days", "36500", "-out", str(lasting / certificate.name))
    shutil.rmtree(tls.parent)
    shutil.copytree(lasting, tls)
    server.start()
    return server


def record(server: Machine, custom_resources: bool = True) -> dict[str, Any]:
    sample.fill(server, custom_resources)
    return {"objects": read_settled(server), "join_token": server.join_token()}


def check_cluster(what: str, server: Machine, expected: Any) -> None:
    check_whole(what, expected["objects"], server)
    check(server.admin("GET", sample.CONFIG_MAPS + "/deleted")[0] == 404, f"{what}: a deleted object stays deleted")
    ca_hash = hashlib.sha256(server.call("GET", "/cacerts", raw=True)[1]).hexdigest()
    joined = server.call("POST", "/v1-skerry/join", {"nodeName": "newcomer", "nodePassword": "0" * 32}, token=expected["join_token"])[0]
    check(expected["join_token"].startswith(f"K10{ca_hash}::") and joined == 200, f"{what}: the old join token names the CA and admits a node")
    written = server.must("POST", sample.CONFIG_MAPS, {"metadata": {"name": "written-later"}})
    latest = max(int(item["metadata"].get("resourceVersion", 0)) for item in expected["objects"].values())
    check(int(written["metadata"]["resourceVersion"]) > latest, f"{what}: a new write gets a later revision")


# ---- The server's directory


def write_store(lan: Lan, executable: str, archive: Path, flags: Sequence[str] = (), crash: bool = False, custom_resources: bool = True) -> None:
    """With `crash` the server is killed, which leaves its writes in SQLite's write-ahead log."""
    server = start_with_lasting_cas(lan, executable, *flags)
    expected = record(server, custom_resources)
    if crash:
        server.kill()
    server.stop()
    pack(archive, {"server": Path(server.data, "server")}, {**expected, "flags": flags})


def write_raft_log(lan: Lan, executable: str, archive: Path) -> None:
    """The member's SQLite copy is older than its log, as after a power cut. The sample is in the log alone."""
    server = start_with_lasting_cas(lan, executable, "--cluster-init")
    server.stop()
    directory, earlier = Path(server.data, "server"), temp_dir()
    for path in directory.glob("state.db*"):
        shutil.copy(path, earlier)
    server.start()
    expected = record(server)
    server.stop()
    for path in directory.glob("state.db*"):
        path.unlink()
    for path in Path(earlier).iterdir():
        shutil.copy(path, directory)
    pack(archive, {"server": directory}, {**expected, "flags": ["--cluster-init"]})


def store_format(directory: Path) -> int:
    """Reads a copy, because SQLite would apply the write-ahead log of the original."""
    copy = shutil.copytree(directory, Path(temp_dir(), "copy"))
    with closing(sqlite3.connect(copy / "state.db")) as database:
        return int(database.execute("SELECT value FROM meta WHERE name = 'format'").fetchone()[0])


def check_store(lan: Lan, archive: Path, expected_format: int) -> None:
    what, (directory, expected) = archive.name, unpack(archive)
    check(store_format(directory / "server") == expected_format, f"{what}: the store has format {expected_format}")
    server = machine_at_first_address(lan)
    shutil.move(directory / "server", server.data)
    check_cluster(what, server.run("server", *expected["flags"]), expected)
    if "--secrets-encryption" in expected["flags"]:
        stored = b"".join(path.read_bytes() for path in Path(server.data, "server").glob("state.db*"))
        secret = expected["objects"][f"v1/secrets/{sample.NAMESPACE}/password"]["data"]["value"]
        check(secret.encode() not in stored and sample.SECRET_VALUE.encode() not in stored, f"{what}: Secrets stay encrypted on disk")


# ---- Snapshots


def write_snapshot(lan: Lan, executable: str, archive: Path, flags: Sequence[str] = ()) -> None:
    server = start_with_lasting_cas(lan, executable, *flags)
    expected = record(server)
    skerry(server, "snapshot", "save", "sample")
    (snapshot,) = Path(server.data, "server/snapshots").glob("sample-*")
    pack(archive, {snapshot.name: snapshot}, {**expected, "flags": flags})


def check_snapshot(lan: Lan, archive: Path) -> None:
    """Restores onto an empty machine. The join token decrypts the keys in the snapshot of an encrypted store."""
    directory, expected = unpack(archive)
    server = machine_at_first_address(lan)
    server.set_up("server", *expected["flags"])
    (snapshot,) = directory.glob("sample-*")
    token = ["--token", expected["join_token"]] if "--secrets-encryption" in expected["flags"] else []
    skerry(server, "snapshot", "restore", str(snapshot), *token)
    server.start()
    check_cluster(archive.name, server, expected)


# ---- The flight recorder

HISTORY = "/v1-skerry/history"
LONGEST_RETENTION = ("--flight-recorder-days", "3650")


def recorded_changes(server: Machine) -> Any:
    return server.must("GET", f"{HISTORY}/timeline?resource=configmaps&namespace={sample.NAMESPACE}&name=prices&types=change")


def write_history(lan: Lan, executable: str, archive: Path) -> None:
    server = start_with_lasting_cas(lan, executable, *LONGEST_RETENTION)
    server.namespace(sample.NAMESPACE)
    server.must("POST", sample.CONFIG_MAPS, {"metadata": {"name": "prices"}})
    past = {}
    for price in ("one euro", "two euros", "three euros"):
        server.patch(sample.CONFIG_MAPS + "/prices", {"data": {"tea": price}})
        lan.until("the change is recorded", lambda: price in json.dumps(recorded_changes(server)))
        past[recorded_changes(server)["now"]] = price
        lan.until("that moment has passed", lambda: recorded_changes(server)["now"] not in past)
    entries = recorded_changes(server)["entries"]
    server.stop()
    pack(archive, {name: Path(server.data, name) for name in ("server", "history")}, {"entries": entries, "past": past})


def check_history(lan: Lan, archive: Path) -> None:
    directory, expected = unpack(archive)
    server = machine_at_first_address(lan)
    for name in ("server", "history"):
        shutil.move(directory / name, server.data)
    server.run("server", *LONGEST_RETENTION)
    lost = list(lost_values(expected["entries"], recorded_changes(server)["entries"]))
    check(not lost, f"{archive.name}: the timeline has all {len(expected['entries'])} changes {lost or ''}")
    past = {time: server.must("GET", f"{HISTORY}/objects{sample.CONFIG_MAPS}/prices?at={time}")["data"]["tea"] for time in expected["past"]}
    check(past == expected["past"], f"{archive.name}: an object can be read as it was at each moment")


# ---- Backups of a namespace

CLAIMS = f"/api/v1/namespaces/{sample.NAMESPACE}/persistentvolumeclaims"
PASSPHRASE = ("--s3-passphrase", "a passphrase for this test")
# A backup leaves these to the controllers and allocators of the cluster that it is restored into.
NOT_RESTORED = ("v1/events/", "v1/endpoints/", "coordination.k8s.io/", "discovery.k8s.io/", f"v1/configmaps/{sample.NAMESPACE}/kube-root-ca.crt",
                f"v1/configmaps/{sample.NAMESPACE}/terminating")
# Fields that the cluster sets when an object is created, bound or scheduled.
ASSIGNED_ANEW = re.compile(r"status(\..*)?|metadata\.(uid|resourceVersion|creationTimestamp|managedFields.*|generation)|spec\.(clusterIPs?|volumeName)"
                           r"|.*[./]controller-uid|metadata\.annotations\.(pv\.kubernetes\.io/.*|skerry\.io/(data|network-policies))")


def volume_directory(server: Machine) -> Path:
    """The directory of the claim "files", once its pod has it."""
    def location() -> str:
        return str(server.must("GET", CLAIMS + "/files")["metadata"].get("annotations", {}).get("skerry.io/data", ""))
    return Path(server.lan.until("the claim has a directory", location).partition(":")[2])


def describe_files(top: Path) -> dict[str, Any]:
    def describe(path: Path) -> list[Any]:
        info = path.lstat()
        content = os.readlink(path) if path.is_symlink() else path.read_bytes().hex() if path.is_file() else None
        return [stat.filemode(info.st_mode), info.st_uid, info.st_gid, info.st_mtime_ns, content]
    return {str(path.relative_to(top)): describe(path) for path in top.rglob("*")}


def fill_volume(server: Machine) -> Path:
    server.must("POST", CLAIMS, {"metadata": {"name": "files"}, "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}})
    pods = f"/api/v1/namespaces/{sample.NAMESPACE}/pods"
    server.must("POST", pods, {"metadata": {"name": "files"}, "spec": {
        "terminationGracePeriodSeconds": 0, "volumes": [{"name": "files", "persistentVolumeClaim": {"claimName": "files"}}],
        "containers": [{"name": "main", "image": "skerry.local/busybox:1", "command": ["sleep", "9999"], "volumeMounts": [{"name": "files", "mountPath": "/files"}]}]}})
    server.lan.until("the pod with the volume runs", lambda: str(server.must("GET", pods + "/files")["status"]["phase"]) == "Running")
    top = volume_directory(server)
    (top / "nested/empty").mkdir(parents=True)
    (top / "nested/bytes").write_bytes(bytes(range(256)))
    os.chown(top / "nested/bytes", 1234, 5678)
    (top / "nested/bytes").chmod(0o640)
    (top / "grüße.txt").write_text("text\n")
    (top / "link").symlink_to("nested/bytes")
    return top


def record_namespace(server: Machine) -> dict[str, Any]:
    sample.fill(server)
    files = describe_files(fill_volume(server))
    objects = {key: item for key, item in read_settled(server).items()
               if item["metadata"].get("namespace") == sample.NAMESPACE and "ownerReferences" not in item["metadata"] and not key.startswith(NOT_RESTORED)}
    return {"objects": objects, "files": files}


def write_backup(lan: Lan, executable: str, archive: Path) -> None:
    server = machine_at_first_address(lan).run("server", node=True, executable=executable)
    expected = record_namespace(server)
    backup = Path(temp_dir(), "backup.tar.gz")
    skerry(server, "backup", "create", sample.NAMESPACE, str(backup), "--kubeconfig", server.kubeconfig)
    pack(archive, {backup.name: backup}, expected)


def check_backup(lan: Lan, archive: Path) -> None:
    directory, expected = unpack(archive)
    check_restored_namespace(archive.name, lan, expected, str(directory / "backup.tar.gz"))


def write_incremental_backup(lan: Lan, executable: str, archive: Path) -> None:
    """Packs a bucket with two backups. The second needs the chunks of the first."""
    server = machine_at_first_address(lan).run("server", node=True, executable=executable)
    expected, s3 = record_namespace(server), S3(IP, temp_dir())
    table = volume_directory(server) / "table"
    table.write_bytes(b"".join(random.Random(n).randbytes(64) * 64 for n in range(150)))
    for row in (b"first", b"second"):
        with table.open("ab") as file:
            file.write(row)
        name = skerry(server, "backup", "create", sample.NAMESPACE, "--kubeconfig", server.kubeconfig, *s3.flags, *PASSPHRASE).split()[1]
    sizes = [len(s3.objects[key]) for key in s3.names(".pack")]
    check(len(sizes) == 2 and min(sizes) < 0.8 * max(sizes), f"the second backup stores only what has changed: {sizes}")
    bucket = Path(temp_dir())
    for key, content in s3.objects.items():
        (bucket / key).parent.mkdir(parents=True, exist_ok=True)
        (bucket / key).write_bytes(content)
    pack(archive, {"bucket": bucket}, {**expected, "files": describe_files(table.parent), "name": name})


def check_incremental_backup(lan: Lan, archive: Path) -> None:
    directory, expected = unpack(archive)
    (index,) = directory.rglob(expected["name"] + ".tar.sealed")
    check_restored_namespace(archive.name, lan, expected, str(index), *PASSPHRASE)


def check_restored_namespace(what: str, lan: Lan, expected: Any, *source: str) -> None:
    """Restores a backup into a new cluster."""
    server = machine_at_first_address(lan).run("server", node=True)
    sample.define_widgets(server)
    skerry(server, "backup", "restore", *source, "--kubeconfig", server.kubeconfig)
    restored = read_all(server)
    found = [f"{key}: {path} {change}" for key, item in expected["objects"].items()
             for path, change in lost_values(item, restored.get(key, {})) if not ASSIGNED_ANEW.fullmatch(path)]
    check(not found, f"{what}: all {len(expected['objects'])} objects are restored" + "".join("\n        " + line for line in found))
    check(describe_files(volume_directory(server)) == expected["files"], f"{what}: the files have their contents, owners, modes and times")
