#!/usr/bin/python3
"""A device plugin on Google's gRPC, and pods that use its devices: through restarts, a power cut, and without a server."""
import os, queue, socket, stat

from rig import PODS, Rig, staying
from lib import check, done
import grpc, pods, rpc

API = rpc.Package(
    "v1beta1", Empty="", Register="version=1 endpoint=2 resource_name=3", Options="pre_start_required=1:bool get_preferred_allocation_available=2:bool",
    Numa="ID=1:int64", Topology="nodes=1:[Numa]", Device="ID=1 health=2 topology=3:Topology", Devices="devices=1:[Device]",
    Ids="ids=1:[string]", IdsOfEach="containers=1:[Ids]", Choice="available=1:[string] must_include=2:[string] size=3:int32", Choices="containers=1:[Choice]",
    Mount="container_path=1 host_path=2 read_only=3:bool", Spec="container_path=1 host_path=2 permissions=3", Cdi="name=1",
    Answer="envs=1:{string} mounts=2:[Mount] devices=3:[Spec] annotations=4:{string} cdi_devices=5:[Cdi]", Answers="containers=1:[Answer]")
RESOURCES = rpc.Package("v1", Empty="", Devices="resource=1 ids=2:[string]", Container="name=1 devices=2:[Devices]",
                        Pod="name=1 containers=3:[Container]", Pods="pods=1:[Pod]", All="devices=1:[Devices]")
SCANNER, NODE = "example.com/scanner", "/api/v1/nodes/node-1"

s = Rig()
FOLDER = s.kubelet + "/device-plugins/"
os.makedirs(s.dir + "/firmware")
os.makedirs(s.dir + "/out")
os.mknod(s.dir + "/scanner", stat.S_IFCHR | 0o666, os.makedev(10, 229))  # FUSE: no container may open it by itself


def register(**request):
    try:
        API.call(FOLDER + "kubelet.sock", "Registration/Register", "Register", "Empty", {"version": "v1beta1", "endpoint": "s.sock", "resource_name": SCANNER, **request})
        return "registered"
    except grpc.RpcError as error:
        return error.details()


class Plugin:
    def __init__(self):
        self.news, self.allocated, self.announced, self.jammed = queue.Queue(), [], [], False
        self.tell(sick="")
        self.server = rpc.serve(FOLDER + "s.sock", API.service(
            "DevicePlugin", GetDevicePluginOptions=("Empty", "Options", lambda _: {"pre_start_required": True, "get_preferred_allocation_available": True}),
            ListAndWatch=("Empty", "Devices", self.watch), Allocate=("IdsOfEach", "Answers", self.allocate),
            GetPreferredAllocation=("Choices", "IdsOfEach", lambda r: {"containers": [{"ids": sorted(c["available"])[-c["size"]:]} for c in r["containers"]]}),
            PreStartContainer=("Ids", "Empty", lambda r: self.announced.extend(r["ids"]))))
        s.until("the plugin registers", lambda: register() == "registered")

    def tell(self, sick):
        self.news.put([{"ID": name, "health": "Unhealthy" if name in sick else "Healthy", "topology": {"nodes": [{"ID": 1}]}} for name in "abc"])

    def watch(self, _):
        for devices in iter(self.news.get, None):
            yield {"devices": devices}

    def allocate(self, request):
        if self.jammed:
            raise rpc.Refusal("INTERNAL", "paper jam")
        ids = request["containers"][0]["ids"]
        self.allocated += ids
        return {"containers": [{"envs": {"IDS": "".join(ids), "OWN": "plugin"}, "cdi_devices": [{"name": s.write_cdi("extra", env=["CDI=cdi"])}],
                                "mounts": [{"container_path": "/firmware", "host_path": s.dir + "/firmware", "read_only": True}],
                                "devices": [{"container_path": "/dev/scanner", "host_path": s.dir + "/scanner", "permissions": "r"}]}]}

    def stop(self):
        self.news.put(None)
        self.server.stop(0).wait()


def amounts(name=SCANNER):
    status = s.must("GET", NODE)["status"]
    return status["capacity"].get(name), status["allocatable"].get(name)


def wants(count, name=SCANNER):
    return {"limits": {name: count}}


def starts():
    with open(s.dir + "/out/starts") as f:
        return f.read().split()


def written_by_hand():
    dongle = "example.com/dongle"
    s.patch(NODE + "/status", {"status": {"capacity": {dongle: "2"}}})
    s.until("a resource that is written into a node's capacity becomes allocatable", lambda: amounts(dongle) == ("2", "2"))
    s.pod("greedy", staying("true", resources=wants(3, dongle)), nodeName=s.name)
    s.until("the node refuses who wants more of it", lambda: s.status("greedy").get("reason") == "OutOf" + dongle)
    s.patch(NODE + "/status", {"status": {"capacity": {dongle: None}}})
    s.until("and it goes again", lambda: amounts(dongle) == (None, None))


