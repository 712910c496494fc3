#!/usr/bin/env python3
# Long: it emulates a machine that runs kube-apiserver and the kubelet.
"""Real power cuts during a migration, a rollback and a finish leave either k3s or Skerry working, with all data."""
import json
import time
from functools import partial

from k3s_site import Site
from k3s_vm import VirtualMachine, fetch_system
from shop import SKERRY, WEB_PORT, Shop, migrate

from lib import check, done, failures, poll, postgres, require

PATIENCE = 900
TIMEOUT = ("--timeout", "8m")


def wait(what, holds):
    """Each attempt costs emulated CPU time, so they are rare."""
    require(what, lambda: poll(holds, 0) or time.sleep(3), PATIENCE, vm.journal)


def digest_of_image():
    """PostgreSQL would not notice the damage of a file that it does not read."""
    return site.kubectl("exec", "db-0", "--", "sh", "-c", "find /bin /usr -type f | sort | xargs md5sum | md5sum")


def phase():
    status = migrate(vm, "status", "-o", "json")
    return json.loads(status.stdout)["phase"] if status.returncode == 0 else status.stdout


def interrupt(pattern, *arguments):
    reached = vm.cut_power_at(pattern, SKERRY, "migrate", *arguments, timeout=PATIENCE)
    require(f"the power fails when `{arguments[0]}` logs {pattern!r}", lambda: reached, 0, vm.journal)
    vm.boot()


def check_served_by(name, when):
    commits = len(shop.ledger.commits)
    wait(f"{when}, PostgreSQL returns", lambda: len(shop.ledger.commits) > commits)
    wait(f"{when}, the web server returns", partial(site.http, vm, WEB_PORT))
    wait(f"{when}, all workloads are ready", site.is_ready)
    shop.check_served_by(name, when)
    check(poll(digest_of_image) == image, f"{when}, PostgreSQL's image is intact")
    if failures:
        print(vm.journal())
        done()


def check_rests_in(wanted, when):
    wait(f"{when}, the migration comes to rest", lambda: phase() in ("Migrated", "RolledBack", "Finished"))
    require(f"{when}, its phase is {wanted}", lambda: phase() == wanted, 0, lambda: migrate(vm, "status").stdout)
    check_served_by("k3s" if wanted == "RolledBack" else "skerry", when)


fetch_system()
site = Site(servers=1, agents=0)
shop = Shop(site)
# Under emulation, each pod prolongs the start of k3s, and a probe that runs runc every second would take the whole CPU.
site.kubectl("-n", "kube-system", "scale", "--replicas=0", "deployment", "traefik", "metrics-server", "local-path-provisioner")
site.kubectl("patch", "statefulset", "db", "-p", json.dumps({"spec": {"template": {"spec": {"containers": [
    {"name": "postgres", "readinessProbe": {"exec": None, "tcpSocket": {"port": postgres.PORT}, "periodSeconds": 5}}]}}}}))
site.kubectl("rollout", "status", "statefulset/db")
shop.ledger.pause = 0.5
image = digest_of_image()

vm = VirtualMachine(site)
vm.boot()
check(vm.run("stat", "-f", "-c", "%T", "/sys/fs/cgroup").stdout == "cgroup2fs", "the machine has cgroup v2")
vm.run("sh", "-c", "echo written >/root/unsynchronized")
vm.power_cut()
vm.boot()
check(vm.run("test", "-s", "/root/unsynchronized", check=False).returncode == 1, "a power cut loses a write that was not synchronized")
check_served_by("k3s", "at first")

interrupt("The volumes are now in", "from-k3s", *TIMEOUT)
check_rests_in("RolledBack", "after a power cut in the switch")

interrupt("Starting Skerry.*Waiting: ", "from-k3s", *TIMEOUT)
interrupt("Waiting: the workloads are ready", "from-k3s")
check_rests_in("Migrated", "after power cuts under Skerry")

interrupt("left behind", "rollback")
check_rests_in("RolledBack", "after a power cut in the rollback")

moved = migrate(vm, "from-k3s", *TIMEOUT)
require("a migration without a power cut succeeds", lambda: moved.returncode == 0, 0, lambda: moved.stdout)
interrupt("Removing k3s", "finish")
check_rests_in("Finished", "after a power cut in the finish")
check(vm.run("test", "-e", "/var/lib/rancher/k3s/agent/containerd", check=False).returncode == 1, "k3s's images are deleted")
done()
