#!/usr/bin/env python3
"""A site's telemetry reaches the hub's backends under the site's name, and waits in the site while the hub is away."""
import http.client
import ssl

from fleet import Hub, Site, config_map

from lib import check, done
from lib.telemetry import FAST, OTLP_URL, REMOTE_WRITE_URL, Collector, Prometheus, fault, pod
from lib.workloads import CORE

hub = Hub({"fleet.yaml": "applications: [{name: shop, path: shop}]", "shop/a.yaml": config_map("a", "1")})
collector, prometheus = Collector(), Prometheus()
site = Site(hub, "oslo", hub.token("oslo"), "--telemetry-otlp-url=hub", "--telemetry-remote-write-url=hub", "--telemetry-label=skerry_site=forged",
            *FAST, node=True)
site.wait_node()
site.until("a pod writes a line", lambda: site.must("POST", CORE + "pods", pod("till", "echo early")))
site.until("a hub without a backend is reported", lambda: "a hub that has a telemetry backend" in fault(site, "oslo"))

hub.stop()
hub.argv += ["--telemetry-otlp-url", OTLP_URL, "--telemetry-remote-write-url", REMOTE_WRITE_URL]
hub.start()
site.until("the line arrives once it has one", lambda: collector.lines_of("till") == [b"early"])
check(collector.having("k8s.pod.name", "till")[0].attributes["skerry.site"] == "oslo", "with the site's name")
site.until("samples arrive with the name that the hub knows", lambda: prometheus.value('node_memory_working_set_bytes{skerry_site="oslo"}'))
site.until("the fault ends", lambda: not fault(site, "oslo"))

collector.key = "changed"
site.must("POST", CORE + "pods", pod("scale", "echo late"))
site.until("the node hears what the backend answers", lambda: "the backend answers 401" in fault(site, "oslo"))
collector.key = None
site.until("and has kept the line", lambda: collector.lines_of("scale") == [b"late"])

check(site.call("POST", "/v1-skerry/telemetry/logs", {}, token=site.account_token())[0] == 403, "a pod may not use the route")
context = ssl.create_default_context()
context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
stranger = http.client.HTTPSConnection("127.0.0.1", 7443, context=context, timeout=60)
stranger.request("POST", "/telemetry/logs", b"x", {"Site-Name": "oslo", "Site-Telemetry-Token": "0" * 32})
check(stranger.getresponse().status == 403, "and the hub refuses a wrong token")
done()
