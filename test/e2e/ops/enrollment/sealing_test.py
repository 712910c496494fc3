#!/usr/bin/env python3
"""The disks of a sealed server and agent reveal nothing, they boot offline, and they survive the loss of their TPMs."""
import atexit
import base64
import json
import os
import re
import shutil
from pathlib import Path

from e2e.delivery.fleet.health import deployment
from lib import IP, SKERRY, check, done, sh
from machines import Office, fleet, mac, remedy
from swtpm import Tpm

PASSWORD, S3_KEY = "password-of-the-database", "key-of-the-bucket"
IN_GIT = "plain-secret-from-git"
LARGE_SECRET = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "large"}, "stringData": {"text": IN_GIT * 3000}}
WORKLOAD = json.loads(deployment("db", "exec sleep 9999", envFrom=[{"secretRef": {"name": "db"}}])) | {"kind": "DaemonSet"}
del WORKLOAD["spec"]["strategy"]
PLACES = [{"name": "box", "mac": mac(1)}, {"name": "till", "role": "agent", "mac": mac(2)}]
hub = Office({"applications": [{"name": "db", "path": "db", "targetNamespace": "kube-system"}], "sites": {"oslo": {"machines": PLACES}},
              "settings": {"cluster-init": True}}, {"db/db.yaml": json.dumps(WORKLOAD), "db/secret.yaml": json.dumps(LARGE_SECRET)})
hub.set_secret("oslo.db", {"PASSWORD": PASSWORD})
hub.set_secret("oslo.skerry-settings", {"s3-secret-key": S3_KEY})


def plug_in(number, tpm):
    """Its data directory is a disk image, in which deleted files can be found too."""
    machine = hub.blank(number, *hub.with_token, "--tpm", tpm.socket, node=True)
    sh("mkfs.ext4", "-q", machine.dir + "/disk", "400M")
    sh("mount", "-o", "loop", machine.dir + "/disk", machine.data)
    sh("mount", "--mkdir", "-t", "tmpfs", "tmpfs", machine.dir + "/run")
    atexit.register(sh, "umount", "-l", machine.data, machine.dir + "/run")
    atexit.register(machine.lose_power)
    machine.start(wait=False)
    return machine


def switch_off(machine):
    machine.lose_power()
    sh("umount", "-l", machine.dir + "/run")
    sh("mount", "-t", "tmpfs", "tmpfs", machine.dir + "/run")


def reboot(machine, tpm=None):
    switch_off(machine)
    machine.argv[-1] = tpm or machine.argv[-1]
    machine.start(wait=False)


def on(machine, *words, **options):
    return machine.skerry(*words, *machine.own, "--config", os.devnull, **options)


def runs(machine, what):
    def has_password():
        pods = re.findall(r"db-\w+", on(machine, "ps").stdout)
        return pods and PASSWORD in sh(*machine.inside, SKERRY, "exec", *machine.own, pods[0], "--", "env", check=False).stdout
    hub.until(what, has_password)


def recorded_tpm(node):
    return hub.must("GET", "/apis/skerry.io/v1/machines/oslo." + node)["spec"].get("tpm")


def plaintext(machine, name):
    return on(machine, "secrets-encrypt", "print", f"{machine.data}/{name}").stdout.strip()


tpm, tills_tpm = Tpm(), Tpm()
box, till = plug_in(1, tpm), plug_in(2, tills_tpm)
rows = [hub.shows(number, "Ready") for number in (1, 2)]
check(all(row["sealed"] for row in rows), "the hub lists both as sealed")
for one in box, till:
    runs(one, "a pod has its Secret")
hub.sees("oslo", "Healthy")
hub.do("machines", "recovery-key", rows[1]["fingerprint"])
check(recorded_tpm("till") == tills_tpm.key, "the hub keeps the TPM of a Ready machine whose recovery key is read")
box.kubectl("create", "secret", "generic", "local", "--from-literal=made=at-the-site-itself")
check(on(box, "snapshot", "save").returncode == 0, "commands open the sealed files")
traced = sh(*box.inside, "strace", "-f", "--seccomp-bpf", "-e", "memfd_create", SKERRY, "backup", "create", "default", box.dir + "/backup.tar.gz",
            *box.own, env=os.environ | {"KUBECONFIG": box.kubeconfig})
check("skerry-backup" in traced.stderr, "a backup collects its objects in memory")
check("must stay encrypted" in on(box, "secrets-encrypt", "disable").stderr, "secrets encryption stays on")

print("an offline boot, with a restore and new CAs")
for one in box, till:
    switch_off(one)
    sh("ip", "-n", one.net_name, "route", "add", "unreachable", IP)
till.start(wait=False)
runs(till, "the agent starts its pod without its server or the hub")
check(on(box, "snapshot", "restore", "latest").returncode == 0, "the server restores its snapshot")
printing = remedy(on(box, "certificate", "rotate-ca").stdout, "skerry secrets-encrypt")
check("PRIVATE KEY" in on(box, "secrets-encrypt", *printing).stdout, "the new CAs can be copied to other servers")
box.start(wait=False)
runs(box, "so does the server")
for one in box, till:
    sh("ip", "-n", one.net_name, "route", "del", "unreachable", IP)

print("the TPM is cleared")
tills_tpm.clear()
reboot(till)
runs(till, "the hub recognizes the TPM, and unlocks the machine by itself")
check("sent the recovery key of " + rows[1]["fingerprint"] in hub.tail(10**6), "and logs that")
identity = plaintext(till, "agent/identity.json")
on(till, "certificate", "rotate")
reboot(till)
hub.until("it can still renew its certificates", lambda: plaintext(till, "agent/identity.json") not in ("", identity))

