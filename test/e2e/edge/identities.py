"""What the tests of docs/operate/certificates-and-tokens.md share."""
import os, sys
sys.path.insert(1, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../control/servers"))
from servers import *

YEAR = 365 * 86400


def claim_path(node):
    return "/api/v1/namespaces/kube-system/secrets/%s.node-password.skerry" % node.name


def claim(server, node):
    return server.must("GET", claim_path(node))["metadata"].get("annotations", {})


def kept(node, name="identity.json"):
    with open(node.data + "/agent/" + name) as f:
        return json.load(f)


def said(machine, text):
    with open(machine.log, errors="replace") as f:
        return f.read().count(text)


def renewals(server, node):
    """How often it has got certificates by its key."""
    return said(server, "skerry:node-key:%s got certificates" % node.name)


def restart(machine, *flags, ahead=None, **options):
    """With these flags and no others; `ahead`: seconds by which its clock is wrong."""
    machine.stop()
    if ahead is not None:
        options["executable"] = SKERRY + "-other-clock"
    machine.set_up(machine.kind, *flags, **options)
    machine.argv = ["env", "SKERRY_CLOCK_AHEAD=%d" % (ahead or 0), *machine.argv]
    machine.start()


def serves(lan, server, node, what):
    """The node writes to the server, and the server reaches the node."""
    name = "m" + secrets.token_hex(4)
    pod = {"metadata": {"name": name}, "spec": {"nodeName": node.name, "automountServiceAccountToken": False,
                                                "containers": [{"name": "c", "image": "absent", "imagePullPolicy": "Never"}]}}
    poll(lambda: server.ask("POST", PODS, pod)[0] in (201, 409))

    def both_ways():
        code, now = server.ask("GET", PODS + "/" + name)
        return code == 200 and now["status"].get("containerStatuses") and server.ask("GET", NODES + "/%s/proxy/healthz" % node.name)[0] == 200
    lan.until(what, both_ways)
    server.ask("DELETE", PODS + "/" + name + "?gracePeriodSeconds=0")


def certificate_days(pem):
    """From now until it ends."""
    end = sh("openssl", "x509", "-noout", "-enddate", input=pem).stdout.strip().split("=")[1]
    return round((ssl.cert_time_to_seconds(end) - time.time()) / 86400)
