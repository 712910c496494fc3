#!/usr/bin/env python3
"""Who may do what: every kind and subresource the server has, for everybody below the administrator, against what Kubernetes 1.36
answers with its default roles and authorisers. The table below was written down from Kubernetes' policy, not from ours.

What the table does not name, nobody in it may do: a new kind is closed until somebody writes here who may open it.
"""
import http.client, json, sys
from lib import Server, check, done

READ, WRITE = {"get", "list", "watch"}, {"create", "update", "patch", "delete", "deletecollection"}
VERBS = sorted(READ | WRITE)
CODES = {"-": set(), "R": READ, "RW": READ | WRITE, "C": {"create"}}

# What `view`, `edit` and `admin` allow in the namespace where they are bound; by group.
IN_NAMESPACE = {
    "": """
        bindings                        R   R   R
        configmaps                      R   RW  RW
        endpoints                       R   R   R
        events                          R   RW  RW
        limitranges                     R   R   R
        namespaces                      R   R   R
        namespaces/status               R   R   R
        persistentvolumeclaims          R   RW  RW
        persistentvolumeclaims/status   R   R   R
        pods                            R   RW  RW
        pods/attach                     -   RW  RW
        pods/eviction                   -   C   C
        pods/exec                       -   RW  RW
        pods/log                        R   R   R
        pods/portforward                -   RW  RW
        pods/proxy                      -   RW  RW
        pods/status                     R   R   R
        replicationcontrollers          R   RW  RW
        replicationcontrollers/scale    R   RW  RW
        replicationcontrollers/status   R   R   R
        resourcequotas                  R   R   R
        resourcequotas/status           R   R   R
        secrets                         -   RW  RW
        serviceaccounts                 R   RW  RW
        serviceaccounts/token           -   C   C
        services                        R   RW  RW
        services/proxy                  -   RW  RW
        services/status                 R   R   R""",
    "apps": """
        controllerrevisions             R   R   R
        daemonsets                      R   RW  RW
        daemonsets/status               R   R   R
        deployments                     R   RW  RW
        deployments/scale               R   RW  RW
        deployments/status              R   R   R
        replicasets                     R   RW  RW
        replicasets/scale               R   RW  RW
        replicasets/status              R   R   R
        statefulsets                    R   RW  RW
        statefulsets/scale              R   RW  RW
        statefulsets/status             R   R   R""",
    "authorization.k8s.io": """
        localsubjectaccessreviews       -   -   C""",
    "autoscaling": """
        horizontalpodautoscalers        R   RW  RW
        horizontalpodautoscalers/status R   R   R""",
    "batch": """
        cronjobs                        R   RW  RW
        cronjobs/status                 R   R   R
        jobs                            R   RW  RW
        jobs/status                     R   R   R""",
    "coordination.k8s.io": """
        leases                          -   RW  RW""",
    "discovery.k8s.io": """
        endpointslices                  R   R   R""",
    "events.k8s.io": """
        events                          R   RW  RW""",
    "metrics.k8s.io": """
        pods                            R   R   R""",
    "networking.k8s.io": """
        ingresses                       R   RW  RW
        ingresses/status                R   R   R
        networkpolicies                 R   RW  RW""",
    "policy": """
        poddisruptionbudgets            R   RW  RW
        poddisruptionbudgets/status     R   R   R""",
    "rbac.authorization.k8s.io": """
        rolebindings                    -   -   RW
        roles                           -   -   RW""",
    "resource.k8s.io": """
        resourceclaims                  R   RW  RW
        resourceclaims/status           R   R   R
        resourceclaimtemplates          R   RW  RW""",
    # Not Kubernetes' own: as Argo Rollouts' roles have it, and Skerry's.
    "argoproj.io": """
        analysisruns                    R   RW  RW
        analysistemplates               R   RW  RW
        rollouts                        R   RW  RW
        rollouts/scale                  R   RW  RW
        rollouts/status                 R   RW  RW""",
    "gateway.networking.k8s.io": """
        backendtlspolicies              R   RW  RW
        gateways                        R   RW  RW
        grpcroutes                      R   RW  RW
        httproutes                      R   RW  RW
        listenersets                    R   RW  RW
        referencegrants                 R   RW  RW
        tcproutes                       R   RW  RW
        tlsroutes                       R   RW  RW
        udproutes                       R   RW  RW""",
    "skerry.io": """
        applications                    R   RW  RW
        backupschedules                 R   RW  RW
        sources                         R   RW  RW""",
    "snapshot.storage.k8s.io": """
        volumesnapshots                 R   RW  RW""",
    "autoscaling.k8s.io": """
        verticalpodautoscalers          R   RW  RW""",
    "security.istio.io": """
        authorizationpolicies           R   RW  RW""",
    "keda.sh": """
        scaledobjects                   R   R   R""",
}
# Everybody who says who he is may ask what he may do.
SELF = {("authorization.k8s.io", "selfsubjectaccessreviews"), ("authorization.k8s.io", "selfsubjectrulesreviews"), ("authentication.k8s.io", "selfsubjectreviews")}
# What a node may do to things that have nothing to do with it, as far as the authoriser goes.
NODE = {
    ("", "services"): READ, ("", "events"): {"create", "update", "patch"}, ("events.k8s.io", "events"): {"create", "update", "patch"},
    ("", "pods"): {"create", "delete"}, ("", "pods/status"): {"update", "patch"}, ("", "pods/eviction"): {"create"},  # NodeRestriction: its own
    ("", "nodes"): {"create"}, ("authentication.k8s.io", "tokenreviews"): {"create"},
    ("authorization.k8s.io", "subjectaccessreviews"): {"create"}, ("authorization.k8s.io", "localsubjectaccessreviews"): {"create"},
    ("certificates.k8s.io", "certificatesigningrequests"): READ | {"create"}, ("storage.k8s.io", "csidrivers"): READ,
    ("certificates.k8s.io", "clustertrustbundles"): READ, ("certificates.k8s.io", "podcertificaterequests"): {"create"},
    ("storage.k8s.io", "csinodes"): {"create"}, ("node.k8s.io", "runtimeclasses"): READ,
}  # and ("resource.k8s.io", "resourceslices"): {"create"}, which stays closed: drivers write them, with accounts of their own
# An agent of Skerry is kubelet, service proxy, DNS server, ingress and network policy engine in one, and reads what these need.
NODE_READS_MORE = {("", "nodes"), ("", "namespaces"), ("", "endpoints"), ("discovery.k8s.io", "endpointslices"), ("networking.k8s.io", "networkpolicies"),
                   ("skerry.io", "networkidentities"), ("policy.networking.k8s.io", "adminnetworkpolicies"), ("policy.networking.k8s.io", "baselineadminnetworkpolicies"),
                   ("networking.k8s.io", "ingresses")}
