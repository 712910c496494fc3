#!/usr/bin/env python3
"""A Rollout that comes from git, under an autoscaler and a disruption budget, and what goes wrong on an ordinary day."""
from delivery import *
sys.path.insert(1, os.path.dirname(os.path.abspath(__file__)) + "/../gitops")
from follower import OWN, Follower, git, manifest

PODS = {"matchLabels": {"app": "shop"}}
CANARY = {"stableService": "shop", "canaryService": "shop-next", "trafficRouting": {"nginx": {"stableIngress": "shop"}},
          "scaleDownDelaySeconds": 1, "abortScaleDownDelaySeconds": 1, "steps": [{"setWeight": 50}, {"pause": {}}]}


class Shop(Site, Follower):
    def explain(self):
        return super().explain() + self.kubectl("get", "hpa,pdb,ingress", check=False)


def services(**notes):
    return {name + ".yaml": manifest("v1", "Service", name, notes, spec={"selector": {"app": "shop"}, "ports": [{"port": 80, "targetPort": 8080}]})
            for name in ("shop", "shop-next")}


def release(version, deadline=600, **container):
    pod = template("shop", version)
    pod["spec"]["containers"][0].update(container, readinessProbe={"tcpSocket": {"port": 8080}, "periodSeconds": 1})
    return {"rollout.yaml": json.dumps(argo("Rollout", "shop", {"replicas": 1, "selector": PODS, "template": pod, "strategy": {"canary": CANARY},
                                                                "progressDeadlineAbort": True, "progressDeadlineSeconds": deadline}))}


def returns(what):
    Follower.becomes(s, what, "RolledBack", says="RolloutAborted")
    becomes("and the Application puts the stable template back", "Healthy", [2])


def becomes(what, phase, sizes, version="one"):
    def holds():
        answers.add(answer := ask(IP))
        return answer == version and sorted(s.sizes("shop").values()) == sizes and s.status("shop")["phase"] == phase
    s.until(what, holds)


def service_version():
    return s.get(CORE + "services/shop")["metadata"]["resourceVersion"]


git.commit(services() | release("one") | {
    "ingress.yaml": manifest("networking.k8s.io/v1", "Ingress", "shop", spec={"rules": [{"host": "shop", "http": {"paths": [
        {"path": "/", "pathType": "Prefix", "backend": {"service": {"name": "shop", "port": {"number": 80}}}}]}}]}),
    "budget.yaml": manifest("policy/v1", "PodDisruptionBudget", "shop", spec={"selector": PODS, "maxUnavailable": 1}),
    "scaler.yaml": manifest("autoscaling/v2", "HorizontalPodAutoscaler", "shop", {"argocd.argoproj.io/sync-wave": "1"}, spec={
        "scaleTargetRef": {"apiVersion": "argoproj.io/v1alpha1", "kind": "Rollout", "name": "shop"}, "minReplicas": 2, "maxReplicas": 2})})
s, answers = Shop("--gitops", git.url(), node=True), set()
s.until("it answers", lambda: ask(IP) == "one")
becomes("with the autoscaler's replicas", "Healthy", [2])
s.until("which the budget knows", lambda: s.get("/apis/policy/v1/namespaces/default/poddisruptionbudgets/shop")["status"]["expectedPods"] == 2)
Follower.becomes(s, "there is a state to return to", "Synced")
stable = service_version()
s.push(release("two", 2, image="nowhere.invalid/shop"))
returns("an image that is not there is given up")
s.push(release("three"))
becomes("the next commit is tried", "Paused", [1, 2], "three")
s.push(release("four"))
becomes("and replaced half way", "Paused", [1, 2], "four")
s.rollout("abort", "shop")
returns("aborted by hand")
check("skerry gitops sync" in s.rollout("retry", "shop", check=False).stderr, "retry tells who can try it again")
s.patch(OWN % "kube-system" + "applications/gitops", {"metadata": {"annotations": {"skerry.io/sync": "again"}}})
becomes("tried again", "Paused", [1, 2], "four")
check(service_version() == stable, "nobody has written the stable Service meanwhile")
s.push(services(note="new"))
s.until("a commit changes the Services", lambda: "note" in s.get(CORE + "services/shop")["metadata"]["annotations"])
watch = sh(*s.command("get", "--raw", CORE + "services?watch=1&timeoutSeconds=1&fieldSelector=metadata.name=shop&resourceVersion=" + stable)).stdout
check({len(json.loads(line)["object"]["spec"]["selector"]) for line in watch.splitlines()} == {2}, "and never takes the version out of their selector")
s.rollout("promote", "shop")
becomes("promoted", "Healthy", [2], "four")
Follower.becomes(s, "its Application is well again", "Synced")
check(answers <= {"one", "three", "four"}, "no customer has seen an error: %s" % answers)
s.must("DELETE", ARGO + "rollouts/shop")
s.until("deleted by hand, it is made again", lambda: list(s.sizes("shop")) == [1] and ask(IP) == "four")
s.push({"rollout.yaml": None})
s.until("deleted in git, it leaves the Services as they were", lambda: not s.sizes("shop") and s.get(CORE + "services/shop")["spec"]["selector"] == {"app": "shop"})
Follower.becomes(s, "which is no drift", "Synced")
done()