print("the TPM dies, and the mainboard is replaced")
tpm.remove()
reboot(box)
damaged = list(Path(box.data, "server/site/trees/objects").iterdir())
for file in damaged:
    os.truncate(file, 70)
locked = hub.shows(1, "Locked", "TPM is missing")
hub.until("its status shows the same fingerprint", lambda: locked["fingerprint"] in on(box, "status").stdout)
check("Correct it" not in on(box, "status").stdout and "is locked" in on(box, "snapshot", "save").stderr, "commands name the cause")
check("is locked" in hub.refusal("machines", "approve", locked["fingerprint"]), "it cannot be approved as a new machine")
check(recorded_tpm("box") == tpm.key, "its request alone does not change the recorded TPM")
hub.do(*remedy(locked["message"], "skerry hub"))
runs(box, "a user unlocks it at the hub")
check(not recorded_tpm("box"), "the hub forgets its former TPM")
hub.sees("oslo", "Degraded", "not fully sealed")
tpm = Tpm()
reboot(box, tpm.socket)
shutil.rmtree(box.data + "/machine/.twins")
os.remove(box.data + "/machine/disk-key.json")
locked = hub.shows(1, "Locked")
check(len({hub.do("machines", "recovery-key", row["fingerprint"]) for row in (locked, rows[0])}) == 1, "both of its rows have one recovery key")
advice = hub.until("it is locked again", lambda: (text := on(box, "status").stdout) and "recovery-key" in text and " ".join(text.split()))
unlock = ["secrets-encrypt", *remedy(advice, "skerry secrets-encrypt"), "--tpm", tpm.socket]
hub.shows(2, "Offline")
keys = [hub.do(*remedy(advice, "skerry hub")), hub.do("machines", "recovery-key", rows[1]["fingerprint"])]
check(not recorded_tpm("till"), "the hub forgets the TPM of an offline machine whose recovery key is read")
check("not the key" in on(box, *unlock, input=keys[1]).stderr, "another machine's recovery key is refused")
check(on(box, *unlock, input=keys[0]).returncode == 0, "its own works at the machine, even without the record of the sealed key")
hub.push({"db/more.yaml": fleet.config_map("more", "text")})
hub.reaches("Complete")
check(damaged and "more" in box.kubectl("get", "configmaps", "-A"), "damaged files from the hub are fetched again")
hub.sees("oslo", "Healthy")
reboot(box)
made = hub.until("the new TPM unlocks it", lambda: box.kubectl("get", "secret", "local", "-o", "jsonpath={.data.made}"))
check(base64.b64decode(made) == b"at-the-site-itself", "no data is lost")

print("the disks are stolen")
secrets = [PASSWORD, S3_KEY, IN_GIT, "at-the-site-itself", "PRIVATE KEY-----", '{"alg":"', hub.do("machines", "passphrase", "oslo"), *keys,
           *(plaintext(box, "server/" + name) for name in ("token", "server-token", "site/key")), plaintext(till, "agent/node-password"),
           re.findall(r'"secret": ?"([^"]+)', plaintext(box, "server/encryption-config.json"))[0]]
for one in box, till:
    switch_off(one)
    sh("sync", "-f", one.data)
    disk = Path(one.dir, "disk").read_bytes().replace(bytes(4096), b"")
    found = [text for text in secrets if text.encode() in disk or base64.b64encode(text.encode())[:len(text) // 3 * 4] in disk]
    check(not found and b"kube-system" in disk, f"{one.name}'s disk reveals no Secret or key: {found}")
check(os.path.islink(box.kubeconfig) and not os.path.exists(box.kubeconfig), "the kubeconfig was only in memory")
hub.do("revoke", "oslo")
tills_tpm.clear()
till.start(wait=False)
check("revoked" in hub.refusal("machines", "unlock", hub.shows(2, "Locked", "revoked")["fingerprint"]), "a revoked site is not unlocked")

print("a machine continues without a TPM")
check(on(till, "secrets-encrypt", "unlock", "--tpm", "off", input=keys[1]).returncode == 0, "its key is stored unsealed")
reboot(till, "off")
runs(till, "and it boots by itself")
box.start(wait=False)
hub.until("and is no longer called sealed", lambda: box.kubectl("get", "nodes", "-o", r"jsonpath={..annotations.skerry\.io/sealed}") == "true false")

print("spares restore a snapshot")
restore = ["snapshot", "restore", str(max(Path(box.data, "server/snapshots").glob("manual*"))), "--snapshot-passphrase", hub.do("machines", "passphrase", "oslo"),
           *hub.image, "--tpm", tills_tpm.socket]
spare = hub.blank(3)
check("--tpm off" in on(spare, *restore).stderr, "an unapproved one refuses to store the keys unsealed")
check(on(spare, *restore, "--tpm", "off").returncode == 0, "unless it is told to")
spare = hub.plug_in(4, "--tpm", tills_tpm.socket)
hub.do("machines", "approve", hub.shows(4, "Pending")["fingerprint"], "bergen/a", "--role", "agent")
hub.until("an approved one gets its disk key", Path(spare.data, "machine/disk-key.json").exists)
spare.stop()
on(spare, *restore)
check("KEY" in plaintext(spare, "server/tls/service.key") and b"KEY--" not in Path(spare.data, "server/tls/service.key").read_bytes(), "and seals them")
done()
