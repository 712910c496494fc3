#!/usr/bin/env python3
"""A namespace that asks for a Pod Security Standard gets it: from people, from controllers, and from kubectl debug."""
from lib import Server, check, done
import time

s = Server("--pod-security", "warn=baseline", "--pod-security-exempt", "namespace=free")
ENFORCE = "pod-security.kubernetes.io/enforce"
s.namespace("locked", {ENFORCE: "restricted"})
s.namespace("free", {ENFORCE: "restricted"})
s.namespace("plain")
BAD = {"hostPID": True, "containers": [{"name": "c", "image": "x", "securityContext": {"privileged": True}}], "volumes": [{"name": "h", "hostPath": {"path": "/"}}]}
GOOD = {"securityContext": {"runAsNonRoot": True, "seccompProfile": {"type": "RuntimeDefault"}},
        "containers": [{"name": "c", "image": "x", "securityContext": {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}}}]}


def pod(ns, name, spec):
    return s.admin("POST", "/api/v1/namespaces/%s/pods" % ns, {"metadata": {"name": name}, "spec": spec})


def warnings():
    return " ".join(s.last_headers.get_all("Warning") or [])


code, answer = pod("locked", "root", BAD)
check(code == 403 and answer["message"] == (
    'pods "root" is forbidden: violates PodSecurity "restricted:latest": host namespaces (hostPID=true), privileged (container "c" must not set '
    'securityContext.privileged=true), allowPrivilegeEscalation != false (container "c" must set securityContext.allowPrivilegeEscalation=false), '
    'unrestricted capabilities (container "c" must set securityContext.capabilities.drop=["ALL"]), restricted volume types (volume "h" uses restricted '
    'volume type "hostPath"), runAsNonRoot != true (pod or container "c" must set securityContext.runAsNonRoot=true), seccompProfile (pod or container '
    '"c" must set securityContext.seccompProfile.type to "RuntimeDefault" or "Localhost")'), "refused: %s" % answer.get("message"))
check(pod("locked", "good", GOOD)[0] == 201, "a pod that keeps the standard is made")
check(pod("free", "root", BAD)[0] == 201, "an exempt namespace takes all")
check(pod("plain", "root", BAD)[0] == 201 and "would violate PodSecurity" in warnings(), "the cluster's default warns")

debug = {"spec": {"ephemeralContainers": [{"name": "d", "image": "x", "securityContext": {"privileged": True}}]}}
code, _ = s.admin("PATCH", "/api/v1/namespaces/locked/pods/good/ephemeralcontainers", debug, headers={"Content-Type": "application/strategic-merge-patch+json"})
check(code == 403, "no way in by an ephemeral container: %d" % code)

code, _ = s.admin("POST", "/apis/apps/v1/namespaces/locked/deployments", {"metadata": {"name": "d"}, "spec": {
    "selector": {"matchLabels": {"a": "d"}}, "template": {"metadata": {"labels": {"a": "d"}}, "spec": BAD}}})
check(code == 201 and "would violate PodSecurity" in warnings(), "a Deployment is taken with a warning: %d" % code)
found = ""
for _ in range(1000):
    found = " ".join(e["message"] for e in s.admin("GET", "/api/v1/namespaces/locked/events")[1]["items"] if e["reason"] == "FailedCreate")
    if found:
        break
    time.sleep(0.02)
check("violates PodSecurity" in found, "and its ReplicaSet says why there are no pods")

patch = {"Content-Type": "application/merge-patch+json"}
code, _ = s.admin("PATCH", "/api/v1/namespaces/plain", {"metadata": {"labels": {ENFORCE: "baseline"}}}, headers=patch)
check(code == 200 and "existing pods in namespace" in warnings() and "root: " in warnings(), "a stricter label tells of the pods that are there")
code, answer = s.admin("PATCH", "/api/v1/namespaces/plain", {"metadata": {"labels": {ENFORCE: "strict"}}}, headers=patch)
check(code == 422 and "must be one of privileged, baseline, restricted" in answer["message"], "a label that makes no sense is refused: %d" % code)
done()
