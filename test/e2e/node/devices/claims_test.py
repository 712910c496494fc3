#!/usr/bin/python3
"""Dynamic resource allocation from a template to the container and back, with a driver on Google's gRPC."""
import json, os, queue

from rig import PODS, Rig, staying
from lib import check, done
import pods, rpc

API = rpc.Package(
    "k8s.io.kubelet.pkg.apis.dra.v1", Claim="namespace=1 uid=2 name=3", Claims="claims=1:[Claim]",
    Device="request_names=1:[string] pool_name=2 device_name=3 cdi_device_ids=4:[string]", Prepared="devices=1:[Device] error=2",
    AllPrepared="claims=1:{Prepared}", Unprepared="error=1", AllUnprepared="claims=1:{Unprepared}")
HEALTH = rpc.Package("v1alpha1", Empty="", Name="pool=1 device=2", One="name=1:Name health=2:int32 timeout=4:int64 message=5", All="devices=1:[One]")
DRIVER, GROUP = "gpu.example.com", "/apis/resource.k8s.io/v1"
CLAIMS, SLICES = GROUP + "/namespaces/default/resourceclaims", GROUP + "/resourceslices"

s = Rig()
prepared, given_twice, refuses = {}, [], set()  # the first: devices by claim
reports = []  # a queue for each stream of health that the node has opened


def watch_health(_):
    mine = queue.Queue()
    reports.append(mine)
    yield from iter(mine.get, None)


def prepare(request):
    (claim,) = request["claims"]
    if "prepare" in refuses:
        return {"claims": {claim["uid"]: {"error": "too hot"}}}
    results = status_of(claim["name"])["allocation"]["devices"]["results"]
    names = {r["device"] for r in results}
    given_twice.extend(other for other, theirs in prepared.items() if other != claim["name"] and theirs & names)
    prepared[claim["name"]] = names
    return {"claims": {claim["uid"]: {"devices": [
        {"request_names": [r["request"]], "pool_name": r["pool"], "device_name": r["device"], "cdi_device_ids": [describe(r["device"])]} for r in results]}}}


def unprepare(request):
    (claim,) = request["claims"]
    if "unprepare" in refuses:
        raise rpc.Refusal("INTERNAL", "busy")
    prepared.pop(claim["name"], None)
    return {"claims": {claim["uid"]: {}}}


def describe(device):
    if os.path.exists("%s/%s.json" % (s.cdi, device)):
        return "example.com/test=" + device
    hook = {"hookName": "createContainer", "path": "/bin/sh", "args": ["sh", "-c", "cat >$TO"], "env": ["TO=%s/hook-%s" % (s.dir, device)]}
    return s.write_cdi(device, deviceNodes=[{"path": "/dev/gpu/" + device, "hostPath": "/dev/zero"}], hooks=[hook])


def start_driver():
    path = s.kubelet + "/plugins_registry/gpu.sock"
    versions = ["v1beta1.DRAPlugin", "v1.DRAPlugin", "v1alpha1.DRAResourceHealth"]
    health = HEALTH.service("DRAResourceHealth", NodeWatchResources=("Empty", "All", watch_health))
    return rpc.serve(path, rpc.registration("DRAPlugin", DRIVER, path, versions), health, API.service(
        "DRAPlugin", NodePrepareResources=("Claims", "AllPrepared", prepare), NodeUnprepareResources=("Claims", "AllUnprepared", unprepare)))


def device(name, kind, **more):
    return {"name": name, "attributes": {"kind": {"string": kind}}, **more}


def publish(name, *devices, node=s.name):
    s.must("POST", SLICES, {"metadata": {"name": name}, "spec": {
        "driver": DRIVER, "nodeName": node, "pool": {"name": name, "generation": 1, "resourceSliceCount": 1}, "devices": devices}})


def asking(*kinds):
    return {"devices": {"requests": [{"name": kind, "exactly": {"deviceClassName": "gpu", "selectors": [
        {"cel": {"expression": "device.attributes['%s'].kind == '%s'" % (DRIVER, kind)}}]}} for kind in kinds]}}


def template(name, *kinds):
    s.must("POST", GROUP + "/namespaces/default/resourceclaimtemplates", {"metadata": {"name": name}, "spec": {"spec": asking(*kinds)}})
    return [{"name": "gpu", "resourceClaimTemplateName": name}]


