#!/usr/bin/env python3
"""The next leader of the hubs has the same digests, although the tag has moved, and serves their images."""
from e2e.edge.registries import Registry, digest, tar_of
from hubs import Hubs, url_of
from lib import Lan, check, done
from releases import documents, job, jobs

lan = Lan()
registry = Registry(5000)
first = registry.push("till:latest", tar_of({"version": b"first"}))
hubs = Hubs(lan, 3, flags=["--hub-images", registry.host, "--insecure-registry", registry.host])
site = hubs.start_site("oslo", ",".join(url_of(hub) for hub in hubs.alive))
hubs.sees("oslo", "Healthy")


def roll_out(name):
    one = job(name)
    one["spec"]["template"]["spec"]["containers"] = [{"name": "till", "image": first.name}]
    hubs.push({f"menu/templates/{name}.yaml": documents(one)})
    lan.until("the site has the commit", lambda: name in jobs(site, "default"))
    hubs.reaches("Complete")
    pins = site.must("GET", "/api/v1/namespaces/kube-system/configmaps/site-images")["data"]["pins"]
    check(first.by_digest.split("@")[1] in pins, f"the tag has its first digest {name} the failover")


roll_out("before")
registry.push("till:latest", tar_of({"version": b"moved"}))
leader = hubs.leader()
leader.kill()
hubs.alive.remove(leader)
roll_out("after")
lan.until("the new leader serves the image", lambda: site.ask("GET", "/v1-skerry/hub-images/all/blobs/" + digest(first.config))[0] == 200)
done()
