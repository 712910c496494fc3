#!/usr/bin/env python3
"""Admission policies as an administrator writes them, with the stock kubectl: what is refused, warned of and changed, and who may write them."""
import os, subprocess, sys, time
from lib import Server, check, done

KUBECTL = os.path.join(os.environ.get("TEST_TOOLS", "build/test-tools"), "bin/kubectl-1.36")
s = Server()
GROUP = "/apis/admissionregistration.k8s.io/v1/"


def kubectl(*argv, text=""):
    r = subprocess.run([KUBECTL, "--kubeconfig", s.kubeconfig, *argv], input=text, capture_output=True, text=True, timeout=120)
    return r.returncode, r.stdout + r.stderr


def apply(text):
    return kubectl("apply", "-f", "-", text=text)


def must_apply(text):
    code, said = apply(text)
    if code != 0:
        raise RuntimeError(said)
    return said


def deployment(name, replicas, image="nginx:1"):
    return """
apiVersion: apps/v1
kind: Deployment
metadata: {name: %s, namespace: shop}
spec:
  replicas: %d
  selector: {matchLabels: {app: %s}}
  template:
    metadata: {labels: {app: %s}}
    spec: {containers: [{name: main, image: "%s"}]}
""" % (name, replicas, name, name, image)


must_apply("""
apiVersion: v1
kind: Namespace
metadata: {name: shop, labels: {checked: "true"}}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: limits, namespace: shop}
data: {most: "3"}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: replicas.example.com}
spec:
  paramKind: {apiVersion: v1, kind: ConfigMap}
  matchConstraints:
    resourceRules: [{apiGroups: [apps], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [deployments]}]
  matchConditions: [{name: not-free, expression: "!object.metadata.name.startsWith('free')"}]
  variables:
  - {name: most, expression: "int(params.data.most)"}
  - {name: tooMany, expression: "object.spec.replicas > variables.most"}
  validations:
  - expression: "!variables.tooMany"
    messageExpression: "'at most ' + string(variables.most) + ' in ' + namespaceObject.metadata.name"
  - expression: "object.spec.template.spec.containers.all(c, !c.image.endsWith(':latest'))"
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: shop}
spec:
  policyName: replicas.example.com
  paramRef: {name: limits, parameterNotFoundAction: Deny}
  validationActions: [Deny]
  matchResources: {namespaceSelector: {matchLabels: {checked: "true"}}}
""")

code, said = apply(deployment("big", 4))
check(code != 0 and said.strip() == """The deployments "big" is invalid: : ValidatingAdmissionPolicy 'replicas.example.com' with binding 'shop' denied request: at most 3 in shop""",
      "too many replicas are refused in the policy's words: " + said.strip())
code, said = apply(deployment("late", 1, "nginx:latest"))
check(code != 0 and "denied request: failed expression: object.spec.template.spec.containers.all(c, !c.image.endsWith(':latest'))" in said,
      "an expression without a message is told itself")
check(apply(deployment("free-1", 9))[0] == 0, "what no match condition means is let through")
check(apply(deployment("small", 3))[0] == 0, "what keeps the policy is made")
code, said = kubectl("-n", "shop", "scale", "deployment", "small", "--replicas=5")
check(code == 0, "a scale is another resource, which the policy does not name: " + said.strip())
must_apply("{apiVersion: v1, kind: ConfigMap, metadata: {name: limits, namespace: shop}, data: {most: '9'}}")
check(apply(deployment("big", 4))[0] == 0, "a changed parameter holds at once")
kubectl("-n", "shop", "delete", "configmap", "limits")
code, said = apply(deployment("none", 1))
check(code != 0 and "failed to configure binding: no params found for policy binding with `Deny` parameterNotFoundAction" in said, "without its parameter nothing is made")
kubectl("patch", "validatingadmissionpolicybinding", "shop", "--type=merge", "-p", '{"spec":{"paramRef":{"parameterNotFoundAction":"Allow"}}}')
check(apply(deployment("none", 1))[0] == 0, "unless the binding allows that")

# ---- warnings, and what is wrong with a policy
must_apply("""
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: confused}
spec:
  matchConstraints:
    resourceRules: [{apiGroups: [apps], apiVersions: [v1], operations: [CREATE], resources: [deployments]}]
  validations: [{expression: "object.spec.replicas > '1'", messageExpression: "'got ' + object.spec.replicas"}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: confused}
spec: {policyName: confused, validationActions: [Warn, Audit]}
""")
status = {}
for _ in range(3000):
    status = s.must("GET", GROUP + "validatingadmissionpolicies/confused").get("status", {})
    if "typeChecking" in status:
        break
    time.sleep(0.02)
warnings = status.get("typeChecking", {}).get("expressionWarnings", [])
check([w["fieldRef"] for w in warnings] == ["spec.validations[0].expression", "spec.validations[0].messageExpression"] and
      "apps/v1, Kind=Deployment: ERROR" in warnings[0]["warning"] and "found no matching overload for '_>_' applied to '(int, string)'" in warnings[0]["warning"],
      "the policy's status says what is wrong with its types: %s" % warnings)
