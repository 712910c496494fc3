#!/usr/bin/env python3
"""Transfers that take longer than the timeouts of one minute: over slow links, and to readers that are slow or pause."""
import base64
import os
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

from lib import Lan, check, done, sh

TOOLS = os.environ.get("TEST_TOOLS", "build/test-tools")
MAPS, PODS = "/api/v1/namespaces/default/configmaps", "/api/v1/namespaces/default/pods"
LONGER_THAN_TIMEOUTS = 70
OVER_SLOW_LINK = LONGER_THAN_TIMEOUTS * 32_000
MORE_THAN_BUFFERS = 20_000_000

lan = Lan()
server = lan.machine().run("server", "--cluster-init", node=True)
far = lan.agent(server)
# A receive buffer may otherwise grow to 32 MB, and hold all the output.
sh(*server.inside, "sh", "-c", "echo 4096 131072 4194304 > /proc/sys/net/ipv4/tcp_rmem")


def throttle(machine, rate):
    for namespace, device in (machine.net_name, "eth0"), (lan.switch, machine.plug):
        sh("tc", "-n", namespace, "qdisc", "add", "dev", device, "root", "tbf", "rate", rate, "burst", "4k", "latency", "300ms")


def execute(version, pod, script, *flags):
    return server.command("exec", *flags, pod, "--", "sh", "-c", script, client=[f"{TOOLS}/bin/kubectl-{version}"])


def output(command, size_of_input=0):
    ended = subprocess.run(command, input=bytes(size_of_input), capture_output=True, timeout=600, check=False)
    return ended.stdout + ended.stderr


def read_slowly(pause):
    with subprocess.Popen(execute("1.20", "near", f"head -c {MORE_THAN_BUFFERS} /dev/zero"), stdout=subprocess.PIPE, bufsize=0) as process:
        size, until = 0, time.monotonic() + LONGER_THAN_TIMEOUTS
        while piece := process.stdout.read(4096):
            size += len(piece)
            if time.monotonic() < until:
                time.sleep(pause)
    return size


lan.until("the nodes are ready", lambda: server.is_ready(server) and server.is_ready(far))
lan.until("pods can be created", lambda: server.ask("GET", "/api/v1/namespaces/default/serviceaccounts/default")[0] == 200)
for name, node in ("near", server), ("far", far):
    server.must("POST", PODS, {"metadata": {"name": name}, "spec": {"nodeName": node.name, "terminationGracePeriodSeconds": 0, "containers": [
        {"name": "c", "image": "skerry.local/busybox:1", "command": ["sleep", "9999"]}]}})
lan.until("they run", lambda: all(pod["status"]["phase"] == "Running" for pod in server.must("GET", PODS)["items"]))
throttle(far, "256kbit")

with ThreadPoolExecutor(5) as pool:
    download = pool.submit(output, execute("1.36", "far", f"head -c {OVER_SLOW_LINK} /dev/zero"))
    upload = pool.submit(output, execute("1.36", "far", "wc -c", "-i"), OVER_SLOW_LINK)
    paused = pool.submit(output, execute("1.20", "near", f"sleep {LONGER_THAN_TIMEOUTS}; wc -c", "-i"), MORE_THAN_BUFFERS)
    slow_reader = pool.submit(read_slowly, 0.25)
    paused_reader = pool.submit(read_slowly, LONGER_THAN_TIMEOUTS)

    # Meanwhile, in a cluster of its own, a server joins over a link on which a chunk of the snapshot takes two seconds.
    leader = lan.machine().run("server", "--cluster-init")
    for number in range(2):
        leader.must("POST", MAPS, {"metadata": {"name": f"large-{number}"}, "data": {"a": base64.b64encode(os.urandom(500_000)).decode()}})
    joiner = lan.machine()
    throttle(joiner, "512kbit")
    joiner.run("server", *leader.joining(), wait=False)
    lan.wait_voters(leader, 2)
    joiner.wait_ready()
    check(joiner.ask("GET", MAPS + "/large-1")[0] == 200, "a server gets its snapshot over a slow link")

    check(download.result() == bytes(OVER_SLOW_LINK), f"kubectl hears pongs during a long download {download.result().strip(bytes(1))}")
    check(upload.result() == b"%d\n" % OVER_SLOW_LINK, f"and during a long upload: {upload.result()}")
    check(paused.result() == b"%d\n" % MORE_THAN_BUFFERS, f"a command that pauses gets all its input: {paused.result()}")
    check(slow_reader.result() == MORE_THAN_BUFFERS, f"a reader of 16 kB a second gets all output: {slow_reader.result()}")
    check(paused_reader.result() == MORE_THAN_BUFFERS, f"and so does one that pauses: {paused_reader.result()}")
done()