# Kubernetes' authoriser lets these pass and leaves the rest to NodeRestriction; so what counts is the answer to a real request, below.
NODE_DECIDED_LATER = {("", "nodes", "update"), ("", "nodes", "patch"), ("", "nodes/status", "update"), ("", "nodes/status", "patch")}

s = Server()
tls = s.dir + "/data/server/tls/"
wire = http.client.HTTPSConnection(s.host, s.port, context=s.context((tls + "client-admin.crt", tls + "client-admin.key")))


def admin(method, path, body=None):
    wire.request(method, path, body=json.dumps(body) if body else None, headers={"Content-Type": "application/json"})
    return json.loads(wire.getresponse().read())


def may(who, verb, group, resource, ns="", name=""):
    resource, _, sub = resource.partition("/")
    what = {"verb": verb, "group": group, "version": "*", "resource": resource, "subresource": sub, "namespace": ns, "name": name}
    answer = admin("POST", "/apis/authorization.k8s.io/v1/subjectaccessreviews", {"spec": {**who, "resourceAttributes": what}})
    return answer["status"]["allowed"]


def user(name, *groups):
    return {"user": name, "groups": list(groups) or ["system:authenticated"]}


def everything():
    """(group, resource or resource/subresource, namespaced) of all that discovery tells."""
    found = {}
    places = [("", "/api/v1")] + [(g["name"], "/apis/" + v["groupVersion"]) for g in admin("GET", "/apis")["groups"] for v in g["versions"]]
    for group, path in places:
        for r in admin("GET", path)["resources"]:
            found[(group, r["name"])] = r["namespaced"]
    return [(g, r, n) for (g, r), n in sorted(found.items())]