def claim(name, *kinds):
    s.must("POST", CLAIMS, {"metadata": {"name": name}, "spec": asking(*kinds)})
    return [{"name": "gpu", "resourceClaimName": name}]


def status_of(name):
    return s.must("GET", CLAIMS + "/" + name).get("status", {})


def user(name="c", **use):
    return staying("ls /dev/gpu", name=name, resources={"claims": [{"name": "gpu", **use}]})


def all_is_free():
    s.must("DELETE", PODS)
    s.must("DELETE", CLAIMS)
    s.until("no claim is left, and none is prepared", lambda: not s.must("GET", CLAIMS)["items"] and not prepared)


def from_a_template():
    both = [{"name": "gpu", "resourceClaimTemplateName": "both"}]
    s.pod("first", user(), user("part", request="large"), staying("ls /dev | grep gpu", name="none"), resourceClaims=both)
    check("Warning" not in s.last_headers, "claims are honoured")
    s.until("a pod says that its template is missing", lambda: "first FailedResourceClaimCreation" in s.events())
    check("FailedScheduling" not in s.events(), "the scheduler leaves it alone until its claim is made")
    template("both", "small", "large")
    s.until("then it misses its class", lambda: s.says("first", "device class gpu does not exist"))
    s.must("POST", GROUP + "/deviceclasses", {"metadata": {"name": "gpu"}, "spec": {"selectors": [{"cel": {"expression": "device.driver == '%s'" % DRIVER}}]}})
    s.until("then its devices", lambda: s.says("first", "1 cannot allocate all claims"))
    publish("cards", device("s0", "small"), device("s1", "small"), device("l0", "large"))
    s.until("then its driver", lambda: s.says("first", "is not registered"))
    refuses.add("prepare")
    driver = start_driver()
    s.until("then what the driver says", lambda: "too hot" in s.events())
    refuses.clear()
    check([s.output("first", c) for c in ("c", "part", "none")] == [["l0", "s0"], ["l0"], []], "each container has the devices it names")
    check("bundle" in json.load(open(s.dir + "/hook-s0")), "their hooks have run")

    s.pod("next", user(), resourceClaims=both)
    s.until("the next pod waits", lambda: s.says("next", "cannot allocate all claims"))
    refuses.add("unprepare")
    s.kill()
    s.start()
    s.must("DELETE", PODS + "/first")
    s.until("also, after kill -9, until the driver has taken the devices back", lambda: s.says("next", "still prepared"))
    refuses.clear()
    check(s.output("next") == ["l0", "s0"], "and gets them")

    s.lose_power()
    prepared.clear()
    for name in os.listdir(s.cdi):
        os.remove(s.cdi + "/" + name)
    s.start()
    s.until("after a power cut they are prepared again", lambda: prepared and s.says("next", '"restartCount": 1') and s.says("next", '"running"'))
    all_is_free()
    return driver


def many_for_few():
    small, names = template("small", "small"), ["job-%d" % i for i in range(8)]
    for name in names:
        s.pod(name, pods.shell("ls /dev/gpu", resources={"claims": [{"name": "gpu"}]}), resourceClaims=small, restartPolicy="Never")
    s.until("eight pods take turns at two devices", lambda: all(s.status(name)["phase"] == "Succeeded" for name in names))
    s.until("their claims go when they have ended", lambda: not s.must("GET", CLAIMS)["items"] and not prepared)


def with_health():
    def shown():
        return [(entry["name"], one["health"], one.get("message")) for entry in s.status("watched")["containerStatuses"][0].get("allocatedResourcesStatus", [])
                for one in entry["resources"]]
    def report(health, **more):
        reports[-1].put({"devices": [{"name": {"pool": "cards", "device": "l0"}, "health": health, **more}]})
    s.pod("watched", user(), resourceClaims=claim("watched", "large"))
    s.output("watched")
    s.until("a device's health is unknown at first", lambda: shown() == [("claim:gpu", "Unknown", None)])
    report(2, message="too hot", timeout=3600)
    s.until("then what its driver says", lambda: shown() == [("claim:gpu", "Unhealthy", "too hot")])
    report(1, timeout=1)
    s.until("until the report expires", lambda: shown() == [("claim:gpu", "Unknown", None)])
    all_is_free()


