#!/usr/bin/python3
"""Details of the API's answers that Kubernetes' Go clients and controllers depend on."""
import base64
import hashlib
import hmac
import json

from lib import Server, check, done

s = Server()
SECRETS = "/api/v1/namespaces/kube-system/secrets"
MAPS = "/api/v1/namespaces/default/configmaps"


def openapi_keys_are_unique():
    repeated = []

    def note(pairs):
        keys = [key for key, _ in pairs]
        if len(set(keys)) < len(keys):
            repeated.extend(key for key in keys if keys.count(key) > 1)

    paths = ["/openapi/v2"] + [one["serverRelativeURL"] for one in s.must("GET", "/openapi/v3")["paths"].values()]
    for path in paths:
        json.loads(s.must("GET", path, raw=True), object_pairs_hook=note)
    check(len(paths) > 20 and not repeated, "no OpenAPI document repeats a key: %s" % repeated)


def list_items():
    made = s.must("POST", MAPS, {"metadata": {"name": "one"}, "data": {"kind": '"kind":"x",'}})
    del made["kind"], made["apiVersion"]
    for query in ("", "&pretty=true"):
        listed = s.must("GET", MAPS + "?fieldSelector=metadata.name=one" + query)
        check(listed["kind"] == "ConfigMapList" and listed["items"] == [made], "items of a built-in kind have no kind: " + query)


def safeguards():
    uid = s.must("POST", MAPS, {"metadata": {"name": "guarded"}})["metadata"]["uid"]
    codes = [s.admin("DELETE", MAPS + "/guarded?" + query)[0] for query in ("uid=other", "resourceVersion=1", "uid=", "uid=" + uid)]
    check(codes == [409, 409, 400, 200], "the preconditions of a deletion may be in its query: %s" % codes)
    claims = "/apis/resource.k8s.io/v1/namespaces/default/resourceclaims"
    claim = s.must("POST", claims, {"metadata": {"name": "a", "finalizers": ["example.com/a"]}, "spec": {"devices": {}}})
    written = s.must("PUT", claims + "/a/status", {**claim, "metadata": {"name": "a"}})
    check(written["metadata"].get("finalizers") == ["example.com/a"], "the status of a ResourceClaim leaves its finalizers alone")


def bookmarks_of_tables():
    query = "?watch=1&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true&timeoutSeconds=1&includeObject=None"
    text = s.must("GET", MAPS + query, raw=True, headers={"Accept": "application/json;as=Table;v=v1;g=meta.k8s.io"})
    table = next(event["object"] for event in map(json.loads, text.splitlines()) if event["type"] == "BOOKMARK")
    check(table["kind"] == "Table" and table["rows"][0]["object"]["metadata"]["annotations"] == {"k8s.io/initial-events-end": "true"},
          "the bookmark that ends the initial events is a Table")


def small_answers():
    check([s.admin("GET", "/version?timeout=" + value)[0] for value in ("foo", "0s", "3m")] == [400, 200, 200], "a timeout must be a duration")
    pods = next(one for one in s.must("GET", "/api/v1")["resources"] if one["name"] == "pods")
    check(pods["storageVersionHash"] == "xPOwRZ+Yhw8=", "the storage version hash is Kubernetes'")
    check(s.admin("POST", MAPS, {"metadata": {"name": "old", "resourceVersion": "5"}})[0] == 400, "a new object has no resourceVersion")
    check(s.admin("POST", "/api/v1/namespaces/none/configmaps", {"metadata": {"name": "old", "resourceVersion": "5"}})[0] == 404,
          "but admission is asked first")


def load_balancer_finalizer():
    path = "/api/v1/namespaces/default/services"

    def finalizers(name):
        return s.must("GET", path + "/" + name)["metadata"].get("finalizers", [])

    for name, more in (("theirs", {"loadBalancerClass": "example.com/other"}), ("ours", {})):
        s.must("POST", path, {"metadata": {"name": name}, "spec": {"type": "LoadBalancer", "ports": [{"port": 8080}], **more}})
    s.until("a LoadBalancer Service gets the finalizer", lambda: finalizers("ours") == ["service.kubernetes.io/load-balancer-cleanup"])
    check(not finalizers("theirs"), "one of another class does not")
    s.patch(path + "/ours", {"spec": {"type": "ClusterIP"}})
    s.until("it goes with the type", lambda: not finalizers("ours"))
    s.patch(path + "/ours", {"spec": {"type": "LoadBalancer"}})
    s.until("and comes back", lambda: finalizers("ours"))
    s.must("DELETE", path + "/ours")
    s.until("it does not hold up a deletion", lambda: s.admin("GET", path + "/ours")[0] == 404)


def bootstrap_tokens():
    secret = "0123456789abcdef"

    def make(name, **more):
        s.must("POST", SECRETS, {"metadata": {"name": "bootstrap-token-" + name}, "type": "bootstrap.kubernetes.io/token",
                                 "stringData": {"token-id": name, "token-secret": secret, **more}})

    def review(token):
        return s.must("POST", "/apis/authentication.k8s.io/v1/tokenreviews", {"spec": {"token": token}})["status"].get("user", {})

    def info():
        return s.admin("GET", "/api/v1/namespaces/kube-public/configmaps/cluster-info")[1].get("data", {})

    def encoded(data):
        return base64.urlsafe_b64encode(data).decode().rstrip("=")

    signs_in = {"usage-bootstrap-authentication": "true"}
    make("joiner", **signs_in, **{"auth-extra-groups": "system:bootstrappers:edge"})
    make("greedy", **signs_in, **{"auth-extra-groups": "system:masters"})
    make("passed", **signs_in, expiration="2020-01-01T00:00:00Z")
    check(not info(), "cluster-info is not there until a token signs it")
    make("signer", **{"usage-bootstrap-signing": "true"})
    check(review("joiner." + secret) == {"username": "system:bootstrap:joiner",
                                         "groups": ["system:bootstrappers", "system:bootstrappers:edge", "system:authenticated"]},
          "a bootstrap token authenticates")
    for token in ("joiner." + secret[::-1], "greedy." + secret, "passed." + secret, "signer." + secret):
        check(not review(token), "but not " + token)
    s.until("an expired token is deleted", lambda: s.admin("GET", SECRETS + "/bootstrap-token-passed")[0] == 404)
    data = s.until("cluster-info is signed", info)
    header, signature = data["jws-kubeconfig-signer"].split("..")
    signed = header + "." + encoded(data["kubeconfig"].encode())
    check(signature == encoded(hmac.digest(secret.encode(), signed.encode(), hashlib.sha256)), "with the token's secret")
    s.must("DELETE", SECRETS + "/bootstrap-token-signer")
    s.until("the signature goes with the token", lambda: list(info()) == ["kubeconfig"])


openapi_keys_are_unique()
list_items()
safeguards()
bookmarks_of_tables()
small_answers()
load_balancer_finalizer()
bootstrap_tokens()
done()
