"""Starts Skerry and Kubernetes in turn, and runs client_load against each. clients.sh provides the programs.

Results are named clients_[VARIANT_]ROW_<skerry, peer or ratio>. The ratio is the peer's CPU time divided by Skerry's.
"""
import json
import os
import subprocess
import sys
from contextlib import closing
from dataclasses import dataclass
from pathlib import Path

from lib import Lan, Machine, poll, sh, temp_dir


@dataclass(frozen=True)
class Variant:
    prefix: str
    servers: int = 1
    audit: bool = False


VARIANTS = {"plain": Variant("clients_"), "audit": Variant("clients_audit_", audit=True), "three": Variant("clients_three_", servers=3)}
ETCD_URL = "http://127.0.0.1:2379"


@dataclass(frozen=True)
class Cluster:
    machines: list[Machine]
    processes: list[subprocess.Popen[bytes]]
    ca: str
    admin: str  # The path of an administrator's certificate and key, without .crt and .key.

    def close(self) -> None:
        for process in self.processes:
            process.kill()
            process.wait()
        for machine in self.machines:
            machine.close()


def audit_log(machine: Machine) -> Path:
    return Path(machine.dir, "audit.log")


def audit_flags(machine: Machine, variant: Variant) -> list[str]:
    if not variant.audit:
        return []
    policy = Path(machine.dir, "audit-policy.json")
    policy.write_text(json.dumps({"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "rules": [{"level": "Metadata"}]}))
    return [f"--audit-policy-file={policy}", f"--audit-log-path={audit_log(machine)}", "--audit-log-maxsize=100", "--audit-log-maxbackup=1"]


def etcd_flags(machine: Machine, members: list[Machine], identity: str) -> list[str]:
    """Members use TLS between each other, as Skerry's servers do. Each API server reaches its own member without TLS."""
    urls = {member.name: f"https://{member.host}:2380" for member in members}
    return [f"--name={machine.name}", f"--data-dir={machine.data}", f"--listen-client-urls={ETCD_URL}", f"--advertise-client-urls={ETCD_URL}",
            f"--listen-peer-urls={urls[machine.name]}", f"--initial-advertise-peer-urls={urls[machine.name]}",
            "--initial-cluster=" + ",".join(f"{name}={url}" for name, url in urls.items()), "--peer-client-cert-auth",
            f"--peer-cert-file={identity}.crt", f"--peer-key-file={identity}.key", f"--peer-trusted-ca-file={identity}.crt"]


def apiserver_flags(machine: Machine, identity: str, token_key: str) -> list[str]:
    return [f"--etcd-servers={ETCD_URL}", f"--advertise-address={machine.host}", f"--client-ca-file={identity}.crt",
            f"--tls-cert-file={identity}.crt", f"--tls-private-key-file={identity}.key",
            "--service-account-issuer=https://kubernetes.default.svc.cluster.local", f"--service-account-key-file={token_key}",
            f"--service-account-signing-key-file={token_key}", "--service-cluster-ip-range=10.43.0.0/16",
            "--authorization-mode=Node,RBAC", "--enable-admission-plugins=NodeRestriction"]


def start_program(machine: Machine, *argv: str) -> subprocess.Popen[bytes]:
    with open(machine.log, "a") as log:
        # The empty environment keeps the host's proxy and Go settings out.
        return subprocess.Popen([*machine.inside, "env", "-i", *argv], stdin=subprocess.DEVNULL, stdout=log, stderr=log)


def is_ready(lan: Lan, cluster: Cluster) -> bool:
    if any(process.poll() is not None for process in cluster.processes):
        sys.exit("a program of the peer has ended\n" + lan.explain())
    try:
        return all(machine.call("GET", "/readyz", cert=(cluster.admin + ".crt", cluster.admin + ".key"))[0] == 200 for machine in cluster.machines)
    except OSError:
        return False


def run_load(lan: Lan, cluster: Cluster, variant: Variant, *flags: str) -> dict[str, float]:
    """Returns the CPU time per operation of each row, in microseconds."""
    load = subprocess.run([sys.argv[1], "-servers", ",".join(machine.url for machine in cluster.machines),
                           "-pids", ",".join(str(process.pid) for process in cluster.processes),
                           "-ca", cluster.ca, "-cert", cluster.admin + ".crt", "-key", cluster.admin + ".key",
                           "-rows", os.environ.get("ROWS", ""), "-scale", os.environ.get("SCALE") or "1", *flags],
                          stdout=subprocess.PIPE, text=True)
    if load.returncode != 0:
        sys.exit("the load failed\n" + lan.explain())
    if variant.audit and b"system:serviceaccount:controller:" not in audit_log(cluster.machines[0]).read_bytes():
        sys.exit("the audit log has none of the controller's requests")
    return {row: float(value) for row, value in map(str.split, load.stdout.splitlines())}


def measure_skerry(lan: Lan, variant: Variant) -> dict[str, float]:
    if variant.servers > 1:
        machines = lan.servers(variant.servers)
    else:
        machine = lan.machine()
        machines = [machine.run("server", *audit_flags(machine, variant))]
    tls = machines[0].data + "/server/tls/"
    profiles = os.environ.get("PROFILES")
    if profiles:
        os.makedirs(profiles, exist_ok=True)
    with closing(Cluster(machines, [machine.process for machine in machines], tls + "server-ca.crt", tls + "client-admin")) as cluster:
        return run_load(lan, cluster, variant, "-profile", f"{profiles}/{variant.prefix}" if profiles else "")


def measure_kubernetes(lan: Lan, variant: Variant, programs: str) -> dict[str, float]:
    machines, keys = [lan.machine() for _ in range(variant.servers)], temp_dir()
    # One self-signed certificate identifies the servers and the administrator.
    identity, token_key = keys + "/identity", keys + "/tokens.key"
    sh("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/O=system:masters/CN=admin", "-keyout", identity + ".key",
       "-out", identity + ".crt", "-addext", "subjectAltName=" + ",".join("IP:" + machine.host for machine in machines))
    sh("openssl", "genrsa", "-out", token_key, "2048")
    with closing(Cluster(machines, [], identity + ".crt", identity)) as cluster:
        for machine in machines:
            cluster.processes.append(start_program(machine, programs + "/etcd", *etcd_flags(machine, machines, identity)))
        for machine in machines:
            flags = apiserver_flags(machine, identity, token_key) + audit_flags(machine, variant)
            cluster.processes.append(start_program(machine, programs + "/kube-apiserver", *flags))
        if not poll(lambda: is_ready(lan, cluster), 180):
            sys.exit("the peer did not become ready\n" + lan.explain())
        return run_load(lan, cluster, variant)


def main() -> None:
    names = (os.environ.get("VARIANTS") or ",".join(VARIANTS)).split(",")
    if unknown := [name for name in names if name not in VARIANTS]:
        sys.exit(f'VARIANTS has the unknown name "{unknown[0]}": use {", ".join(VARIANTS)}')
    lan = Lan()
    for variant in (VARIANTS[name] for name in names):
        skerry = measure_skerry(lan, variant)
        for row, used in skerry.items():
            print(f"{variant.prefix}{row}_skerry {used:.1f} us", flush=True)
        if programs := os.environ.get("BENCH_KUBERNETES"):
            for row, used in measure_kubernetes(lan, variant, programs).items():
                print(f"{variant.prefix}{row}_peer {used:.1f} us\n{variant.prefix}{row}_ratio {used / skerry[row]:.2f} x", flush=True)


if __name__ == "__main__":
    main()
