#!/usr/bin/env python3
"""Which certificate a host gets if several could serve it."""
import contextlib

from shop import Shop, check, done, rule


def shown(host):
    with contextlib.suppress(OSError):
        return s.secure(host).sock.getpeercert(True)
    return None


s = Shop()
s.pod("web")
certificates = {name: s.certificate(name) for name in ("any", "wildcard", "exact")}
hosts = {"other.test": "any", "*.shop.test": "wildcard", "till.shop.test": "exact"}
s.ingress("all", "web", rules=[rule(host, "web") for host in hosts], tls=[
    {"hosts": ["other.test"]}, {"secretName": "any"}, {"secretName": "wildcard", "hosts": ["*.shop.test"]}, {"secretName": "exact", "hosts": ["till.shop.test"]}])
for host, name in hosts.items():
    s.until(f"{host} gets the closest entry of spec.tls", lambda: shown(host.replace("*", "a")) == certificates[name])
s.pod("app")
s.ingress("bare", "app", host="app.shop.test", path="/app")
s.serves("app.shop.test", status=404)
check(shown("app.shop.test") == certificates["wildcard"], "a host without a certificate gets that of its wildcard")
done()
