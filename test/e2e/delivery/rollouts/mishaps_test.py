#!/usr/bin/env python3
"""A Rollout that comes from git, under an autoscaler and a disruption budget, and what goes wrong on an ordinary day; then one that shares its routes with an Application."""
from delivery import *
sys.path.insert(1, os.path.dirname(os.path.abspath(__file__)) + "/../gitops")
from follower import OWN, Follower, git, manifest

PODS = {"matchLabels": {"app": "shop"}}
CANARY = {"stableService": "shop", "canaryService": "shop-next", "trafficRouting": {"nginx": {"stableIngress": "shop"}},
          "scaleDownDelaySeconds": 1, "abortScaleDownDelaySeconds": 1, "steps": [{"setWeight": 50}, {"pause": {}}]}
VERSION = "gateway.networking.k8s.io/v1"
ROUTES = "/apis/%s/namespaces/default/" % VERSION
SHOP, CALLS = ROUTES + "httproutes/shop", ROUTES + "grpcroutes/calls"
BOTH = {"backendRefs": [{"name": "shop", "port": 80}, {"name": "shop-next", "port": 80}]}
PREVIEW = {"matches": [{"path": {"value": "/preview"}}], "backendRefs": [{"name": "shop-next", "port": 80}]}
STAFF = {"name": "staff", "match": [{"headerName": "Who", "headerValue": {"prefix": "staff."}}]}


class Shop(Site, Follower):
    def explain(self):
        return super().explain() + self.kubectl("get", "hpa,pdb,ingress", check=False) + self.kubectl("get", "ro,httproutes,grpcroutes", "-o", "yaml", check=False)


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


def route(*rules, notes=None):
    return {"route.yaml": manifest(VERSION, "HTTPRoute", "shop", notes or {}, spec={"parentRefs": [{"name": "door"}], "hostnames": ["shop"], "rules": list(rules)})}


def routing(**plugin):
    return {"trafficRouting": {"plugins": {"argoproj-labs/gatewayAPI": plugin}}}


def weights_in(value):
    return [[backend["weight"] for backend in rule["backendRefs"]] for rule in value["spec"]["rules"]]


def has_weights(what, shop, calls):
    s.until(what, lambda: (weights_in(s.get(SHOP)), weights_in(s.get(CALLS))) == (shop, calls))


def reported():
    weights = s.status("shop")["canary"]["weights"]
    return weights["canary"]["weight"], weights["verified"]


def keep_asking():
    answers.add(ask(IP))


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

print("a canary by routes of the Gateway API, of which the HTTPRoute comes from git")
answers.clear()
FORGED = {"skerry.io/traffic-splits": json.dumps({"default/forged": {"stable": "a", "canary": "b", "weight": 50, "total": 100}})}
since = s.get(ROUTES + "httproutes")["metadata"]["resourceVersion"]
s.push(route(BOTH, PREVIEW, notes=FORGED) | {"ingress.yaml": None, "budget.yaml": None, "scaler.yaml": None, "gateway.yaml": manifest(VERSION, "Gateway", "door", spec={
    "gatewayClassName": "skerry", "listeners": [{"name": "http", "protocol": "HTTP", "port": 80}]})})
s.until("the Ingress and the autoscaler are gone", lambda: not s.kubectl("get", "hpa,ingress", "-o", "name").strip())
s.until("the route is there", lambda: s.get(SHOP))
watch = sh(*s.command("get", "--raw", ROUTES + "httproutes?watch=1&timeoutSeconds=1&resourceVersion=" + since)).stdout
check('"ADDED"' in watch and "default/forged" not in watch, "git cannot record a split when it creates a route")
s.deploy("shop", 1, {"canary": {"stableService": "shop", "canaryService": "shop-next", "steps": [
    {"setHeaderRoute": STAFF}, {"setWeight": 20}, {"pause": {}}], **routing(httpRoute="shop", grpcRouteSelector={"matchLabels": {"app": "shop"}})}})
s.becomes("a selector without a route is named", "shop", "Progressing", words="grpcRouteSelector: the namespace default has no matching GRPCRoute")
s.must("POST", ROUTES + "grpcroutes", {"apiVersion": VERSION, "kind": "GRPCRoute", "metadata": {"name": "calls", "labels": {"app": "shop"}},
                                       "spec": {"parentRefs": [{"name": "door", "sectionName": "none"}], "hostnames": ["calls"], "rules": [BOTH]}})
