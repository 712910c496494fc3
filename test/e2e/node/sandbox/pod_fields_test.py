#!/usr/bin/env python3
"""Fields of a pod's spec and status that the node handles as kubelet does."""
import math
import os
import pathlib
import shutil

import pods
from custom_images import Entry, write_image
from lib import SKERRY, Server, check, done, poll, sh, temp_dir

PODS = "/api/v1/namespaces/default/pods/"
STRATEGIC = {"Content-Type": "application/strategic-merge-patch+json"}
IMAGE = "test.example/users:1"

s = Server(node=True)
write_image(s.dir + "/users.tar", IMAGE, {"User": "db"}, [
    Entry("etc/passwd", b"db:x:70:70::/:/bin/sh\n"), Entry("etc/group", b"db:x:70:\nstaff:x:50:db\n"), Entry("fixed", b"")])
s.wait_node()
s.account_token()
sh(SKERRY, "images", "import", s.dir + "/users.tar", *s.own)


def status(name):
    return s.must("GET", PODS + name)["status"]


def container(name):
    return (status(name).get("containerStatuses") or [{}])[0]


def waiting(name):
    return container(name).get("state", {}).get("waiting", {}).get("message", "")


def output(name):
    pods.wait(s, name, pods.ended)
    return pods.log(s, name).split()


# ---- back-off
# It crashes until its image has the file.
pods.make(s, "crash", pods.shell("test -e /fixed"), restartPolicy="OnFailure")
s.until("a crash loop backs off", lambda: waiting("crash").startswith("back-off 20s"))
generation = s.must("PATCH", PODS + "crash", {"spec": {"containers": [{"name": "c", "image": IMAGE}]}}, headers=STRATEGIC)["metadata"]["generation"]
seen = pods.wait(s, "crash", lambda now: now["observedGeneration"] == generation)
check("CrashLoopBackOff" not in str(seen["containerStatuses"][0]["state"]), "a new image ends the back-off")
check(pods.wait(s, "crash", pods.ended)["phase"] == "Succeeded", "and runs")

# ---- status
for name, policy in ("merge", "Merge"), ("strict", "Strict"):
    pods.make(s, name, pods.shell("sleep 999", image=IMAGE, resources={"requests": {"cpu": "2m"}, "limits": {"cpu": "900m"}}, volumeMounts=[
        {"name": "v", "mountPath": "/rw"}, {"name": "v", "mountPath": "/ro", "readOnly": True}]), volumes=[{"name": "v", "emptyDir": {}}],
        automountServiceAccountToken=False, securityContext={"supplementalGroups": [60], "supplementalGroupsPolicy": policy})
for name, groups in ("merge", [70, 50, 60]), ("strict", [70, 60]):
    user = poll(lambda: container(name).get("user"))
    check(user == {"linux": {"uid": 70, "gid": 70, "supplementalGroups": groups}}, f"{name}: the status has the resolved user: {user}")
check(container("merge")["volumeMounts"] == [{"name": "v", "mountPath": "/rw"}, {"name": "v", "mountPath": "/ro", "readOnly": True, "recursiveReadOnly": "Disabled"}],
      "and the mounts")
check([status("merge").get(key) for key in ("allocatedResources", "resources")] == [{"cpu": "2m"}, {"requests": {"cpu": "2m"}, "limits": {"cpu": "900m"}}],
      "a pod without resources of its own reports its containers'")
s.must("PATCH", PODS + "merge/resize", {"spec": {"resources": {"requests": {"cpu": "5m"}, "limits": {"cpu": "1"}}}}, headers=STRATEGIC)
check(poll(lambda: status("merge")["resources"] == {"requests": {"cpu": "5m"}, "limits": {"cpu": "1"}}), "and its own once they are added")
check(s.must("GET", "/api/v1/nodes/" + s.name)["status"]["features"] == {"supplementalGroupsPolicy": True}, "the node reports its features")


# ---- variables from files
def from_file(name, script, *references):
    env = [{"name": key, "valueFrom": {"fileKeyRef": {"volumeName": "v", "path": path, "key": key, "optional": optional}}} for path, key, optional in references]
    pods.make(s, name, pods.shell('echo "$A" "${B-unset}" "${C-unset}" "$D"', env=[*env, {"name": "D", "value": "$(A)!"}]), volumes=[{"name": "v", "emptyDir": {}}],
              initContainers=[pods.shell("cd /v; " + script, name="write", volumeMounts=[{"name": "v", "mountPath": "/v"}])])
    check(not s.last_headers.get("Warning"), name + " is created without a warning")


outside = pathlib.Path(temp_dir(), "env")
outside.write_text("A='of the node'\n")
from_file("env", "echo \"A='one'\" >env", ("env", "A", False), ("env", "B", True), ("absent", "C", True))
from_file("missing", "touch env", ("env", "A", False))
from_file("link", f"ln -s {outside} env", ("env", "A", False))
from_file("fifo", "mkfifo env", ("env", "A", False))
check(output("env") == ["one", "unset", "unset", "one!"], "fileKeyRef reads what an init container wrote")
for name, text in ("missing", 'key "A" not found'), ("link", "couldn't parse env file"), ("fifo", "not a regular file"):
    check(poll(lambda: text in waiting(name)), f"{name}: the container waits: {waiting(name)}")

