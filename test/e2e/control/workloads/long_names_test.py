#!/usr/bin/env python3
"""Workloads get their pods although their names leave no room for a hash."""
from lib import Server, check, done, poll

server = Server()
template = {"metadata": {"labels": {"app": "a"}}, "spec": {"containers": [{"name": "c", "image": "skerry.local/busybox:1"}]}}
for resource, name in [("statefulsets", "s" * 60 + "1"), ("statefulsets", "s" * 60 + "2"), ("deployments", "d" * 253)]:
    server.must("POST", "/apis/apps/v1/namespaces/default/" + resource,
                {"metadata": {"name": name}, "spec": {"selector": {"matchLabels": {"app": "a"}}, "template": template}})
check(poll(lambda: len(server.must("GET", "/api/v1/namespaces/default/pods")["items"]) == 3), "each has its pod")
done()
