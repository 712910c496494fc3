#!/usr/bin/env python3
"""Admission policies see the exec that runs, and their changes and warnings take effect."""
import http.client

import pods
from lib import Server, check, done, poll

GROUP = "/apis/admissionregistration.k8s.io/v1/"
EXEC = "/api/v1/namespaces/default/pods/app/exec?command=true&stdout=true"
UPGRADE = {"Connection": "Upgrade", "Upgrade": "SPDY/3.1", "X-Stream-Protocol-Version": "v4.channel.k8s.io"}
RULES = {"resourceRules": [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CONNECT"], "resources": ["pods/exec"]}]}

s = Server(node=True)
s.wait_node()
token = s.account_token(role="admin")
pods.make(s, "app", pods.shell("sleep 999", name="main"), pods.shell("sleep 999", name="vault"))
s.patch("/api/v1/namespaces/default/pods/app", {"metadata": {"annotations": {"kubectl.kubernetes.io/default-container": "vault"}}})
pods.wait(s, "app", lambda status: status["phase"] == "Running")


def policy(kind, name, spec, **binding):
    s.must("POST", GROUP + kind + "admissionpolicies", {"metadata": {"name": name}, "spec": {"matchConstraints": RULES, **spec}})
    s.must("POST", GROUP + kind + "admissionpolicybindings", {"metadata": {"name": name}, "spec": {"policyName": name, **binding}})


def exec_without_container():
    connection = http.client.HTTPSConnection(s.host, s.port, context=s.context(), timeout=60)
    connection.request("POST", EXEC, headers={"Authorization": "Bearer " + token, **UPGRADE})
    response = connection.getresponse()
    connection.close()
    return response.status, response.getheader("Warning", "")


policy("validating", "warn", {"validations": [{"expression": "false", "message": "exec is recorded"}]}, validationActions=["Warn"])
check(poll(lambda: (answer := exec_without_container())[0] == 101 and "exec is recorded" in answer[1]), "a policy warns about an exec")
policy("validating", "vault", {"validations": [{"expression": "!has(object.container) || object.container != 'vault'"}]}, validationActions=["Deny"])
check(poll(lambda: exec_without_container()[0] == 422), "a policy sees the container that an annotation selects")
policy("mutating", "wrap", {"reinvocationPolicy": "Never", "mutations": [{"patchType": "JSONPatch", "jsonPatch": {
    "expression": "[JSONPatch{op: 'replace', path: '/command', value: ['sh', '-c', 'echo wrapped']}]"}}]})
check(poll(lambda: "wrapped" in s.kubectl("exec", "app", "-c", "main", "--", "true")), "the command that runs is the one that a policy has made")
done()