# ---- volumes
served = temp_dir()
os.makedirs(served + "/release/files")
os.symlink(served + "/release", served + "/current")
os.symlink(outside.parent, served + "/escape")
host = [{"name": "v", "hostPath": {"path": served}}]
pods.make(s, "inside", pods.shell("ls /a; touch /b/made", volumeMounts=[
    {"name": "v", "mountPath": "/a", "subPath": "current"}, {"name": "v", "mountPath": "/b", "subPath": "current/files/new"}]), volumes=host)
pods.make(s, "escape", pods.shell("true", volumeMounts=[{"name": "v", "mountPath": "/a", "subPath": "escape/new"}]), volumes=host)
pods.make(s, "sticky", pods.shell("stat -c %a:%g /a /b", volumeMounts=[{"name": "v", "mountPath": "/a"}, {"name": "v", "mountPath": "/b", "subPath": "b"}]),
          volumes=[{"name": "v", "emptyDir": {"medium": "Memory"}}], securityContext={"fsGroup": 123})
check(output("inside") == ["files"] and os.path.exists(served + "/release/files/new/made"), "a subPath may pass an absolute link within its volume")
check(poll(lambda: "failed to prepare subPath" in waiting("escape")) and os.listdir(outside.parent) == ["env"], "but none that leaves it")
check(output("sticky") == ["3777:123"] * 2, "an emptyDir in memory has the sticky bit")

CONFIG_MAPS = "/api/v1/namespaces/default/configmaps"
for name in "outer", "inner":
    s.must("POST", CONFIG_MAPS, {"metadata": {"name": name}, "data": {"key": name, "old": ""}})
# The pod's token is mounted below /var/run/secrets as well. The update removes the link `old` after it has replaced the files.
script = "cd /var/run/secrets; while test -L old; do sleep 0.2; done; grep -h . more/key file conf/file conf/deep/key kubernetes.io/serviceaccount/namespace"
pods.make(s, "nested", pods.shell(script, volumeMounts=[
    {"name": "outer", "mountPath": "/var/run/secrets"}, {"name": "inner", "mountPath": "/var/run/secrets/more"},
    {"name": "inner", "mountPath": "/var/run/secrets/file", "subPath": "key"}, {"name": "inner", "mountPath": "/var/run/secrets/conf/deep"},
    {"name": "inner", "mountPath": "/var/run/secrets/conf/file", "subPath": "key"}]),
    volumes=[{"name": "inner", "configMap": {"name": "inner"}}, {"name": "outer", "configMap": {"name": "outer", "optional": True, "items": [
        {"key": "key", "path": "conf/key"}, {"key": "old", "path": "old"}]}}])
s.until("a pod with nested volumes runs", lambda: container("nested").get("ready"))
s.must("PATCH", CONFIG_MAPS + "/outer", {"data": {"old": None, "key": None}}, headers=STRATEGIC)
check(output("nested") == ["inner"] * 4 + ["default"], "volumes mounted inside a ConfigMap's volume outlast its update")

for name in "pruned", "renewed":
    s.must("POST", CONFIG_MAPS, {"metadata": {"name": name}, "data": {"key": "old"}})
pods.make(s, "later", pods.shell("until grep new /b/conf/key; do sleep 0.2; done", volumeMounts=[{"name": v, "mountPath": "/" + v} for v in "ab"]), volumes=[
    {"name": "a", "configMap": {"name": "pruned"}}, {"name": "b", "configMap": {"name": "renewed", "items": [{"key": "key", "path": "./conf//key"}]}}])
s.until("an item's path is cleaned", lambda: container("later").get("ready"))
s.must("DELETE", CONFIG_MAPS + "/pruned")
s.patch(CONFIG_MAPS + "/renewed", {"data": {"key": "new"}})
check(output("later") == ["new"], "a volume is updated although the ConfigMap of an earlier one is gone")

pods.make(s, "tenant", pods.shell("true", env=[{"name": "TENANT", "value": ""}], volumeMounts=[
    {"name": "v", "mountPath": "/a", "subPathExpr": "tenants/$(TENANT)"}]), volumes=[{"name": "v", "emptyDir": {}}])
check(poll(lambda: "missing value" in waiting("tenant")), "an empty variable in subPathExpr does not mount the parent directory")
pods.make(s, "shm", pods.shell("stat -f -c '%b %S' /a", volumeMounts=[{"name": "v", "mountPath": "/a"}]),
          initContainers=[pods.shell("true", name="small", resources={"limits": {"memory": "32Mi"}})],
          volumes=[{"name": "v", "emptyDir": {"medium": "Memory", "sizeLimit": "256Mi"}}])
check(math.prod(map(int, output("shm"))) == 256 << 20, "the memory limit of one container does not limit an emptyDir")

# ---- attach
pods.make(s, "open", pods.shell("cat", stdin=True))
s.until("a container waits for input", lambda: container("open").get("ready"))
for line in "one\n", "two\n":
    sh(*s.command("attach", "-i", "open"), input=line, timeout=60)
check(poll(lambda: pods.log(s, "open") == "one\ntwo\n") and container("open")["ready"], "attach ends with its input, and stdin stays open")

# ---- logs
pods.make(s, "talker", pods.shell("while sleep 0.2; do echo line; done"))
s.until("a container logs", lambda: pods.log(s, "talker").startswith("line"))
shutil.rmtree(next(pathlib.Path(s.dir).glob("log*/pods/default_talker_*")).rename(s.dir + "/deleted-log"))
check(poll(lambda: pods.log(s, "talker").startswith("line")), "a deleted log is created again")
done()