def compare(title, who, kinds, expected, verbs=VERBS, ns="a", skip=()):
    wrong = []
    for group, resource, namespaced in kinds:
        wanted = expected(group, resource)
        # A namespace is in itself: whoever is bound there may read it.
        place = {"ns": ns, "name": ns} if resource.split("/")[0] == "namespaces" and not group else {"ns": ns if namespaced else "", "name": ""}
        for verb in verbs:
            if (group, resource, verb) not in skip and may(who, verb, group, resource, **place) != (verb in wanted):
                wrong.append("%s %s %s%s" % ("may not" if verb in wanted else "may", verb, resource, "." + group if group else ""))
    check(not wrong, title + (": " + ", ".join(wrong[:20]) + (" and %d more" % (len(wrong) - 20) if len(wrong) > 20 else "") if wrong else ""))


for ns in ("a", "b"):
    s.namespace(ns)
for role in ("view", "edit", "admin"):
    s.must("POST", "/apis/rbac.authorization.k8s.io/v1/namespaces/a/rolebindings", {
        "metadata": {"name": role}, "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": role},
        "subjects": [{"apiGroup": "rbac.authorization.k8s.io", "kind": "User", "name": role + "er"}]})

kinds = everything()
table = {(g, line.split()[0]): line.split()[1:] for g, text in IN_NAMESPACE.items() for line in text.strip().splitlines()}
known = {(g, r) for g, r, _ in kinds}
check(len(kinds) > 100, "the server tells of %d kinds and subresources" % len(kinds))
missing = sorted(set(table) - known - {("", "bindings")})
check(not missing, "it has all that the table names" + (": not %s" % missing if missing else ""))

nothing = lambda group, resource: set()
own = lambda group, resource: {"create"} if (group, resource) in SELF else set()
compare("anonymous may do nothing", user("system:anonymous", "system:unauthenticated"), kinds, nothing)
compare("somebody who is known and has no role may ask what he may do", user("nobody"), kinds, own)
compare("so may a pod's default account, which also reads trust bundles",
        user("system:serviceaccount:a:default", "system:serviceaccounts", "system:serviceaccounts:a", "system:authenticated"), kinds,
        lambda group, resource: READ if resource == "clustertrustbundles" else own(group, resource))
for column, role in enumerate(("view", "edit", "admin")):
    allowed = lambda group, resource: CODES[table[(group, resource)][column]] if (group, resource) in table else own(group, resource)
    compare("%s in its namespace" % role, user(role + "er"), kinds, allowed)
    compare("%s has nothing in another" % role, user(role + "er"), kinds, own, verbs=("get", "create"), ns="b")
check(may(user("editer"), "impersonate", "", "serviceaccounts", "a", "x") and not may(user("viewer"), "impersonate", "", "serviceaccounts", "a", "x"),
      "edit may act as the accounts of its namespace, view may not")
for verb in ("bind", "escalate"):
    check(not may(user("adminer"), verb, "rbac.authorization.k8s.io", "roles", "a", "x"), "admin may not %s roles beyond its own rights" % verb)

# ---- paths that are no resources
for path, anonymous, known_user in (("/healthz", 1, 1), ("/livez", 1, 1), ("/readyz", 1, 1), ("/version", 1, 1), ("/api", 0, 1), ("/apis", 0, 1),
                                    ("/openapi/v2", 0, 1), ("/metrics", 0, 0), ("/debug/pprof", 0, 0), ("/logs", 0, 0)):
    answers = [admin("POST", "/apis/authorization.k8s.io/v1/subjectaccessreviews", {"spec": {**who, "nonResourceAttributes": {"verb": "get", "path": path}}})["status"]["allowed"]
               for who in (user("system:anonymous", "system:unauthenticated"), user("nobody"))]
    check(answers == [bool(anonymous), bool(known_user)], "GET %s: anonymous %s, authenticated %s" % (path, *("yes" if a else "no" for a in answers)))

