"""Rollouts of a web server that tells its version, for the tests of this folder."""
import os, sys
sys.path.insert(1, os.path.dirname(os.path.abspath(__file__)) + "/../../security")
from lib import *
from pods import shell

CORE = "/api/v1/namespaces/default/"
APPS = "/apis/apps/v1/namespaces/default/"
ARGO = "/apis/argoproj.io/v1alpha1/namespaces/default/"


def argo(kind, name, spec):
    return {"apiVersion": "argoproj.io/v1alpha1", "kind": kind, "metadata": {"name": name}, "spec": spec}


def template(app, version, rate=1):
    """It is its own Prometheus, too. The version "deaf" is ready and answers nothing."""
    answer = json.dumps({"status": "success", "data": {"resultType": "vector", "result": [{"metric": {}, "value": [1, str(rate)]}]}})
    script = "mkdir -p /tmp/api/v1; cd /tmp; echo -n %s >index.html; echo '%s' >api/v1/query; exec httpd -f -p 8080" % (version, answer)
    return {"metadata": {"labels": {"app": app}},
            "spec": {"terminationGracePeriodSeconds": 0, "containers": [shell("exec sleep 999" if version == "deaf" else script)]}}


def using(name, **args):
    return {"templates": [{"templateName": name}], "args": [{"name": key, "value": value} for key, value in args.items()]}


def ask(address, method="GET", **headers):
    try:
        c = http.client.HTTPConnection(address, 80, timeout=2 if address != IP else 60)
        c.request(method, "/", headers={"Host": "shop", **headers})
        answer = c.getresponse()
        return answer.read().decode() if answer.status == 200 else answer.status
    except (OSError, http.client.HTTPException):
        return None


class Site(Server):
    def explain(self):
        return self.kubectl("get", "ro,ar,rs,svc", "-o", "wide", check=False) + super().explain()

    def create(self, kind, name, **spec):
        self.must("POST", ARGO + kind.lower() + "s?fieldValidation=Strict", argo(kind, name, spec))

    def deploy(self, name, replicas, strategy):
        self.create("Rollout", name, replicas=replicas, selector={"matchLabels": {"app": name}}, template=template(name, "one"), strategy=strategy)

    def update(self, name, *version):
        self.patch(ARGO + "rollouts/" + name, {"spec": {"template": template(name, *version)}})

    def service(self, name, app):
        return self.must("POST", CORE + "services", {"metadata": {"name": name}, "spec": {
            "selector": {"app": app}, "ports": [{"port": 80, "targetPort": 8080}]}})["spec"]["clusterIP"]

    def status(self, name, kind="rollouts"):
        return self.must("GET", ARGO + kind + "/" + name).get("status", {})

    def sizes(self, name):
        """Of its ReplicaSets that have pods, by revision."""
        return {int(r["metadata"]["annotations"].get("rollout.argoproj.io/revision", 0)): r["spec"]["replicas"]
                for r in self.must("GET", APPS + "replicasets?labelSelector=app=" + name)["items"] if r["spec"]["replicas"]}

    def becomes(self, what, name, phase, sizes=None, words="", meanwhile=str):
        def holds():
            meanwhile()
            rollout = self.must("GET", ARGO + "rollouts/" + name)
            status = rollout.get("status", {})
            return (status.get("observedGeneration") == str(rollout["metadata"]["generation"]) and status["phase"] == phase
                    and words in status.get("message", "") and sizes in (None, self.sizes(name)))
        self.until(what, holds)

    def rollout(self, *words, check=True):
        return sh(SKERRY, "rollout", *words, *self.own, "--config", self.dir + "/config.yaml", "--timeout=2m", check=check)
