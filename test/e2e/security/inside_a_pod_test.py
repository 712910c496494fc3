#!/usr/bin/env python3
"""Who is root in an ordinary container has nothing of the machine: no devices, no settings, no control groups, no mounts, and
the runtime's seccomp profile unless the pod says otherwise."""
from lib import *
import pods

s = Server(node=True)
s.wait_node()
s.account_token()  # there is a service account for pods
disk = open("/proc/self/mountinfo").read().split(" / / ")[0].split()[-1]  # major:minor of the root file system

TRIES = {
    "the disk": "mknod /tmp/d b %s && head -c 16 /tmp/d >/dev/null" % disk.replace(":", " "),
    "a kernel setting": "echo 59 >/proc/sys/vm/swappiness",
    "core_pattern": "echo '|/x' >/proc/sys/kernel/core_pattern",
    "sysrq": "echo h >/proc/sysrq-trigger",
    "a mount": "mount -t tmpfs x /tmp",
    "a control group": "f=$(find /sys/fs/cgroup -name cgroup.procs | head -n 1); echo $$ >$f",
    "a user namespace": "unshare -r true",
    "kernel memory": "head -c 1 /proc/kcore | grep -q .",
    "the firmware": "ls /sys/firmware | grep -q .",
}
script = "mkdir -p /tmp;"
for what, attempt in TRIES.items():
    script += "if (%s) 2>/dev/null; then echo 'GOT %s'; else echo 'refused %s'; fi;" % (attempt, what, what)
STATUS = "grep -E '^Seccomp:' /proc/self/status"
cases = {
    "plain": (script + STATUS, {}, {}),
    "unconfined": (STATUS, {"securityContext": {"seccompProfile": {"type": "Unconfined"}}}, {}),
    "privileged": (STATUS, {"securityContext": {"privileged": True}}, {}),
    # Process 1 of a shared process namespace is the runtime's: who may trace it sees its root directory.
    "tracer": ("ls -la /proc/1/root/ /proc/1/root/..; cat /proc/1/root/etc/hostname; grep -E 'Uid|CapBnd|NoNewPrivs' /proc/1/status",
               {"securityContext": {"capabilities": {"add": ["SYS_PTRACE"]}}}, {"shareProcessNamespace": True}),
    "message": ("head -c 3000000 /dev/zero | tr '\\0' x >/dev/termination-log; echo the end >>/dev/termination-log", {}, {}),
}
for name, (command, container, spec) in cases.items():
    code, answer = pods.make(s, name, pods.shell(command, **container), **spec)
    if code != 201:
        raise RuntimeError(str(answer))
logs, statuses = {}, {}
for name in cases:
    statuses[name] = pods.wait(s, name, pods.ended)
    logs[name] = pods.log(s, name)

for what in TRIES:
    check("refused " + what in logs["plain"], "no way to " + what)
check("Seccomp:\t2" in logs["plain"], "a filter by default")
check("Seccomp:\t0" in logs["unconfined"], "none for who asks for none: " + logs["unconfined"].strip())
check("Seccomp:\t0" in logs["privileged"], "none for who is privileged: " + logs["privileged"].strip())
tracer = logs["tracer"]
check("/proc/1/root" in tracer and not any(d in tracer for d in (" etc", " usr", " proc", " var")), "process 1 of a pod leads to no file of the machine's")
check("CapBnd:\t0000000000000000" in tracer and "NoNewPrivs:\t1" in tracer and "Uid:\t65534" in tracer, "and has no rights to take over")
message = statuses["message"]["containerStatuses"][0]["state"]["terminated"].get("message") or ""
check(len(message) == 4096 and message.endswith("xthe end\n"), "of a termination message of 3 MB the last 4096 bytes: %d %r" % (len(message), message[-10:]))
if failures:
    print("\n".join("--- %s\n%s" % i for i in logs.items()))
done()
