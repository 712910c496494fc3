#!/usr/bin/env python3
"""A server starts with arguments and files that only make sense for k3s's own components, and warns about each."""
import os

from lib import Server, check, done, own_mounts, sh

K3S = "/var/lib/rancher/k3s"

own_mounts()
sh("mount", "-t", "tmpfs", "none", "/var/lib")
os.makedirs(K3S + "/server/manifests")
os.makedirs(K3S + "/agent/images")
with open(K3S + "/server/manifests/shop.yaml", "w") as file:
    file.write("{}")

server = Server("--kubelet-arg=node-status-update-frequency=1m",
                f"--kube-apiserver-arg=service-account-key-file={K3S}/server/tls/service.key",
                f"--kube-apiserver-arg=requestheader-client-ca-file={K3S}/server/tls/request-header-ca.crt",
                "--kube-apiserver-arg=advertise-address=0.0.0.0")
with open(server.log) as file:
    log = file.read()
for name in ("node-status-update-frequency", "service-account-key-file", "requestheader-client-ca-file", "advertise-address"):
    check(name + " is ignored" in log, name + " is a warning")
check(f"{K3S}/server/manifests is not read. Move its files to {server.dir}/data/server/manifests" in log, "manifests in k3s's directory are a warning")
check(K3S + "/agent/images" not in log, "an empty directory is none")
done()