written_by_hand()
check("is invalid" in register(resource_name="cpu"), "no plugin offers processors")
check("not supported" in register(version="v2"), "nor speaks another version")
check("is not in" in register(endpoint="../../x.sock"), "nor sends the node elsewhere")

plugin = Plugin()
try:
    s.until("its devices are the node's", lambda: amounts() == ("3", "3"))
    script = """echo $IDS >>/out/starts; echo $IDS $OWN $CDI; test -c /dev/scanner && echo node; touch /firmware/x 2>&1 | grep -o Read-only
                (: </dev/scanner) 2>&1 | grep -c permitted; (: >/dev/scanner) 2>&1 | grep -c permitted"""
    s.pod("till", staying(script, resources=wants(1), env=[{"name": "OWN", "value": "pod"}], volumeMounts=[{"name": "out", "mountPath": "/out"}]),
          staying("echo $IDS; ls /dev | grep scanner", name="other"), initContainers=[pods.shell("echo $IDS end", name="init", resources=wants(1))],
          volumes=[{"name": "out", "hostPath": {"path": s.dir + "/out"}}])
    given, lister = s.output("till")[0], s.kubelet + "/pod-resources/kubelet.sock"
    (till,) = [pod for pod in RESOURCES.call(lister, "PodResourcesLister/List", "Empty", "Pods", {})["pods"] if pod["name"] == "till"]
    check({c["name"]: c.get("devices", []) for c in till["containers"]} == {"c": [{"resource": SCANNER, "ids": [given]}], "other": []},
          "the PodResources API names each container's devices")
    check([d["ids"] for d in RESOURCES.call(lister, "PodResourcesLister/GetAllocatableResources", "Empty", "All", {})["devices"]] == [["a"], ["b"], ["c"]],
          "and those of the node")
    said = s.output("till")
    check(said == ["c", "pod", "cdi", "node", "Read-only", "0", "1"], "a container has the preferred device, to read only, with variables and mounts: %s" % said)
    check(s.output("till", "init") == ["c"] and s.output("till", "other") == [], "its init container had the same, its neighbour has none")
    check(plugin.announced == ["c", "c"], "the plugin heard of each start")
    plugin.tell(sick="c")
    s.until("a sick device is not allocatable, and its pod says so", lambda: amounts() == ("3", "2") and s.says("till", "Unhealthy"))

    s.kill()
    s.start()
    s.until("a node that starts removes the plugins' sockets", lambda: not os.path.exists(FOLDER + "s.sock"))
    plugin.stop()
    plugin = Plugin()
    plugin.jammed = True
    s.pod("second", staying("echo $IDS", resources=wants(2)))
    s.until("a plugin's refusal is told", lambda: s.says("second", "paper jam") and "second FailedAllocateDevices" in s.events())
    plugin.jammed = False
    check(s.output("second") == ["ab"] and starts() == ["c"], "what a pod had before kill -9 is still its own")
    s.pod("third", staying("echo $IDS", resources=wants(1)), nodeName=s.name)
    s.until("who comes past the scheduler waits for a device", lambda: s.says("third", "Requested: 1, Available: 0"))
    s.must("DELETE", PODS + "/second")
    check(s.output("third") == ["b"], "and gets one that becomes free")
    plugin.stop()
    s.until("nothing is allocatable without the plugin", lambda: amounts() == ("3", "0"))

    s.lose_power()
    os.remove(s.log)
    os.remove(s.cdi + "/extra.json")
    with socket.create_server(("", s.port)):  # the server cannot start; its node does
        s.start(wait=False)
        s.until("after a power cut and without a server, pods wait for their plugin", lambda: s.tail(100000).count("waiting for the device plugin") == 2)
        check(starts() == ["c"], "and do not start without it")
        plugin = Plugin()
        s.until("then they run with the devices they had, which are allocated anew", lambda: starts() == ["c", "c"] and sorted(plugin.allocated) == ["b", "c", "c"])
    s.stop()
    check(s.process.returncode == 0, "a node stops cleanly while a plugin is connected")
finally:
    plugin.stop()

os.remove(FOLDER + "kubelet.sock")
with socket.create_server(FOLDER + "kubelet.sock", family=socket.AF_UNIX):
    s.start()
    s.until("a kubelet.sock that somebody else serves is left to him", lambda: "another node on this machine serves" in s.tail(100000))
done()