# ---- nodes
node = user("system:node:n1", "system:nodes", "system:authenticated")


def of_node(group, resource):
    return NODE.get((group, resource), set()) | own(group, resource) | (READ if (group, resource) in NODE_READS_MORE else set())


compare("a node and what has nothing to do with it", node, kinds, of_node, skip=NODE_DECIDED_LATER)

for n in ("1", "2"):
    for kind in ("secrets", "configmaps"):
        s.must("POST", "/api/v1/namespaces/a/" + kind, {"metadata": {"name": "of-n" + n}})
    s.must("POST", "/api/v1/namespaces/a/serviceaccounts", {"metadata": {"name": "of-n" + n}})
    s.must("POST", "/api/v1/namespaces/a/pods", {"metadata": {"name": "on-n" + n}, "spec": {
        "nodeName": "n" + n, "serviceAccountName": "of-n" + n, "containers": [{"name": "c", "image": "x", "envFrom": [{"configMapRef": {"name": "of-n" + n}}]}],
        "volumes": [{"name": "s", "secret": {"secretName": "of-n" + n}}]}})
code, answer, cert = s.join("n1")
check(code == 200, "node n1 joins")
for n in ("n1", "n2"):
    s.admin("POST", "/api/v1/nodes", {"metadata": {"name": n}})
    s.admin("POST", "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases", {"metadata": {"name": n}, "spec": {"holderIdentity": n}})
merge = {"Content-Type": "application/merge-patch+json"}
pod_token = lambda n: {"spec": {"boundObjectRef": {"apiVersion": "v1", "kind": "Pod", "name": "on-" + n, "uid": s.admin("GET", "/api/v1/namespaces/a/pods/on-" + n)[1]["metadata"]["uid"]}}}
core = "/api/v1/namespaces/a/"
for what, method, path, body in (
        ("read the secret of a pod", "GET", core + "secrets/of-%s", None),
        ("read the ConfigMap of a pod", "GET", core + "configmaps/of-%s", None),
        ("read a pod", "GET", core + "pods/on-%s", None),
        ("list the pods", "GET", "/api/v1/pods?fieldSelector=spec.nodeName%%3D%s", None),
        ("report a pod's status", "PATCH", core + "pods/on-%s/status", {"status": {"phase": "Running"}}),
        ("get a token for a pod", "POST", core + "serviceaccounts/of-%s/token", pod_token),
        ("report its status", "PATCH", "/api/v1/nodes/%s/status", {"status": {"nodeInfo": {"architecture": "x"}}}),
        ("change its annotations", "PATCH", "/api/v1/nodes/%s", {"metadata": {"annotations": {"a": "b"}}}),
        ("renew its lease", "PATCH", "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/%s", {"spec": {"leaseDurationSeconds": 40}}),
        ("evict a pod", "POST", core + "pods/on-%s/eviction", lambda n: {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "on-" + n}})):
    codes = []
    for n in ("n1", "n2"):
        sent = body(n) if callable(body) else body
        codes.append(s.call(method, path % n, sent and json.dumps(sent), cert=cert, headers=merge if method == "PATCH" else {"Content-Type": "application/json"})[0])
    check(codes[0] // 100 == 2 and codes[1] == 403, "a node may %s: of its own %d, of another's %d" % (what, *codes))
for what, method, path, body in (("list all secrets", "GET", "/api/v1/secrets", None), ("list all pods", "GET", "/api/v1/pods", None),
                                 ("delete itself", "DELETE", "/api/v1/nodes/n1", None),
                                 ("make itself a control plane", "PATCH", "/api/v1/nodes/n1", {"metadata": {"labels": {"node-role.kubernetes.io/control-plane": ""}}}),
                                 ("make a pod that is no mirror", "POST", core + "pods", {"metadata": {"name": "x"}, "spec": {"nodeName": "n1", "containers": [{"name": "c", "image": "x"}]}})):
    code = s.call(method, path, body and json.dumps(body), cert=cert, headers=merge if method == "PATCH" else {"Content-Type": "application/json"})[0]
    check(code == 403, "a node may not %s: %d" % (what, code))
done()