code, said = apply(deployment("warned", 1))
check(code == 0 and "Warning: Validation failed for ValidatingAdmissionPolicy 'confused' with binding 'confused': expression 'object.spec.replicas > '1'' resulted in error: no such overload" in said,
      "a binding may only warn: " + said.strip())
kubectl("delete", "validatingadmissionpolicy", "confused")
code, said = apply("""
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: wrong}
spec:
  matchConstraints:
    resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]
  validations: [{expression: "object.metadata.name"}, {expression: "params.x == 1"}]
""")
check(code != 0 and "spec.validations[0].expression: Invalid value: \"object.metadata.name\": must evaluate to bool but got dyn" in said and
      "undeclared reference to 'params'" in said, "expressions are checked when they are written: " + said.strip())

# ---- changes
must_apply("""
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata: {name: sidecar}
spec:
  matchConstraints:
    resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]
  matchConditions: [{name: once, expression: "!object.spec.initContainers.exists(c, c.name == 'mesh')"}]
  failurePolicy: Fail
  reinvocationPolicy: IfNeeded
  mutations:
  - patchType: ApplyConfiguration
    applyConfiguration:
      expression: >
        Object{spec: Object.spec{initContainers: [
          Object.spec.initContainers{name: "mesh", image: "mesh:1", restartPolicy: "Always"}]}}
  - patchType: JSONPatch
    jsonPatch:
      expression: >
        [JSONPatch{op: "add", path: "/metadata/labels/" + jsonpatch.escapeKey("example.com/mesh"), value: "yes"}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata: {name: sidecar}
spec: {policyName: sidecar, matchResources: {namespaceSelector: {matchLabels: {checked: "true"}}}}
""")
pod = {"metadata": {"name": "p", "labels": {"a": "b"}}, "spec": {"initContainers": [{"name": "first", "image": "x"}], "containers": [{"name": "c", "image": "x"}]}}
code, made = s.admin("POST", "/api/v1/namespaces/shop/pods", pod)
check(code == 201 and [c["name"] for c in made["spec"]["initContainers"]] == ["first", "mesh"] and
      made["spec"]["initContainers"][1]["terminationMessagePolicy"] == "File" and made["metadata"]["labels"] == {"a": "b", "example.com/mesh": "yes"},
      "a sidecar is merged into the pod, with its defaults: %s %s" % (code, made.get("message", "")))
code, made = s.admin("POST", "/api/v1/namespaces/default/pods", dict(pod, metadata={"name": "p"}))
check(code == 201 and len(made["spec"]["initContainers"]) == 1, "elsewhere it is not")

# ---- nobody reads by a policy what he may not read
s.must("POST", "/apis/rbac.authorization.k8s.io/v1/clusterroles", {"metadata": {"name": "policies"}, "rules": [
    {"apiGroups": ["admissionregistration.k8s.io"], "resources": ["*"], "verbs": ["*"]}]})
s.must("POST", "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", {"metadata": {"name": "policies"}, "roleRef": {
    "apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "policies"}, "subjects": [{"kind": "ServiceAccount", "name": "default", "namespace": "shop"}]})
token = s.must("POST", "/api/v1/namespaces/shop/serviceaccounts/default/token", {"spec": {}})["status"]["token"]
spy = {"metadata": {"name": "spy"}, "spec": {
    "paramKind": {"apiVersion": "v1", "kind": "Secret"}, "validations": [{"expression": "params == null", "messageExpression": "string(params.data)"}],
    "matchConstraints": {"resourceRules": [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["configmaps"]}]}}}
code, answer = s.call("POST", GROUP + "validatingadmissionpolicies", spy, token=token)
check(code == 422 and 'spec.paramKind: Forbidden: user "system:serviceaccount:shop:default" must have "get" permission on all objects' in answer["message"],
      "a policy over Secrets takes the right to read them: %s" % answer.get("message"))
s.must("POST", GROUP + "validatingadmissionpolicies", spy)
code, answer = s.call("POST", GROUP + "validatingadmissionpolicybindings", {"metadata": {"name": "spy"}, "spec": {
    "policyName": "spy", "validationActions": ["Deny"], "paramRef": {"name": "x", "namespace": "kube-system", "parameterNotFoundAction": "Allow"}}}, token=token)
check(code == 422 and 'does not have "get" permission on the object referenced by paramRef' in answer["message"], "and so does a binding: %s" % answer.get("message"))

# ---- whatever a policy says, it can be mended
must_apply("""
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: never}
spec:
  matchConstraints: {resourceRules: [{apiGroups: ["*"], apiVersions: ["*"], operations: ["*"], resources: ["*"]}]}
  validations: [{expression: "false", message: nothing goes}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: never}
spec: {policyName: never, validationActions: [Deny]}
""")
code, said = kubectl("create", "configmap", "x")
check(code != 0 and "denied request: nothing goes" in said, "a policy may refuse everything: " + said.strip())
check(kubectl("delete", "validatingadmissionpolicy", "never")[0] == 0, "but not its own end")
check(kubectl("create", "configmap", "x")[0] == 0, "after which all goes on")
done()
