#!/usr/bin/env python3
"""A paused Deployment is restored with the ReplicaSet that it ran, unless it has moved on since."""
from lib import SKERRY, Server, check, done, sh, temp_dir

server, archive = Server(), temp_dir() + "/backup.tar.gz"


def backup(*args):
    sh(SKERRY, "backup", *args, "--config", "/dev/null", *server.own, "--kubeconfig", server.kubeconfig)


def images():
    sets = server.must("GET", "/apis/apps/v1/namespaces/default/replicasets")["items"]
    return [one["spec"]["template"]["spec"]["containers"][0]["image"] for one in sets]


def replace_deployment(image):
    server.kubectl("delete", "deployment", "web", "--ignore-not-found")
    server.until("its ReplicaSets are gone", lambda: images() == [])
    if image:
        server.kubectl("create", "deployment", "web", "--image", image)
        server.until("it has a ReplicaSet", lambda: images() == [image])


replace_deployment("till:1")
server.kubectl("rollout", "pause", "deployment", "web")
server.kubectl("set", "image", "deployment/web", "till=till:2")
backup("create", "default", archive)
replace_deployment(None)
backup("restore", archive)
check(images() == ["till:1"], f"it runs the image that it had, not the one that is held back: {images()}")
replace_deployment("till:3")
backup("restore", archive)
check(images() == ["till:3"], f"an existing Deployment gets no older ReplicaSet: {images()}")

server.kubectl("patch", "deployment", "web", "-p", '{"spec": {"revisionHistoryLimit": 0}}')
server.kubectl("set", "image", "deployment/web", "till=till:4")
server.until("a rollout has begun, which cannot finish without a node", lambda: sorted(images()) == ["till:3", "till:4"])
server.kubectl("rollout", "pause", "deployment", "web")
archive = temp_dir() + "/rollout.tar.gz"
backup("create", "default", archive)
server.kubectl("scale", "deployment", "web", "--replicas", "0")
server.kubectl("rollout", "resume", "deployment", "web")
server.until("the rollout is finished", lambda: images() == ["till:4"])
server.kubectl("patch", "deployment", "web", "-p", '{"spec": {"revisionHistoryLimit": 5}}')
backup("restore", archive)
check(images() == ["till:4"], f"a resumed Deployment gets no older ReplicaSet: {images()}")
done()
