#!/usr/bin/python3
"""The CRI socket with Google's gRPC, the default runtime, and the RuntimeClasses of k3s."""
import ssl
from pathlib import Path

import grpc
import websocket

from e2e.node.hosts.workloads import start
from e2e.storage.plugins import rpc
from lib import IP, SKERRY, Server, check, done, sh, temp_dir

CRI = rpc.Package(
    "runtime.v1", Empty="", Id="id=1", Name="name=1", Value="value=1:int64", Pod="id=1 metadata=2:Name labels=5:{string}", Pods="items=1:[Pod]",
    Filter="state=2:Value sandbox=3 labels=4:{string}", Query="filter=1:Filter", Container="id=1 sandbox=2", Containers="items=1:[Container]",
    Details="state=3:int32 log=15", Status="status=1:Details", Image="tags=2:[string]", Images="items=1:[Image]",
    Memory="working_set=2:Value", Stats="memory=3:Memory", AllStats="items=1:[Stats]", Command="id=1 command=2:[string] stdout=5:bool", Url="url=1")
runtime = Path(temp_dir(), "runtime")
runtime.write_text(f'#!/bin/sh\necho "$@" >>{runtime}.log\nexec /usr/sbin/runc "$@"\n')
runtime.chmod(0o755)
server = Server("--default-runtime", "wrapped", "--runtime-handler", f"wrapped={runtime}", node=True)
server.until("the RuntimeClasses of k3s exist", lambda: server.kubectl("get", "runtimeclass", "crun", "nvidia", "nvidia-experimental"))
server.must("POST", "/apis/node.k8s.io/v1/runtimeclasses", {"metadata": {"name": "nvidia"}, "handler": "nvidia"})
start(server, "named", runtimeClassName="crun")
check(not runtime.with_suffix(".log").exists(), "a pod's RuntimeClass overrides the default runtime")
start(server, "till", "echo serving; exec sleep 3600")
check(" create " in runtime.with_suffix(".log").read_text(), "other pods use the default runtime")
check("--no-new-keyring" not in runtime.with_suffix(".log").read_text(), "it gets no flag that gVisor refuses")
refusal = sh(SKERRY, "server", *server.own, "--config", "/dev/null", "--default-runtime", "wrapped", check=False)
check("Register it with runtime-handler" in refusal.stderr, "an unknown default runtime is refused")


def call(method, request, response, **value):
    return CRI.call(server.dir + "/run/cri.sock", method if "/" in method else "RuntimeService/" + method, request, response, value)


def code_of(method, **value):
    try:
        return call(method, "Id", "Empty", **value)
    except grpc.RpcError as error:
        return error.code()


def output_at(url):
    try:
        socket = websocket.create_connection(url.replace("https", "wss"), 60, sslopt={"cert_reqs": ssl.CERT_NONE}, subprotocols=["v4.channel.k8s.io"])
    except websocket.WebSocketBadStatusException as refused:
        return refused.status_code
    return b"".join(message[1:] for message in iter(socket.recv, "") if message[0] == 1)


check("grpc-server" not in sh("ps", "-To", "comm", str(server.process.pid)).stdout, "the socket has no thread before its first client")
pod = next(pod for pod in call("ListPodSandbox", "Empty", "Pods")["items"] if pod["metadata"]["name"] == "till")
check(pod["labels"]["app"] == "till", "pods are listed with their labels")
(container,) = call("ListContainers", "Query", "Containers", filter={"sandbox": pod["id"][:13], "state": {"value": 1}})["items"]
check(not call("ListContainers", "Query", "Containers", filter={"state": {"value": 2}}).get("items"), "containers are filtered by pod and state")
log = Path(call("ContainerStatus", "Id", "Status", id=container["id"][:13])["status"]["log"])
server.until("a container's status leads to its log", lambda: "stdout F serving" in log.read_text())
check(any("skerry.local/busybox:1" in image.get("tags", []) for image in call("ImageService/ListImages", "Empty", "Images")["items"]), "images are listed")
check([int(one["memory"]["working_set"]["value"]) > 0 for one in call("ListContainerStats", "Empty", "AllStats")["items"]] == [True] * 2, "memory is measured")
check(code_of("ContainerStatus", id="none") == grpc.StatusCode.NOT_FOUND, "an unknown ID is NotFound")
check(code_of("StopContainer", id=container["id"]) == grpc.StatusCode.UNIMPLEMENTED, "nothing can be stopped")
url = call("Exec", "Command", "Url", id=container["id"], command=["echo", "a&b=c d+"], stdout=True)["url"]
check(output_at(url.replace("127.0.0.1", IP)) == output_at(url + "0") == 401, "the URL of a command works only on loopback, and only with its secret")
check(output_at(url) == b"a&b=c d+\n", "it streams the command")
check(output_at(url) == 401, "it works once")
done()
