#!/usr/bin/env python3
"""`kubectl apply` of the last release ($LAST) and of this version has the same result with a server of either."""
import json
import os

from compatibility.machines import CURRENT
from lib import Lan, check, done, sh

VERSIONS = {"last": os.environ["LAST"], "current": CURRENT}
BUDGETS = "/apis/policy/v1/namespaces/default/poddisruptionbudgets/"

lan = Lan()
for server_version, server_executable in VERSIONS.items():
    server = lan.machine().run("server", executable=server_executable)
    for name, client in VERSIONS.items():
        for labels in {"a": "1"}, {"a": "1", "b": "2"}, {"a": "3", "b": "2"}, {"b": "2"}:
            budget = {"apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": {"name": name},
                      "spec": {"minAvailable": 1, "selector": {"matchLabels": labels}}}
            sh(*server.command("apply", "-f", "-", client=(client, "kubectl")), input=json.dumps(budget))
            found = server.must("GET", BUDGETS + name)["spec"]["selector"]["matchLabels"]
            check(found == labels, f"the {name} client and the {server_version} server: the selector {labels} is stored as {found}")
done()
