#!/usr/bin/env python3
"""A virtual machine as an ordinary pod: its hardware, network, console and confinement, and its life through restarts of
Skerry, a reboot, a power-off and its deletion. A second machine runs as a Job."""
import contextlib
import json
import os
import re
import socket
import subprocess
import time
from pathlib import Path

from lib import Server, check, done, guests, poll
from lib.guests import PODS

NAMESPACE = "/api/v1/namespaces/default"
POLICIES = "/apis/networking.k8s.io/v1/namespaces/default/networkpolicies"
JOBS = "/apis/batch/v1/namespaces/default/jobs"
PAGE = "written by user-data"

server = Server("--enable-runtime", "vm", "--images-dir", guests.image_dir(), node=True)
guests.wait_for_class(server)


def container():
    return server.must("GET", PODS + "/till")["status"]["containerStatuses"][0]


def client_gets(name, url):
    return PAGE in server.kubectl("exec", name, "--", "timeout", "3", "wget", "-qO-", url, check=False)


@contextlib.contextmanager
def kubectl_process(*argv):
    with subprocess.Popen(server.command(*argv), stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0) as process:
        try:
            yield process
        finally:
            process.kill()


def prints(process, pattern):
    """The match of the pattern in what the process prints from now on."""
    os.set_blocking(process.stdout.fileno(), False)
    output = bytearray()

    def matches():
        output.extend(process.stdout.read() or b"")
        return re.search(pattern, output.decode(errors="replace"))
    return poll(matches)


@contextlib.contextmanager
def forwarded(port):
    with kubectl_process("port-forward", "till", f":{port}") as process:
        yield int(prints(process, r"127\.0\.0\.1:(\d+) ")[1])


server.must("POST", NAMESPACE + "/secrets", {"metadata": {"name": "seed"}, "stringData": {"user-data": f"echo {PAGE} >/www/index.html"}})
resources = {"requests": {"cpu": "100m", "memory": "200Mi"}, "limits": {"cpu": "2", "memory": "320Mi"}}
till = guests.pod("till", options={"mac": "52:54:00:aa:bb:01"}, resources=resources)
server.must("POST", PODS, guests.mount(till, "/cloud-init", "seed", secret={"secretName": "seed"}))
server.must("POST", NAMESPACE + "/services", {"metadata": {"name": "till"}, "spec": {"selector": {"app": "till"}, "ports": [{"port": 80}]}})
for client in "friend", "stranger":
    server.must("POST", PODS, {"metadata": {"name": client, "labels": {"app": client}}, "spec": {
        "terminationGracePeriodSeconds": 0, "containers": [{"name": "web", "image": "skerry.local/demo:1"}]}})
server.must("POST", NAMESPACE + "/services", {"metadata": {"name": "friend"}, "spec": {
    "selector": {"app": "friend"}, "ports": [{"port": 80, "targetPort": 8080}]}})

# ---- What the guest sees.
address = guests.wait_ready(server, "till")
check(guests.fetch(address) == PAGE, "the pod is ready once the guest serves, and the guest has run the Secret's user-data")
check(f"inet {address}/" in guests.run(address, "ip addr show eth0"), "the guest has the pod's address")
check(guests.run(address, "hostname") == "till", "it has the pod's name")
check(guests.run(address, "cat /sys/class/net/eth0/address") == "52:54:00:aa:bb:01", "it has the MAC address of the annotation")
check("instance-id" in guests.run(address, "cat /cidata/meta-data"), "the CD has meta-data although the Secret has none")
nic = json.loads(guests.run(address, "cat /cidata/network-config"))["ethernets"]["eth0"]
check(nic["match"] == {"macaddress": "52:54:00:aa:bb:01"} and "cluster.local" in nic["nameservers"]["search"],
      "its network-config names the search domains, which Debian does not take from DHCP")
