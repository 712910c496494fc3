#!/usr/bin/python3
"""Dynamic resource allocation from a template to the container and back, with a driver on Google's gRPC."""
import json, os

from rig import PODS, Rig, staying
from lib import check, done
import pods, rpc

API = rpc.Package(
    "k8s.io.kubelet.pkg.apis.dra.v1", Claim="namespace=1 uid=2 name=3", Claims="claims=1:[Claim]",
    Device="request_names=1:[string] pool_name=2 device_name=3 cdi_device_ids=4:[string]", Prepared="devices=1:[Device] error=2",
    AllPrepared="claims=1:{Prepared}", Unprepared="error=1", AllUnprepared="claims=1:{Unprepared}")
DRIVER, GROUP = "gpu.example.com", "/apis/resource.k8s.io/v1"
CLAIMS, SLICES = GROUP + "/namespaces/default/resourceclaims", GROUP + "/resourceslices"

s = Rig()
prepared, given_twice, refuses = {}, [], set()  # the first: devices by claim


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
    return rpc.serve(path, rpc.registration("DRAPlugin", DRIVER, path, ["v1beta1.DRAPlugin", "v1.DRAPlugin"]), API.service(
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
shared_and_tainted()
attached_first()
a_hostile_node()
within_a_quota()
check(not given_twice, "no device was ever prepared for two claims")
driver.stop(0).wait()
done()
