"""A server that follows a git server, and small manifests, for the tests of Applications."""
import os, sys, tempfile
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(1, HERE + "/../../security")
from lib import *
from pods import shell
from git_server import GitServer

CORE = "/api/v1/namespaces/default/"
DEPLOYMENTS = "/apis/apps/v1/namespaces/default/deployments/"
OWN = "/apis/skerry.io/v1/namespaces/%s/"
APPS = OWN % "kube-system" + "applications/"

Net()
scratch = tempfile.TemporaryDirectory(prefix="skerry-gitops-")
git = GitServer(scratch.name + "/git")


def manifest(version, kind, name, notes=None, ns=None, **rest):
    metadata = {"name": name, "annotations": notes, "namespace": ns}
    return "---\n%s\n" % json.dumps({"apiVersion": version, "kind": kind, "metadata": {k: v for k, v in metadata.items() if v}, **rest})


def config(name, value="1", **more):
    return manifest("v1", "ConfigMap", name, data={"value": value}, **more)


def deployment(name, replicas=1, ready=True, script="exec sleep 999", **more):
    container = shell(script, **({} if ready else {"readinessProbe": {"exec": {"command": ["false"]}}}))
    return manifest("apps/v1", "Deployment", name, **more, spec={"replicas": replicas, "selector": {"matchLabels": {"app": name}}, "template": {
        "metadata": {"labels": {"app": name}}, "spec": {"terminationGracePeriodSeconds": 0, "containers": [container]}}})


def job(name, notes=None, script="true", **spec):
    return manifest("batch/v1", "Job", name, notes, spec={"backoffLimit": 0, **spec, "template": {"spec": {"restartPolicy": "Never", "containers": [shell(script)]}}})


class Follower(Server):
    def __init__(self, *flags, **options):
        super().__init__(*flags, net=False, **options)
        poll(lambda: self.get(APPS) and self.get(OWN % "default" + "sources"))

    def gitops(self, *words):
        ended = sh(SKERRY, "gitops", *words, "--data-dir", self.dir + "/data", "--config", self.dir + "/config.yaml", "--timeout", "90s", check=False)
        return ended.returncode, ended.stdout + ended.stderr

    def explain(self):
        return self.gitops("status")[1] + self.gitops("diff")[1] + self.kubectl("get", "pods", "-A", check=False) + self.tail(2000)

    def get(self, path):
        code, found = self.admin("GET", path)
        return found if code == 200 else {}

    def value(self, name, ns="default"):
        return self.get("/api/v1/namespaces/%s/configmaps/%s" % (ns, name)).get("data", {}).get("value")

    def make(self, kind, name, ns="kube-system", token=None, **spec):
        """Gives the status code."""
        path, body = OWN % ns + kind.lower() + "s", {"apiVersion": "skerry.io/v1", "kind": kind, "metadata": {"name": name}, "spec": spec}
        return (self.call("POST", path, body, token=token) if token else self.admin("POST", path, body))[0]

    def push(self, files, **options):
        """Commits, and has it fetched at once."""
        commit = git.commit(files, **options)
        for source in self.get("/apis/skerry.io/v1/sources")["items"]:
            path = OWN % source["metadata"]["namespace"] + "sources/" + source["metadata"]["name"]
            code, answer = self.admin("PATCH", path, {"metadata": {"annotations": {"skerry.io/sync": commit}}}, headers=MERGE)
            if code not in (200, 404):  # A Source may have been pruned since the list.
                raise RuntimeError("PATCH %s: %s %s" % (path, code, answer))
        return commit

    def becomes(self, what, reason, commit="", name="gitops", ns="kube-system", says=""):
        """The status, once its condition has that reason for that commit."""
        def status():
            application = self.get(OWN % ns + "applications/" + name)
            got = application.get("status")
            return (got and got["observedGeneration"] == application["metadata"]["generation"] and commit in got.get("revision", "")
                    and got["conditions"][0]["reason"] == reason and says in got["message"] and got)
        return self.until(what, status)