check(guests.run(address, "nproc") == "2", "it has as many CPUs as the limit")
PATCHING = """(while :; do usleep 1; done) >/dev/null 2>&1 &
    for i in $(seq 300); do echo $((i % 2)) >/proc/sys/kernel/sched_schedstats; done; kill $!; echo survived"""
check(guests.fetch(address, "/cgi-bin/run", PATCHING, timeout=guests.BOOT_SECONDS) == "survived", "its kernel can patch code that the other CPU runs")
memory_mb = int(re.search(r"Memory: \d+K/(\d+)K", guests.run(address, "dmesg | grep Memory:"))[1]) / 1024
check(316 < memory_mb <= 320, f"it has as much memory as the limit: {memory_mb:.0f} MiB")

# ---- Services and policies.
server.until("a pod reaches the guest through a Service", lambda: client_gets("stranger", "http://till"))
server.until("the guest reaches a pod by the short name of its Service",
             lambda: guests.run(address, "timeout 10 wget -qO- http://friend/healthz") == "ok")
server.must("POST", POLICIES, {"metadata": {"name": "till"}, "spec": {
    "podSelector": {"matchLabels": {"app": "till"}}, "policyTypes": ["Ingress", "Egress"],
    "ingress": [{"from": [{"podSelector": {"matchLabels": {"app": "friend"}}}]}]}})
server.until("a NetworkPolicy blocks one client", lambda: not client_gets("stranger", "http://" + address))
server.until("it admits another", lambda: client_gets("friend", "http://" + address))
friend = server.must("GET", PODS + "/friend")["status"]["podIP"]
check(guests.run(address, f"timeout 2 wget -qO- http://{friend}:8080/healthz 2>/dev/null || echo blocked").endswith("blocked"),
      "it blocks the guest's own connections")

# ---- The console, VNC and metrics.
check(poll(lambda: "guest: ready" in server.kubectl("logs", "till")), "kubectl logs shows the serial console")
with kubectl_process("attach", "-i", "till") as attached:
    attached.stdin.write(b"\necho answer $((6 * 7))\n")
    check(prints(attached, "answer 42"), "kubectl attach reaches the shell on the serial console")
    attached.stdin.write(b"(echo asleep $((6 * 7)); exec sleep 999)\n")  # One process, so the signal cannot come before it starts.
    prints(attached, "asleep 42")
    attached.stdin.write(b"\x01x\x03")
    check(prints(attached, r"(?s)\^C.*[/~] # "), "Ctrl-A X and Ctrl-C go to the guest, and do not end QEMU")
with forwarded(5900) as port, socket.create_connection(("127.0.0.1", port), timeout=60) as vnc:
    check(vnc.recv(12).startswith(b"RFB 003."), "port-forward reaches VNC")
with forwarded(80) as port:
    check(guests.fetch("127.0.0.1", port=port) == PAGE, "port-forward reaches a port of the guest")
with socket.socket() as direct:
    direct.settimeout(30)
    check(direct.connect_ex((address, 5900)) != 0, "VNC is not reachable at the pod's address")
check("virtual machine" in server.kubectl("exec", "till", "--", "/skerry", "version", check=False), "kubectl exec is refused")
top = server.until("kubectl top shows the machine", lambda: re.search(r"till +\d+m +(\d+)Mi", server.kubectl("top", "pod", "till")))
check(int(top[1]) > 64, f"its memory includes the guest's: {top[1]} MiB")

# ---- QEMU's confinement.
qemu = guests.qemu_pid(server, "till")
status = {name: value.split() for name, _, value in (line.partition(":") for line in Path(f"/proc/{qemu}/status").read_text().splitlines())}
check(set(status["Uid"] + status["Gid"]) == {str(guests.QEMU_UID)} and "0" not in status["Groups"], "QEMU runs as user and group 107")
check(not any(int(status[kind][0], 16) for kind in ("CapInh", "CapPrm", "CapEff", "CapAmb")), "it has no capabilities")
check(status["NoNewPrivs"] == ["1"] and status["Seccomp"] == ["2"], "it cannot gain privileges, and has a seccomp filter")
check(all(os.readlink(f"/proc/{qemu}/ns/{kind}") != os.readlink(f"/proc/self/ns/{kind}") for kind in ("mnt", "pid", "net", "ipc")),
      "it has the pod's namespaces")
