"""A CSI driver whose volumes are directories, with its registrar, for a pod. It refuses calls that come out of order, and
writes each call of the node into /data/calls.

    csi_driver.py SOCKET_AS_THE_NODE_SEES_IT
"""
import json, os, shutil, signal, stat, subprocess, sys

from rpc import Package, Refusal, registration, serve

NAME, ZONE = "folders.example.com", "folders.example.com/zone"
api = Package(
    "csi.v1", Empty="", Id="volume_id=1", Number="value=1:int32", Size="bytes=1:int64", Map="entries=1:{string}",
    Mount="fs_type=1 mount_flags=2:[string] volume_mount_group=3", Capability="block=1:Empty mount=2:Mount access_mode=3:Number",
    Ability="rpc=1:Number", Abilities="capabilities=1:[Ability]", Info="node_id=1 max_volumes_per_node=2:int64 accessible_topology=3:Map",
    Source="snapshot=1:Id", Create="name=1 volume_content_source=6:Source", Snapshot="volume_id=1 name=2", Undo="volume_id=1 where=2",
    Stage="volume_id=1 publish_context=2:{string} staging=3 capability=4:Capability secrets=5:{string} volume_context=6:{string}",
    Publish="volume_id=1 publish_context=2:{string} staging=3 target=4 capability=5:Capability readonly=6:bool secrets=7:{string} volume_context=8:{string}",
    Expand="volume_id=1 path=2 capacity_range=3:Size staging=4 capability=5:Capability secrets=6:{string}")


def require(holds, why):
    if not holds:
        raise Refusal("FAILED_PRECONDITION", why)


def folder(request):
    return "/data/" + request["volume_id"]


def mounted(path):
    return any(line.split()[4] == path for line in open("/proc/self/mountinfo"))


def bind(source, target):
    if not mounted(target):
        subprocess.run(["/bin/busybox", "mount", "--bind", source, target], check=True)


def unbind(request):
    if mounted(request["where"]):
        subprocess.run(["/bin/busybox", "umount", request["where"]], check=True)


def create(request):
    os.makedirs("/data/" + request["name"], exist_ok=True)
    if "volume_content_source" in request:
        shutil.copytree(folder(request["volume_content_source"]["snapshot"]), "/data/" + request["name"], dirs_exist_ok=True)


def attach(request):
    open(folder(request) + "@" + request["where"], "w").close()
    return {"entries": {"lun": "7"}}


def detach(request):
    os.remove(folder(request) + "@" + request["where"])


def stage(request):
    require(os.path.exists(folder(request) + "@box") and request.get("publish_context") == {"lun": "7"}, "it is not attached")
    bind(folder(request), request["staging"])


def unstage(request):
    require(not os.path.exists("/data/stuck"), "it is stuck")
    require(os.path.exists(folder(request) + "@box"), "it has been detached already")
    unbind(request)


def publish(request):
    require("refuse" not in request["volume_context"], "100 % refused")
    inline = request["volume_context"]["csi.storage.k8s.io/ephemeral"] == "true"
    require(inline or mounted(request["staging"]), "it is not staged")
    if "block" in request["capability"]:
        if not os.path.exists(request["target"]):
            os.mknod(request["target"], stat.S_IFBLK | 0o600, os.makedev(7, 234))
        return
    for path in folder(request), request["target"]:
        os.makedirs(path, exist_ok=True)
    bind(request.get("staging", folder(request)), request["target"])


def unpublish(request):
    require(not os.path.exists("/data/busy"), "it is busy")
    unbind(request)


def noted(verb, kind, function):
    def answer(request):
        function(request)
        with open("/data/calls", "a") as calls:
            calls.write(json.dumps({"verb": verb, **request}) + "\n")
    return kind, "Empty", answer


CONTROLLER = dict(
    CreateVolume=("Create", "Empty", create), DeleteVolume=("Id", "Empty", lambda r: shutil.rmtree(folder(r), ignore_errors=True)),
    CreateSnapshot=("Snapshot", "Empty", lambda r: create({"name": r["name"], "volume_content_source": {"snapshot": r}})),
    ControllerPublishVolume=("Undo", "Map", attach), ControllerUnpublishVolume=noted("detach", "Undo", detach))
NODE = dict(
    NodeGetInfo=("Empty", "Info", lambda _: {"node_id": "box", "max_volumes_per_node": 9, "accessible_topology": {"entries": {ZONE: "shop"}}}),
    NodeGetCapabilities=("Empty", "Abilities", lambda _: {"capabilities": [{"rpc": {"value": value}} for value in (1, 3, 5)]}),
    NodeStageVolume=noted("stage", "Stage", stage), NodeUnstageVolume=noted("unstage", "Undo", unstage),
    NodePublishVolume=noted("publish", "Publish", publish), NodeUnpublishVolume=noted("unpublish", "Undo", unpublish),
    NodeExpandVolume=noted("expand", "Expand", lambda r: require(mounted(r["path"]), "it is not published")))

if __name__ == "__main__":
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
    health = Package("grpc.health.v1", Question="service=1", Answer="status=1:int32")
    servers = [serve("/csi/csi.sock", api.service("Controller", **CONTROLLER), api.service("Node", **NODE)),
               serve("/registration/reg.sock", registration("CSIPlugin", NAME, sys.argv[1], ["1.0.0"])),
               serve("0.0.0.0:9898", health.service("Health", Check=("Question", "Answer", lambda q: {"status": 1 if q == {"service": "csi"} else 2})))]
    signal.sigwait([signal.SIGTERM])
    for server in servers:
        server.stop(0).wait()