def as_extended_resource():
    quota = "/api/v1/namespaces/default/resourcequotas/cards"
    implicit = "deviceclass.resource.kubernetes.io/card"
    def used():
        return s.must("GET", quota).get("status", {}).get("used")
    def wanting(count, resource="example.com/card"):
        return {"resources": {"limits": {resource: str(count)}}}
    s.must("POST", os.path.dirname(quota), {"metadata": {"name": "cards"}, "spec": {"hard": {"requests.example.com/card": "9", "requests." + implicit: "9"}}})
    s.until("the quota is counted", used)
    s.pod("plain", staying("ls /dev/gpu", **wanting(1)), staying("ls /dev | grep gpu", name="none"),
          initContainers=[pods.shell("ls /dev/gpu; echo end", name="init", **wanting(2))])
    s.until("nobody provides the resource at first", lambda: s.says("plain", "Insufficient example.com/card"))
    s.must("POST", GROUP + "/deviceclasses", {"metadata": {"name": "card"}, "spec": {"extendedResourceName": "example.com/card", "selectors": [
        {"cel": {"expression": "device.attributes['%s'].kind == 'small'" % DRIVER}}]}})
    check("Warning" not in s.last_headers, "a class may be an extended resource")
    check([len(s.output("plain", c)) for c in ("init", "c", "none")] == [2, 1, 0], "each container gets as many devices as it asks for")
    check(used() == {"requests.example.com/card": "2", "requests." + implicit: "2"}, "the devices are charged once under each name: %s" % used())
    s.pod("late", staying("ls /dev/gpu", **wanting(1, implicit)))
    s.until("a pod that uses the implicit name waits for a free device", lambda: s.says("late", "cannot allocate all claims"))
    s.must("DELETE", PODS + "/plain")
    check(len(s.output("late")) == 1, "and gets it")
    s.until("the quota follows", lambda: used() == {"requests.example.com/card": "1", "requests." + implicit: "1"})

    # What a scheduler leaves behind if it is killed before the binding.
    s.pod("again", staying("ls /dev/gpu", **wanting(1)), schedulingGates=[{"name": "wait"}])
    s.patch(PODS + "/again/status", {"status": {"extendedResourceClaimStatus": {"resourceClaimName": "gone", "requestMappings": [
        {"containerName": "c", "resourceName": "example.com/card", "requestName": "container-0-request-0"}]}}})
    s.patch(PODS + "/again", {"spec": {"schedulingGates": None}})
    check(len(s.output("again")) == 1, "a pod whose scheduling was interrupted gets a new claim")
    all_is_free()
    s.must("DELETE", quota)


def rights_to_the_status():
    rules = [{"apiGroups": ["resource.k8s.io"], "resources": ["resourceclaims/status"], "verbs": ["patch"]}]
    roles = "/apis/rbac.authorization.k8s.io/v1/clusterroles"
    s.must("POST", roles, {"metadata": {"name": "driver"}, "rules": rules})
    token = s.account_token(name="driver", role="driver", cluster=True)
    def patch(status):
        return s.call("PATCH", CLAIMS + "/held/status", {"status": status}, token=token, headers={"Content-Type": "application/merge-patch+json"})[0]
    def grant(verb):
        s.patch(roles + "/driver", {"rules": rules + [{**rules[0], "resources": ["resourceclaims/driver"], "verbs": [verb], "resourceNames": [DRIVER]}]})
    s.pod("holder", user(), resourceClaims=claim("held", "large"))
    s.output("holder")
    devices = {"devices": [{"driver": DRIVER, "pool": "cards", "device": "l0"}]}
    s.until("patching the status is allowed", lambda: patch({}) == 200)
    check(patch(devices) == 422 and patch({"reservedFor": None}) == 422, "but neither its devices nor its users")
    grant("associated-node:patch")
    check(patch(devices) == 422, "a token that is bound to no node is not associated with the claim's")
    grant("arbitrary-node:patch")
    s.until("the driver's right allows its devices", lambda: patch(devices) == 200)
    check(patch({"reservedFor": None}) == 422, "and not the users")
    all_is_free()


