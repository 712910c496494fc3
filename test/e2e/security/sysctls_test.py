#!/usr/bin/env python3
"""Pods set kernel settings of their own namespaces alone: never the machine's, however the name is written."""
from lib import *
import pods

SWAPPINESS = "/proc/sys/vm/swappiness"
before = open(SWAPPINESS).read()
other = "59" if before.strip() != "59" else "58"
s = Server("--allowed-unsafe-sysctls", "kernel.msg*", node=True)
s.wait_node()
s.account_token()  # there is a service account for pods


@atexit.register
def restore():
    with open(SWAPPINESS, "w") as f:
        f.write(before)


def ask(name, sysctl, value, **spec):
    code, answer = pods.make(s, name, pods.shell("cat /proc/sys/%s" % sysctl.replace(".", "/")), securityContext={"sysctls": [{"name": sysctl, "value": value}]}, **spec)
    return pods.wait(s, name, pods.ended) if code == 201 else answer


for i, sysctl in enumerate(["vm.swappiness", "vm/swappiness", "net.ipv4.ip_forward", "kernel.shmmax"]):
    status = ask("refused%d" % i, sysctl, other)
    check(status.get("reason") == "SysctlForbidden" and status.get("phase") == "Failed", "%s: %s %s" % (sysctl, status.get("reason"), status.get("message")))
for sysctl, shared in (("net.ipv4.tcp_syncookies", "hostNetwork"), ("kernel.msgmax", "hostIPC")):
    check(ask("shared", sysctl, other, **{shared: True}).get("reason") == "Invalid", "%s does not go with %s" % (sysctl, shared))
for i, sysctl in enumerate(["net/../vm/swappiness", "net.//.vm.swappiness", "../sys/vm/swappiness"]):
    check(ask("invalid%d" % i, sysctl, other).get("reason") == "Invalid", "%s is no name of a setting" % sysctl)
check(open(SWAPPINESS).read() == before, "the machine's setting is as it was")
for name, sysctl, value in (("safe", "net.ipv4.tcp_fin_timeout", "41"), ("allowed", "kernel.msgmax", "4099")):
    host = open("/proc/sys/" + sysctl.replace(".", "/")).read()
    status = ask(name, sysctl, value)
    check(status.get("phase") == "Succeeded" and pods.log(s, name).strip() == value, "%s is set in the pod: %s" % (sysctl, pods.log(s, name).strip()))
    check(open("/proc/sys/" + sysctl.replace(".", "/")).read() == host, "and not outside")
done()