s.becomes("so is a route that its Gateway refuses", "shop", "Progressing", words='GRPCRoute "calls" has Accepted=False')
s.patch(CALLS, {"spec": {"parentRefs": [{"name": "door"}]}})
s.becomes("with accepted routes it is healthy", "shop", "Healthy")
has_weights("the stable version has all requests", [[100, 0], [1]], [[100, 0]])
s.until("and answers", lambda: ask(IP) == "one")

print("an update")
s.update("shop", "two")
s.becomes("the second version waits", "shop", "Paused")
check(reported() == (20, True), "its weight is verified")
has_weights("only the route that is named gets a header rule", [[80, 20], [1], [1]], [[80, 20]])
s.until("a fifth of the requests reach it", lambda: sorted(str(ask(IP)) for _ in range(20)) == ["one"] * 16 + ["two"] * 4)
s.until("and all with the header", lambda: {ask(IP, Who="staff.ann") for _ in range(10)} == {"two"})
check(s.get(SHOP)["metadata"]["labels"]["rollouts.argoproj.io/gatewayapi-canary"] == "in-progress", "the route has the plugin's label")

since = s.get(SHOP)["metadata"]["resourceVersion"]
s.push(route(BOTH, PREVIEW, {"matches": [{"path": {"value": "/api"}}], **BOTH}))
SYNCED = [[80, 20], [1], [80, 20], [1], [1]]
has_weights("a commit adds a rule", SYNCED, [[80, 20]])
Follower.becomes(s, "the weights are no drift", "Synced")
watch = sh(*s.command("get", "--raw", ROUTES + "httproutes?watch=1&timeoutSeconds=1&resourceVersion=" + since)).stdout
written = [json.loads(line)["object"] for line in watch.splitlines()]
check(len({one["metadata"]["generation"] for one in written}) == 1 and weights_in(written[0]) == SYNCED, "the sync was one write, with the weights in it")
s.patch(CALLS, {"metadata": {"annotations": None}, "spec": {"rules": [BOTH]}})
has_weights("a route that is replaced gets its weights back", SYNCED, [[80, 20]])

s.rollout("abort", "shop")
has_weights("an abort removes the weight and the header rules", [[100, 0], [1], [100, 0]], [[100, 0]])
s.until("and the stable version answers", lambda: {ask(IP, Who="staff.ann") for _ in range(10)} == {"one"})
s.rollout("retry", "shop")
s.becomes("it is tried again", "shop", "Paused", meanwhile=keep_asking)
s.rollout("promote", "shop")
s.becomes("and promoted", "shop", "Healthy", meanwhile=keep_asking)
check(weights_in(s.get(SHOP)) == [[100, 0], [1], [100, 0]] and reported() == (0, True), "when it is healthy, the stable Service has all requests")
s.until("which reach the new version", lambda: {ask(IP) for _ in range(10)} == {"two"})
check(answers <= {"one", "two"}, "no customer has seen an error: %s" % answers)

print("a parent that another controller serves")
PARENT = {"group": "", "kind": "Service", "name": "elsewhere", "namespace": "other"}
s.patch(CALLS, {"spec": {"parentRefs": [{"name": "door"}, PARENT]}})
s.update("shop", "three")
s.becomes("an update waits for it", "shop", "Progressing", words='Service "elsewhere"')
check(reported() == (0, False), "and reports no weight")


def accept_as_parent():
    calls = s.get(CALLS)
    calls["status"]["parents"] = [one for one in calls["status"]["parents"] if one["parentRef"]["name"] == "door"] + [{
        "parentRef": PARENT, "controllerName": "example.com/mesh",
        "conditions": [{"type": "Accepted", "status": "True", "observedGeneration": calls["metadata"]["generation"]}]}]
    s.admin("PUT", CALLS + "/status", calls)


s.becomes("and goes on when it accepts the route", "shop", "Paused", meanwhile=accept_as_parent)

