#!/usr/bin/env python3
"""A restored Service keeps each address and node port that is free, so that its manifest can be applied again."""
from pathlib import Path

from lib import SKERRY, Server, check, done, require, sh, temp_dir

server, archive = Server(), str(Path(temp_dir()) / "backup.tar.gz")
PORTS = [{"name": "a", "port": 80, "nodePort": 30080}, {"name": "b", "port": 81, "nodePort": 30081}]
SPEC = {"type": "LoadBalancer", "externalTrafficPolicy": "Local", "clusterIP": "10.43.0.77", "healthCheckNodePort": 30082, "ports": PORTS}
SAVED = ["10.43.0.77", 30082, 30080, 30081]


def services(namespace="default"):
    return f"/api/v1/namespaces/{namespace}/services"


def backup(*args):
    ended = sh(SKERRY, "backup", *args, "--config", "/dev/null", *server.own, "--kubeconfig", server.kubeconfig)
    return ended.stdout + ended.stderr


def kept(namespace="default"):
    spec = server.must("GET", services(namespace) + "/till")["spec"]
    values = [spec["clusterIP"], spec["healthCheckNodePort"], *(port["nodePort"] for port in spec["ports"])]
    return [value == saved for value, saved in zip(values, SAVED, strict=True)]


def restore_beside(other):
    for name in ("till", "other"):
        server.admin("DELETE", f"{services()}/{name}")
    require("the Services are deleted", lambda: len(server.must("GET", services())["items"]) == 1)
    server.must("POST", services(), {"metadata": {"name": "other"}, "spec": other})
    return backup("restore", archive)


server.must("POST", services(), {"metadata": {"name": "till"}, "spec": SPEC})
backup("create", "default", archive)
check("was given" not in backup("restore", archive), "a Service that exists is left alone")

output = restore_beside({"clusterIP": "10.43.0.78", "ports": [{"port": 80}]})
check(all(kept()) and "was given" not in output, f"free addresses and ports are restored: {kept()}")
output = restore_beside({"clusterIP": "10.43.0.77", "ports": [{"port": 80}]})
check(kept() == [False, True, True, True], f"only the taken cluster IP changes: {kept()}")
address = server.must("GET", services() + "/till")["spec"]["clusterIP"]
check(f"Service till was given the cluster IP {address} instead of 10.43.0.77" in output, f"the restore says so: {output}")
output = restore_beside({"clusterIP": "10.43.0.78", "type": "NodePort", "ports": PORTS[:1]})
check(kept()[2:] == [False, True] and "different node ports" in output, f"only the taken node port changes: {kept()}")
output = restore_beside({"clusterIP": "10.43.0.78", "type": "NodePort", "ports": [{"port": 80, "nodePort": 30082}]})
check(kept() == [True, False, True, True] and "different node ports" in output, f"only the taken health check port changes: {kept()}")

backup("restore", archive, "-n", "copy")
check(not any(kept("copy")), f"a copy gets its own: {kept('copy')}")
done()
