#!/usr/bin/env python3
"""A node on cgroup v2 without the memory controller, as a Raspberry Pi boots: pods run, are measured and are evicted."""
import atexit
import os
import pathlib

import pods
from lib import Server, check, done, own_mounts, sh, temp_dir

MI = 1 << 20

# The test's /sys/fs/cgroup is a v2 cgroup to which its parent has delegated no controller.
own_mounts()
unified = sh("findmnt", "-n", "-t", "cgroup2", "-o", "TARGET").stdout.split()[0]
whole = temp_dir()
sh("mount", "--bind", unified, whole)
parent = f"skerry-no-memory-{os.getpid()}"
os.makedirs(f"{whole}/{parent}/root")
directory = os.open(whole, os.O_PATH)
atexit.register(os.rmdir, parent, dir_fd=directory)
atexit.register(os.rmdir, parent + "/root", dir_fd=directory)
sh("umount", "--recursive", "--lazy", "/sys/fs/cgroup")
sh("mount", "--bind", f"{whole}/{parent}/root", "/sys/fs/cgroup")
sh("umount", "--lazy", whole)

total = int(pathlib.Path("/proc/meminfo").read_text().split()[1]) << 10
s = Server("--service-proxy", "nftables", f"--system-reserved=memory={total - 200 * MI}", "--eviction-hard=memory.available<100Mi",
           "--eviction-monitoring-period=500ms", node=True)
s.wait_node()
s.account_token()
check("cmdline.txt" in s.tail(1 << 20), "the node is Ready, and its log names the remedy")


def holding(mebibytes):
    """A script that keeps so much memory: dd blocks on the pipe with a full buffer."""
    return f"dd if=/dev/zero bs={mebibytes}M count=1 | sleep 1000"


def reasons(reason):
    return [e for e in s.must("GET", "/api/v1/events")["items"] if e["reason"] == reason]


def top(*arguments):
    """The CPU figure in millicores and the memory figure in MiB."""
    words = s.kubectl("top", *arguments, "--no-headers").split()
    figures = [word.rstrip("mMi") for word in words if word.endswith(("m", "Mi"))]
    return [int(figure) for figure in figures if figure.isdigit()] or [0, 0]


pods.make(s, "limited", pods.shell(holding(30), resources={"limits": {"memory": "16Mi"}}))
pods.make(s, "privileged", pods.shell("mkdir /sys/fs/cgroup/own && rmdir /sys/fs/cgroup/own", securityContext={"privileged": True}))
busy = pods.shell("while :; do usleep 20000; done", resources={"requests": {"cpu": "1m"}})
s.must("POST", "/apis/apps/v1/namespaces/default/deployments", {"metadata": {"name": "busy"}, "spec": {
    "selector": {"matchLabels": {"app": "busy"}},
    "template": {"metadata": {"labels": {"app": "busy"}}, "spec": {"terminationGracePeriodSeconds": 0, "containers": [busy]}}}})

s.until("top shows the memory of a pod's processes", lambda: 30 <= top("pod", "limited")[1] < 40)
s.until("top shows a pod's CPU", lambda: top("pod", "-l", "app=busy")[0] > 0)
s.until("top shows the node", lambda: min(top("node", s.name)) > 0)
warnings = s.until("a pod with a memory limit gets a warning", lambda: reasons("MemoryLimitNotEnforced"))
check([e["involvedObject"]["name"] for e in warnings] == ["limited"] and "cgroup_enable=memory" in warnings[0]["message"],
      "it names the remedy, and other pods get none")
check(pods.wait(s, "privileged", pods.ended)["phase"] == "Succeeded", "a privileged container can create cgroups")

s.kubectl("autoscale", "deployment", "busy", "--max=2", "--cpu-percent=50")
s.until("autoscaling on CPU adds a replica",
        lambda: s.must("GET", "/apis/apps/v1/namespaces/default/deployments/busy")["spec"]["replicas"] == 2)

pods.make(s, "greedy", pods.shell(holding(90)))
check(pods.wait(s, "greedy", pods.ended).get("reason") == "Evicted", "the pod that uses most memory is evicted")
check(s.must("GET", "/api/v1/namespaces/default/pods/limited")["status"]["phase"] == "Running", "and the others stay")
done()
