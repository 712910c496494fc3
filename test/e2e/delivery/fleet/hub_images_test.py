#!/usr/bin/env python3
"""With hub-images, the nodes of a site get a private registry's images from the hub, at the digests that it resolved first."""
import http.client
import json
import random
import ssl
from pathlib import Path
from types import SimpleNamespace

from fleet import Hub, Site
from backups import kubectl
from e2e.edge.registries import Registry, digest, tar_of
from health import deployment
from lib import IP, check, done, own_mounts, temp_dir

own_mounts()


def application(image, script="exec sleep 999"):
    workload = json.loads(deployment("till", script, "Recreate"))
    workload["spec"]["template"]["spec"]["containers"][0] |= {"image": image, "imagePullPolicy": "Always"}
    return {"app/till.yaml": json.dumps(workload)}


def push_image(tag, text):
    return registry.push("till:" + tag, tar_of({"version": text.encode(), "bulk": random.Random(text).randbytes(1 << 20)}))


def runs(text):
    site.until("the pod runs " + text, lambda: kubectl(site, "exec", "deployment/till", "--", "cat", "/version") == text)


def pods():
    return site.must("GET", "/api/v1/namespaces/default/pods")["items"]


def status_at_hub(path, headers):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    connection = http.client.HTTPSConnection(IP, 7443, context=context)
    connection.request("GET", path, headers=headers)
    return connection.getresponse().status


hub = Hub({"fleet.yaml": "applications: [{name: till, path: app}]", "app/till.yaml": "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}"})
registry = Registry(5000, private=True)
first = push_image("1", "first")
settings = Path(temp_dir()) / "registries.yaml"
settings.write_text(json.dumps({"configs": {registry.host: {"auth": {"username": "user", "password": "secret"}}}}))
hub.stop()
hub.argv += ["--hub-images", registry.host, "--insecure-registry", registry.host, "--private-registry", str(settings)]
hub.start()
hub.push(application(first.name))
hub.reaches("Complete")

# The pilot has no node, but its pod shows the digest.
pilot = Site(hub, "pilot", hub.token("pilot"))
pinned = first.name + "@" + first.by_digest.split("@")[1]
pilot.until("a pod gets the digest", lambda: pinned in kubectl(pilot, "get", "pods", "-o", "json"))
pilot.kill()
hub.do("pause", "pilot")

moved = push_image("1", "moved")
hub.stop()
layer = Path(hub.dir, "data/server/hub/images", digest(first.blob))
layer.write_bytes(b"damaged")
hub.start()
hub.until("a restarted hub repairs a damaged layer", lambda: len(registry.downloads(first, SimpleNamespace(host=IP))) == 2 and layer.exists())

site = Site(hub, "oslo", hub.token("oslo"), node=True)
runs("first")
check(pods()[0]["spec"]["containers"][0]["image"] == pinned, "a later site runs the pilot's digest, although the tag has moved")
check(len(registry.downloads(first, SimpleNamespace(host=IP))) == 2, "and the registry is not asked again")
hub.sees("oslo", "Healthy")

hub.push(application(first.name, "exec sleep 997"))
hub.reaches("Complete")
check({pod["spec"]["containers"][0]["image"] for pod in pods()} == {pinned}, "a later commit does not follow the tag")

blob = "/v1-skerry/hub-images/all/blobs/" + digest(first.config)
check(status_at_hub("/images/" + digest(first.config), {"Site-Name": "oslo"}) == 403, "the hub refuses a request without the site's token")
check(site.call("GET", blob, token=site.account_token())[0] == 403, "the site serves images only to nodes")
_, _, agent = site.join("agent")
connection = http.client.HTTPConnection(site.host, site.port)
connection.sock = site.connect(agent)
connection.request("GET", blob, headers={"Range": "bytes=10-"})
response = connection.getresponse()
check((response.status, response.read()) == (206, first.config[10:]), "another node can resume a download")

hub.push(application(registry.host + "/till:2"))
hub.until("a missing image stops the commit", lambda: registry.host + "/till:2" in hub.status().get("message", ""))
check(pods()[0]["spec"]["containers"][0]["image"] == pinned, "which changes no site")
second = push_image("2", "second")
hub.push(application(second.name, "exec sleep 998"))
runs("second")
hub.push(application(moved.name + "@" + moved.by_digest.split("@")[1]))
runs("moved")

hub.stop()
before = pods()[0]["metadata"]["name"]
site.must("DELETE", "/api/v1/namespaces/default/pods/" + before)
site.until("a pod starts from the stored image while the hub is down",
           lambda: [pod for pod in pods() if pod["metadata"]["name"] != before and pod["status"].get("phase") == "Running"])
done()
