#!/usr/bin/env python3
"""One server and three beside one etcd and three, in turn on the same machine and disk. Prints "name value unit". The load: test/e2e/control/servers/creates.cc."""
import os, statistics, sys
sys.path.insert(1, os.path.dirname(os.path.abspath(__file__)) + "/../e2e/control/servers")
from recorder import *

CREATES = os.path.join(os.path.dirname(SKERRY), "creates")
ETCD = shutil.which("etcd", path=os.path.dirname(IMAGES) + "/bin:" + os.environ["PATH"])
SECONDS, OBJECTS, IDLE = 3, 10_000, 4
lan = Lan()


def tell(name, value, unit):
    print("%s %.2f %s" % (name, value, unit), flush=True)


def create(kind, machines, connections, seconds=SECONDS, count=10 ** 9):
    made, took, p50, p99 = map(float, sh(CREATES, kind, alone.kubeconfig if kind == "etcd" else machines[0].kubeconfig, secrets.token_hex(4),
                                         str(connections), str(seconds), str(count), *(m.host for m in machines)).stdout.split())
    return made / took, p50 * 1000, p99 * 1000


def measure(name, kind, machines, connections):
    for figure, value, unit in zip(("rate", "p50", "p99"), create(kind, machines, connections), ("1/s", "ms", "ms")):
        tell("%s_%d_%s" % (name, connections, figure), value, unit)


def number(path, field):
    return next(int(line.split()[1]) for line in open(path) if line.startswith(field))


def counters(machine):
    """Bytes written to disk, bytes on the cable, seconds of processor time."""
    pid, clock = machine.process.pid, ctypes.c_int()
    cable = next(line for line in open("/proc/%d/net/dev" % pid) if "eth0" in line).split()
    libc.clock_getcpuclockid(pid, ctypes.byref(clock))
    return number("/proc/%d/io" % pid, "write_bytes"), int(cable[1]) + int(cable[9]), time.clock_gettime(clock.value)


def at_rest(name, leader, follower):
    time.sleep(5)  # each still writes the others into its kubeconfig
    before = counters(leader), counters(follower)
    time.sleep(IDLE)
    for role, machine, then in zip(("leader", "follower"), (leader, follower), before):
        disk, cable, processor = ((now - was) / IDLE for now, was in zip(counters(machine), then))
        tell("%s_idle_%s_disk" % (name, role), disk / 1024, "kB/s")
        tell("%s_idle_%s_traffic" % (name, role), cable / 1024, "kB/s")
        tell("%s_idle_%s_cpu" % (name, role), processor * 100, "%")


def under_load(name, kind, machines, leader):
    create(kind, [leader()], 16, 120, OBJECTS)
    tell(name + "_memory", max(number("/proc/%d/status" % m.process.pid, "VmRSS") for m in machines) / 1024, "MB")
    for connections in (1, 16, 64):
        measure(name, kind, [leader()], connections)
    if len(machines) > 1:
        measure(name + "_spread", kind, machines, 64)


def remove(machines):
    for machine in machines:
        machine.close()
    os.sync()


def fail_over(servers):
    """The leader falls silent, as a machine that has lost its power. Until a write is acknowledged that was begun after that."""
    leader = lan.leader(servers)
    line = Line(next(s for s in servers if s is not leader), 30)
    line.ask("GET", MAPS + "/none")
    lan.cut(leader)
    began = time.monotonic()
    leader.kill()
    while line.ask("POST", MAPS, {"metadata": {"generateName": "after-"}})[0] != 201:
        assert time.monotonic() < began + 60, lan.explain()
        time.sleep(0.01)
    took = time.monotonic() - began
    lan.heal()
    leader.start()
    assert leader.write("back-" + secrets.token_hex(4))
    return took


def etcd(count):
    """With its defaults, and TLS with certificates of both ends towards clients and peers, as Skerry has it. Returns them, and how to find who leads."""
    machines, tls = [lan.machine() for _ in range(count)], alone.dir + "/etcd"
    sh("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=etcd", "-keyout", tls + ".key", "-out", tls + ".crt",
       "-addext", "subjectAltName=" + ",".join("IP:" + m.host for m in machines))
    for m in machines:
        clients, peers = "https://%s:2379" % m.host, "https://%s:2380" % m.host
        m.argv = [*m.inside, ETCD, "--name", m.name, "--data-dir", m.data, "--listen-client-urls", clients, "--advertise-client-urls", clients,
                  "--listen-peer-urls", peers, "--initial-advertise-peer-urls", peers, "--listen-metrics-urls", "http://%s:2381" % m.host,
                  "--initial-cluster", ",".join("%s=https://%s:2380" % (o.name, o.host) for o in machines),
                  "--cert-file", tls + ".crt", "--key-file", tls + ".key", "--client-cert-auth", "--trusted-ca-file", alone.data + "/server/tls/client-ca.crt",
                  "--peer-cert-file", tls + ".crt", "--peer-key-file", tls + ".key", "--peer-client-cert-auth", "--peer-trusted-ca-file", tls + ".crt"]
        m.start(wait=False)

    def leader():
        found = poll(lambda: [m for m in machines if "\netcd_server_is_leader 1" in sh("curl", "-s", "--noproxy", "*", "http://%s:2381/metrics" % m.host, check=False).stdout])
        assert found, lan.explain()
        return found[0]
    return machines, leader


alone = lan.machine().run("server")
under_load("servers_sqlite", "skerry", [alone], lambda: alone)
alone.kill()  # its certificates are etcd's clients'
for count in (1, 3):
    servers = lan.servers(count)
    if count == 3:
        at_rest("servers", leader := lan.leader(servers), next(s for s in servers if s is not leader))
        times = [fail_over(servers) for _ in range(5)]
        tell("servers_fail_over", statistics.median(times), "s")
        tell("servers_fail_over_most", max(times), "s")
    under_load("servers_%d" % count, "skerry", servers, lambda: lan.leader(servers))
    remove(servers)
    members, find_leader = etcd(count)
    if count == 3:
        at_rest("etcd", leader := find_leader(), next(m for m in members if m is not leader))
    under_load("etcd_%d" % count, "etcd", members, find_leader)
    remove(members)
