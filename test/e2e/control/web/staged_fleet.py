"""Sites and their Fleet as a hub writes them, by the hub's own definitions, in a server that is no hub."""
import concurrent.futures, random
from browser import *

API = "/apis/skerry.io/v1/"
DEFINITIONS = os.path.dirname(os.path.abspath(__file__)) + "/../../../../embedded/definitions/"
TOWNS = {"berlin": (52.5, 13.4), "paris": (48.8, 2.3), "madrid": (40.4, -3.7), "milan": (45.6, 9.2), "oslo": (60.2, 10.7), "leeds": (53.6, -1.6),
         "warsaw": (52.2, 21), "vienna": (48.2, 16.4), "sofia": (42.7, 23.3), "tampere": (61.5, 23.8)}
OLD, NEW = "main@sha1:" + "5e1c09ab" * 5, "main@sha1:" + "b72f4d10" * 5


def define(server, plural):
    """Without the subresource, so that an object is made with its status."""
    with open(DEFINITIONS + plural + ".skerry.io.yaml") as file:
        text = file.read().replace("subresources: {status: {}}", "")
    server.must("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", text, headers={"Content-Type": "application/yaml"})
    poll(lambda: server.admin("GET", API + plural)[0] == 200)


def site(i):
    town, dice = list(TOWNS)[i % len(TOWNS)], random.Random(i)
    state = "Degraded" if i == 7 else "Offline" if i % 97 == 1 else "Held" if i % 410 == 2 else "Progressing" if i % 30 == 3 else "Healthy"
    status = {"state": state, "wave": "canary" if i < 20 else "early" if i % 10 == 3 else "rest", "revision": NEW if i < 20 else OLD,
              "seen": time.strftime("%FT%TZ", time.gmtime(time.time() - dice.randrange(9000))), "nodes": [{"name": "box-1", "ready": True}]}
    if state == "Degraded":
        status.update(message="till: 0 of 1 pods are ready", pods={"total": 12, "ready": 11},
                      troubles=[{"namespace": "shop", "name": "till-0", "reason": "CrashLoopBackOff"}],
                      applications={"total": 5, "healthy": 4, "others": [{"name": "till", "state": "Degraded"}]})
    return {"apiVersion": "skerry.io/v1", "kind": "Site", "metadata": {"name": "%s-%04d" % (town, i), "labels": {"town": town}}, "status": status,
            "spec": {"location": dict(zip(("latitude", "longitude"), (round(dice.gauss(x, 0.5), 3) for x in TOWNS[town])))}}


def stage(server, count):
    define(server, "sites")
    define(server, "fleets")
    tls = server.dir + "/data/server/tls/client-admin"

    def create(first):
        connection = http.client.HTTPSConnection(server.host, server.port, context=server.context((tls + ".crt", tls + ".key")))
        for i in range(first, count, 8):
            connection.request("POST", API + "sites", json.dumps(site(i)).encode(), {"Content-Type": "application/json"})
            answer = connection.getresponse()
            text = answer.read()
            assert answer.status == 201, text

    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        list(pool.map(create, range(8)))
    server.must("POST", API + "fleets", {"apiVersion": "skerry.io/v1", "kind": "Fleet", "metadata": {"name": "default"}, "spec": {}, "status": {
        "state": "Progressing", "revision": NEW, "stableRevision": OLD, "waves": [
            {"name": "canary", "sites": 20, "updated": 20, "healthy": 19, "degraded": 1},
            {"name": "early", "sites": count // 10, "updated": count // 12, "healthy": count // 20}, {"name": "rest", "sites": count * 9 // 10 - 20}]}})