def shared_and_tainted():
    shared, names = claim("shared", "large"), ["direct", "one", "two"]
    for name in names:
        s.pod(name, user(), resourceClaims=shared, nodeName=s.name if name == "direct" else "")
    check(all(s.output(name) == ["l0"] for name in names), "pods share a claim, also one that came past the scheduler")
    s.must("DELETE", PODS + "/one")
    s.until("it stays for the others", lambda: len(status_of("shared")["reservedFor"]) == 2 and "shared" in prepared)
    s.patch(SLICES + "/cards", {"spec": {"devices": [device("l0", "large", taints=[{"key": "broken", "effect": "NoExecute"}])]}})
    s.until("a taint of the device evicts them", lambda: all(s.admin("GET", PODS + "/" + name)[0] == 404 for name in names))
    s.until("the claim is free behind the last", lambda: not status_of("shared") and not s.must("GET", CLAIMS + "/shared")["metadata"].get("finalizers"))


def attached_first():
    def report(condition):
        s.patch(CLAIMS + "/far/status", {"status": {"devices": [{"driver": DRIVER, "pool": "fabric", "device": "f0", "conditions": [
            {"type": condition, "status": "True", "reason": "Test", "message": "", "lastTransitionTime": "2026-01-01T00:00:00Z"}]}]}})
    publish("fabric", device("f0", "far", bindingConditions=["Attached"], bindingFailureConditions=["Lost"]))
    s.pod("patient", user(), resourceClaims=claim("far", "far"))
    s.until("a device that has to be attached is allocated", lambda: status_of("far"))
    report("Lost")
    s.until("and anew when that fails", lambda: sorted(status_of("far")) == ["allocation", "reservedFor"])
    check(not s.must("GET", PODS + "/patient")["spec"].get("nodeName"), "its pod has no node meanwhile")
    report("Attached")
    check(s.output("patient") == ["f0"], "and follows when it is there")


def a_hostile_node():
    cert = s.join("evil")[2]
    def code(method, path, body=None):
        return s.call(method, path, body, cert=cert, headers={"Content-Type": "application/merge-patch+json"} if method == "PATCH" else {})[0]
    s.must("POST", "/api/v1/nodes", {"metadata": {"name": "evil"}})
    s.pod("theirs", user(), resourceClaims=template("far", "far"), nodeName="evil")
    own = s.until("a pod of another node has its claim", lambda: s.status("theirs").get("resourceClaimStatuses"))[0]["resourceClaimName"]
    s.until("which that node may read", lambda: code("GET", CLAIMS + "/" + own) == 200)
    publish("evil", node="evil")
    for request in [("GET", CLAIMS), ("GET", CLAIMS + "/far"), ("PATCH", CLAIMS + "/%s/status" % own, {}), ("DELETE", SLICES), ("DELETE", SLICES + "/cards"),
                    ("DELETE", SLICES + "?fieldSelector=spec.nodeName=node-1"), ("DELETE", SLICES + "/cards?fieldSelector=spec.nodeName=evil"),
                    ("PATCH", PODS + "/theirs/status", {"status": {"resourceClaimStatuses": [{"name": "gpu", "resourceClaimName": "far"}]}})]:
        check(code(*request) == 403, "but not %s %s" % request[:2])
    code("DELETE", SLICES + "?fieldSelector=spec.nodeName=evil,spec.driver=" + DRIVER)
    check([item["metadata"]["name"] for item in s.must("GET", SLICES)["items"]] == ["cards", "fabric"], "it may delete its own slices")
    all_is_free()


def within_a_quota():
    quotas = "/api/v1/namespaces/default/resourcequotas"
    s.must("POST", quotas, {"metadata": {"name": "q"}, "spec": {"hard": {"gpu.deviceclass.resource.k8s.io/devices": "2"}}})
    s.until("a quota of devices is counted", lambda: s.must("GET", quotas + "/q").get("status"))
    claim("two", "small", "large")
    check(s.admin("POST", CLAIMS, {"metadata": {"name": "more"}, "spec": asking("small")})[0] == 403, "and holds")


driver = from_a_template()
many_for_few()
with_health()
as_extended_resource()
rights_to_the_status()
shared_and_tainted()
attached_first()
a_hostile_node()
within_a_quota()
check(not given_twice, "no device was ever prepared for two claims")
for stream in reports:
    stream.put(None)
driver.stop(0).wait()
done()