print("routes that cannot be written or get no requests")
s.namespace("tenant")
ADMISSION = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolic"
s.must("POST", ADMISSION + "ies", {"metadata": {"name": "locked"}, "spec": {
    "matchConstraints": {"resourceRules": [{"apiGroups": ["gateway.networking.k8s.io"], "apiVersions": ["*"], "operations": ["UPDATE"], "resources": ["httproutes", "grpcroutes"]}]},
    "validations": [{"expression": "!has(object.metadata.labels) || !('locked' in object.metadata.labels) || (object.spec == oldObject.spec && has(object.metadata.annotations))"}]}})
s.must("POST", ADMISSION + "ybindings", {"metadata": {"name": "locked"}, "spec": {"policyName": "locked", "validationActions": ["Deny"]}})
s.patch(CALLS, {"metadata": {"labels": {"locked": "yes"}}})
s.until("a policy locks a route", lambda: s.admin("PUT", CALLS + "?dryRun=All", s.get(CALLS) | {"spec": {"rules": [BOTH]}})[0] == 422)
s.must("POST", ROUTES.replace("default", "tenant") + "httproutes", {"apiVersion": VERSION, "kind": "HTTPRoute", "spec": {"rules": [BOTH]}, "metadata": {
    "name": "own", "labels": {"locked": "yes"}, "annotations": {"skerry.io/traffic-splits": json.dumps({"default/shop": {"weight": 0, "total": 1}})}}})
s.rollout("abort", "shop")
s.becomes("a refused write is reported", "shop", "Degraded", words='GRPCRoute "calls" cannot be changed')
check(s.status("shop")["message"].startswith("RolloutAborted"), "and does not make the Rollout invalid")
s.patch(CALLS, {"metadata": {"labels": {"locked": None}}})
s.rollout("retry", "shop")
s.becomes("another namespace's route that names the Rollout does not stop it", "shop", "Paused", meanwhile=accept_as_parent)
s.must("DELETE", ROUTES.replace("default", "tenant") + "httproutes/own")

s.patch(ARGO + "rollouts/shop", {"spec": {"strategy": {"canary": routing(tcpRoute="x")}}})
s.becomes("an unsupported field", "shop", "Degraded", words="InvalidSpec")
s.rollout("abort", "shop")
has_weights("does not block an abort", [[100, 0], [1], [100, 0]], [[100, 0]])
s.patch(ARGO + "rollouts/shop", {"spec": {"strategy": {"canary": routing(tcpRoute=None)}}})
s.becomes("which stays when the field is removed", "shop", "Degraded", words="RolloutAborted")
s.rollout("retry", "shop")
s.becomes("until it is retried", "shop", "Paused", meanwhile=accept_as_parent)

s.must("POST", ROUTES + "httproutes", {"apiVersion": VERSION, "kind": "HTTPRoute", "metadata": {"name": "younger"},
                                       "spec": {"parentRefs": [{"name": "door"}], "hostnames": ["shop"], "rules": [BOTH]}})
s.patch(ARGO + "rollouts/shop", {"spec": {"strategy": {"canary": routing(httpRoute="younger")}}})
s.becomes("an older route with the same match is reported", "shop", "Paused", words='older route "default/shop"')
s.patch(YOUNGER := ROUTES + "httproutes/younger", {"spec": {"rules": [{"matches": [{"headers": [{"name": "Who", "value": "x"}]}], **BOTH}]}})
s.becomes("so is a header route without a rule", "shop", "Paused", words="no rule for the header route")
check(not reported()[1], "whose weight is not verified")
s.patch(ARGO + "rollouts/shop", {"spec": {"strategy": {"canary": routing(httpRoute="shop")}}})
s.must("DELETE", YOUNGER)

print("routes that are given up")
s.patch(ARGO + "rollouts/shop", {"spec": {"strategy": {"canary": routing(grpcRouteSelector=None)}}})
has_weights("a route that is no longer selected returns to the stable Service", SYNCED, [[100, 0]])
check(not s.get(CALLS)["metadata"].get("annotations") and s.get(CALLS)["metadata"]["labels"] == {"app": "shop"}, "and keeps no mark")
s.patch(ARGO + "rollouts/shop", {"spec": {"strategy": {"canary": routing(grpcRoute="calls")}}})
has_weights("it can be added during an update", SYNCED, [[80, 20], [1]])
s.must("DELETE", ARGO + "rollouts/shop")
has_weights("without the Rollout, the weights are those in git, or all on the stable Service", [[1, 1], [1], [1, 1]], [[100, 0]])
done()