check(not any(os.path.exists(f"/proc/{qemu}/root{path}") for path in (server.dir, "/etc/shadow", "/var/run/secrets/kubernetes.io")),
      "it sees neither Skerry's data, nor the node's passwords, nor a service account's token")

# ---- The machine does not depend on Skerry's process.
server.stop()
check(guests.fetch(address) == PAGE, "the guest serves while Skerry is stopped")
server.start()
server.until("the console's log is there after the restart", lambda: "guest: ready" in server.kubectl("logs", "till"))
server.kill()
guests.run(address, "(sleep 1; umount /disk; reboot -f) >/dev/null 2>&1 &")
check(guests.wait_for_boot(address, 2), "after kill -9 of Skerry, the guest reboots, gets its address and has its disk's changes")
server.start()
server.until("the log has both boots", lambda: server.kubectl("logs", "till").count("guest: ready") == 2)
check(guests.qemu_pid(server, "till") == qemu and container()["restartCount"] == 0, "it is still the same QEMU")

# ---- A guest that powers off is restarted like a container. A Job's guest completes the Job that way.
guests.run(address, "(sleep 1; shut-down) >/dev/null 2>&1 &")
server.must("POST", NAMESPACE + "/configmaps", {"metadata": {"name": "batch"}, "data": {"userdata": """
    [ -d /sys/firmware/efi ] && echo "firmware uefi"
    echo "nic $(basename "$(readlink /sys/class/net/eth0/device/driver)"), disk $(findfs LABEL=GUEST), cpus $(nproc)"
    shut-down"""}})
batch = guests.pod("batch", options={"firmware": "uefi", "disk-bus": "scsi", "nic": "e1000e"}, readinessProbe=None, resources={})
guests.mount(batch, "/cloud-init", "seed", configMap={"name": "batch"})["spec"]["restartPolicy"] = "Never"
server.must("POST", JOBS, {"metadata": {"name": "batch"}, "spec": {"backoffLimit": 0, "template": batch}})
server.until("the container restarts after the guest has powered off", lambda: container()["restartCount"] == 1)
check(container()["lastState"]["terminated"]["exitCode"] == 0, "it had exited with 0")
check(guests.wait_for_boot(address, 1), f"the guest starts from the image's disk again: {server.kubectl('logs', 'till', check=False)[-300:]!r}")
poll(lambda: server.must("GET", JOBS + "/batch")["status"].get("conditions"), guests.BOOT_SECONDS)
console = server.kubectl("logs", "job/batch")
check(server.must("GET", JOBS + "/batch")["status"].get("succeeded") == 1, "a Job completes when its guest powers off")
check("firmware uefi" in console and "nic e1000e, disk /dev/sda1, cpus 1" in console, "that guest had UEFI, SCSI and an e1000e")

# ---- A guest that ignores the power button is killed after the grace period.
guests.run(address, "touch /tmp/ignore-power-button")
qemu = guests.qemu_pid(server, "till")
with kubectl_process("logs", "-f", "till") as following:
    prints(following, "guest: ready")
    began = time.monotonic()
    server.must("DELETE", PODS + "/till?gracePeriodSeconds=6")
    check(prints(following, "guest: power button"), "deleting the pod presses the power button")
server.until("the pod goes although the guest ignores it", lambda: server.admin("GET", PODS + "/till")[0] == 404)
check(time.monotonic() - began > 4.5, f"it had its grace period of 6 s: {time.monotonic() - began:.1f} s")
check(poll(lambda: not os.path.exists(f"/proc/{qemu}")), "QEMU has ended")
done()
