#!/usr/bin/env python3
"""A pod has the variables of a Service that was created just before it, also where many nodes watch Services."""
import http.client
import time

from lib import Lan, check, done, require

DEFAULT = "/api/v1/namespaces/default/"
NODES, WATCHES_EACH = 9, 100

lan = Lan()
server = lan.machine().run("server")
agent = lan.agent(server)
require("the node is ready", lambda: server.is_ready(agent))


def watch_services(certificate):
    connection = http.client.HTTPConnection(server.host)
    connection.sock = server.connect(certificate)
    connection.request("GET", "/api/v1/services?watch=1&gzipEvents=true", headers={"Accept-Encoding": "gzip"})
    return connection, connection.getresponse()


def create_service(name):
    server.must("POST", DEFAULT + "services", {"metadata": {"name": name}, "spec": {"ports": [{"port": 80}]}})


def pod_knows_new_service(name):
    create_service("before-" + name)
    time.sleep(0.03)  # The server rests after it has sent that one to all watchers.
    create_service(name)
    container = {"name": "main", "image": "skerry.local/busybox:1", "imagePullPolicy": "IfNotPresent",
                 "command": ["sh", "-c", f'test -n "${name.upper()}_SERVICE_HOST"']}
    server.must("POST", DEFAULT + "pods", {"metadata": {"name": name}, "spec": {"nodeName": agent.name, "restartPolicy": "Never", "containers": [container]}})
    ended = require("the pod ends", lambda: {server.must("GET", f"{DEFAULT}pods/{name}")["status"]["phase"]} & {"Succeeded", "Failed"})
    return ended == {"Succeeded"}


certificates = [server.join(f"idle-{number}")[2] for number in range(NODES)]
watches = [watch_services(certificate) for certificate in certificates for _ in range(WATCHES_EACH)]
check(all(response.getheader("Content-Encoding") == "gzip" for _, response in watches), "the nodes' watches are compressed")
for number in range(5):
    check(pod_knows_new_service(f"db{number}"), "the pod knows the Service")
done()
