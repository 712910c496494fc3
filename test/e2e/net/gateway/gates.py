"""A server with objects of the Gateway API."""
import os, sys
sys.path.insert(1, os.path.dirname(os.path.abspath(__file__)) + "/../ingress")
from shop import *

GROUP = "gateway.networking.k8s.io"


def path_of(kind, name=None, ns="default"):
    plural = {"GatewayClass": "gatewayclasses", "BackendTLSPolicy": "backendtlspolicies"}.get(kind, kind.lower() + "s")
    return "/apis/%s/v1/%s%s%s" % (GROUP, "" if kind == "GatewayClass" else "namespaces/%s/" % ns, plural, "/" + name if name else "")


def reasons(holder):
    """Its conditions: the reason of each, after a "!" where it is False."""
    return {c["type"]: "!" * (c["status"] == "False") + c["reason"] for c in holder.get("conditions", [])}


def listener(name, protocol="HTTP", port=80, certificate=None, **more):
    return {"name": name, "protocol": protocol, "port": port, **({"tls": {"certificateRefs": [{"name": certificate}]}} if certificate else {}), **more}


def to(service, port=80, **more):
    return {"name": service, "port": port, **more}


def at(path, *backends, kind="PathPrefix", match={}, **more):
    return {"matches": [{"path": {"type": kind, "value": path}, **match}], "backendRefs": [to(b) if isinstance(b, str) else b for b in backends], **more}


class Gates(Shop):
    def explain(self):
        return self.kubectl("get", "gateway-api,services,endpointslices", "-A", "-o", "yaml", check=False)[-12000:] + self.tail(3000)

    def make(self, kind, name, ns="default", **spec):
        return self.must("POST", path_of(kind, ns=ns), {"apiVersion": GROUP + "/v1", "kind": kind, "metadata": {"name": name}, "spec": spec})

    def gateway(self, name, *listeners, ns="default", **spec):
        self.make("Gateway", name, ns, **{"gatewayClassName": "skerry", "listeners": list(listeners) or [listener("http")], **spec})

    def route(self, name, gateway, *rules, kind="HTTPRoute", ns="default", section=None, **spec):
        parent = {"name": gateway, "namespace": "default", **({"sectionName": section} if section else {})}
        self.make(kind, name, ns, parentRefs=[parent], rules=list(rules), **spec)

    def status(self, kind, name, ns="default"):
        return self.must("GET", path_of(kind, name, ns)).get("status", {})

    def has(self, kind, name, ns="default", part=None, **wanted):
        """Waits for these conditions: of the object, of its first parent or ancestor, or of the listener `part`."""
        def holds():
            now = self.must("GET", path_of(kind, name, ns))
            holder = now.get("status", {})
            holder = (holder.get("parents") or holder.get("ancestors") or [holder])[0]
            if part:
                holder = next((one for one in holder.get("listeners", []) if one["name"] == part), {})
            current = all(c.get("observedGeneration") == now["metadata"]["generation"] for c in holder.get("conditions", []))
            return current and wanted.items() <= reasons(holder).items() and holder
        return self.until("%s %s%s: %s" % (kind, name, " " + part if part else "", wanted), holds)

    def address(self, name, ns="default"):
        return self.has("Gateway", name, ns, Programmed="Programmed")["addresses"][0]["value"]

    def cluster_address(self, name):
        self.address(name)
        return self.must("GET", CORE + "services/gateway-" + name)["spec"]["clusterIP"]

    def answers(self, address, host, path, pod, **more):
        """Waits until that pod answers, or, for a number, until that is the status."""
        def holds():
            answer = get(address, host, path, **more)
            return (answer.status == pod if isinstance(pod, int) else answer.said.get("pod") == pod) and answer
        return self.until("%s%s %s: %s" % (host, path, " ".join(more), pod), holds)


def get(address, host, path="/", port=80, source=None, tls=None, **more):
    connection = http.client.HTTPConnection(address, port, timeout=20, source_address=source and (source, 0))
    try:
        if tls:
            connection.sock = tls.wrap_socket(socket.create_connection((address, 443), timeout=20), server_hostname=host)
        return ask(host, path, over=connection, **more)
    except OSError:
        return Unanswered
    finally:
        connection.close()
