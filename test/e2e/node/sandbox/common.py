"""What the tests of this folder share beside test/e2e/security's server and pods."""
import os, sys
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../security"))
from lib import *
from lib import poll as until
import pods

PODS = "/api/v1/namespaces/default/pods/"


def kubectl(server, *words):
    return server.kubectl(*words).strip()


def events(server, reason):
    return [e["message"] for e in server.must("GET", "/api/v1/events")["items"] if e["reason"] == reason]
