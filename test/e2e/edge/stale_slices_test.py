#!/usr/bin/env python3
"""A node routes to its own pods by their local state, whichever of the Pod and EndpointSlice updates has not reached it.

An admission policy stops the EndpointSlice controller's writes. To the node, that is the same as a link that loses them."""
from lib import MERGE, done
from on_site import Shop, is_ready, pod_spec

PODS = "/api/v1/namespaces/default/pods"
SLICES = "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices"
ADMISSION = "/apis/admissionregistration.k8s.io/v1/"

shop = Shop()
server = shop.server


def start_pod(name):
    probe = {"exec": {"command": ["test", "!", "-e", "/busy"]}, "periodSeconds": 1, "failureThreshold": 1, "timeoutSeconds": 30}
    spec = pod_spec(f"mkdir /w; echo {name} >/w/index.html; exec httpd -f -p 8080 -h /w", readinessProbe=probe)
    server.must("POST", PODS, {"metadata": {"name": name, "labels": {"app": "web"}}, "spec": spec})


def ready_on_server(name):
    return is_ready(server.must("GET", f"{PODS}/{name}"))


def web_slice():
    return server.must("GET", SLICES + "?labelSelector=kubernetes.io/service-name%3Dweb")["items"][0]


def answer():
    """The name of the pod that answers at the Service's address, or None."""
    return shop.fetch(address, timeout=30)


shop.until("the namespace has its account", lambda: server.admin("GET", "/api/v1/namespaces/default/serviceaccounts/default")[0] == 200)
start_pod("first")
address = shop.service("web")
shop.until("the Service routes to the pod", lambda: ready_on_server("first") and answer() == "first")
shop.until("its slice lists the pod as ready", lambda: [e["conditions"]["ready"] for e in web_slice().get("endpoints") or []] == [True])
slice_path = SLICES + "/" + web_slice()["metadata"]["name"]

server.must("POST", ADMISSION + "validatingadmissionpolicies", {"metadata": {"name": "freeze"}, "spec": {
    "matchConstraints": {"resourceRules": [{"apiGroups": ["discovery.k8s.io"], "apiVersions": ["v1"], "resources": ["endpointslices"],
                                            "operations": ["CREATE", "UPDATE", "DELETE"]}]},
    "validations": [{"expression": "request.?options.?fieldManager.orValue('') == 'test'", "message": "slices are frozen"}]}})
server.must("POST", ADMISSION + "validatingadmissionpolicybindings",
            {"metadata": {"name": "freeze"}, "spec": {"policyName": "freeze", "validationActions": ["Deny"]}})
shop.until("slices are frozen", lambda: "frozen" in str(server.admin("PATCH", slice_path + "?dryRun=All", {"metadata": {"labels": {"a": "b"}}}, headers=MERGE)))

print("the Pod is updated and the slice is not")
shop.do("exec", "first", "--", "touch", "/busy")
shop.until("the server knows that the pod is not ready", lambda: not ready_on_server("first"))
shop.until("the pod leaves its Service", lambda: web_slice()["endpoints"][0]["conditions"]["ready"] and answer() is None)
shop.do("exec", "first", "--", "rm", "/busy")
shop.until("it returns when it is ready", lambda: ready_on_server("first") and answer() == "first")

print("the slice is updated and the Pod is not")
endpoint = web_slice()["endpoints"][0]
server.patch(slice_path + "?fieldManager=test", {"endpoints": [{**endpoint, "conditions": {"ready": False, "serving": False, "terminating": False}}]})
# One watch delivers both slices in order, so the node has the outdated one when this Service answers.
marker = server.must("POST", "/api/v1/namespaces/default/services", {"metadata": {"name": "marker"}, "spec": {"ports": [{"port": 80}]}})
server.must("POST", SLICES + "?fieldManager=test", {"metadata": {"name": "marker", "labels": {"kubernetes.io/service-name": "marker"}},
                                                    "addressType": "IPv4", "ports": [{"name": "", "port": 8080}], "endpoints": [{"addresses": endpoint["addresses"]}]})
shop.until("the node has received the slice", lambda: shop.fetch(marker["spec"]["clusterIP"]) == "first")
shop.until("the ready pod is in its Service", lambda: answer() == "first")
server.patch(slice_path + "?fieldManager=test", {"endpoints": [endpoint]})

print("pods are created and deleted, and the slice is not updated")
start_pod("second")
shop.until("a new pod joins its Service", lambda: answer() == "second")
server.must("DELETE", PODS + "/first")
shop.until("the first pod is deleted", lambda: server.admin("GET", PODS + "/first")[0] == 404 and len(shop.pods("web")) == 1)
shop.until("a deleted pod leaves its Service", lambda: all(shop.fetch(address) == "second" for _ in range(30)))
done()
