"""What the provisioner, the attacher and the resizer beside a CSI driver do, by the annotations and fields that they go by."""
from csi_driver import CONTROLLER, NAME, api

CLAIMS, VOLUMES, STORAGE = "/api/v1/namespaces/default/persistentvolumeclaims/", "/api/v1/persistentvolumes/", "/apis/storage.k8s.io/v1/"
ATTACHMENTS = STORAGE + "volumeattachments/"


class Sidecars:
    def __init__(self, server, socket):
        self.server, self.socket = server, socket

    def get(self, path):
        return self.server.must("GET", path)

    def all(self, path):
        return {item["metadata"]["name"]: item for item in self.get(path.rstrip("/"))["items"]}

    def patch(self, path, **patch):
        return self.server.must("PATCH", path, patch, headers={"Content-Type": "application/merge-patch+json"})

    def driver(self, method, **request):
        return api.call(self.socket, "Controller/" + method, *CONTROLLER[method][:2], request)

    def on_node(self, node):
        return self.get(STORAGE + "csinodes/" + node)["spec"]["drivers"][0]

    def work(self):
        """All that there is to do now."""
        volumes, attachments = self.all(VOLUMES), self.all(ATTACHMENTS)
        for claim in self.all(CLAIMS).values():
            name, size = "pvc-" + claim["metadata"]["uid"], claim["spec"]["resources"]["requests"]
            if claim["metadata"].get("annotations", {}).get("volume.kubernetes.io/storage-provisioner") == NAME and name not in volumes:
                self.provision(name, claim)
            elif name in volumes and volumes[name]["spec"]["capacity"] != size:
                self.resize(name, claim, size)
        for name, attachment in attachments.items():
            self.attach_or_detach(ATTACHMENTS + name, attachment)
        for name in volumes.keys() - {a["spec"]["source"]["persistentVolumeName"] for a in attachments.values()}:
            if volumes[name]["status"]["phase"] == "Released" and "deletionTimestamp" not in volumes[name]["metadata"]:
                self.driver("DeleteVolume", volume_id=name)
                self.server.must("DELETE", VOLUMES + name)

    def provision(self, name, claim):
        spec, node = claim["spec"], claim["metadata"]["annotations"]["volume.kubernetes.io/selected-node"]
        self.driver("CreateVolume", name=name, volume_content_source=spec.get("dataSourceRef") and {"snapshot": {"volume_id": spec["dataSourceRef"]["name"]}})
        labels = self.get("/api/v1/nodes/" + node)["metadata"]["labels"]
        there = [{"key": key, "operator": "In", "values": [labels[key]]} for key in self.on_node(node)["topologyKeys"]]
        secrets = {"node%sSecretRef" % verb.title(): {"namespace": "kube-system", "name": verb} for verb in ("stage", "publish", "expand")}
        self.server.must("POST", VOLUMES.rstrip("/"), {"metadata": {"name": name, "annotations": {"pv.kubernetes.io/provisioned-by": NAME}}, "spec": {
            **{key: spec[key] for key in ("accessModes", "volumeMode", "storageClassName")}, "capacity": spec["resources"]["requests"],
            "claimRef": {key: claim["metadata"][key] for key in ("namespace", "name", "uid")}, "persistentVolumeReclaimPolicy": "Delete",
            "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": there}]}}, "mountOptions": ["noatime"],
            "csi": {"driver": NAME, "volumeHandle": name, "fsType": "ext4", "volumeAttributes": {"kind": "fast"}, **secrets}}})

    def resize(self, name, claim, size):
        def tell(state, condition):
            self.patch(CLAIMS + claim["metadata"]["name"] + "/status", status={
                "allocatedResources": size, "allocatedResourceStatuses": {"storage": state}, "conditions": [{"type": condition, "status": "True"}]})
        tell("ControllerResizeInProgress", "Resizing")
        self.patch(VOLUMES + name, spec={"capacity": size})
        tell("NodeResizePending", "FileSystemResizePending")

    def attach_or_detach(self, path, attachment):
        spec = attachment["spec"]
        request = {"volume_id": spec["source"]["persistentVolumeName"], "where": self.on_node(spec["nodeName"])["nodeID"]}
        if "deletionTimestamp" in attachment["metadata"]:
            self.driver("ControllerUnpublishVolume", **request)
            self.patch(path, metadata={"finalizers": None})
        elif not attachment["status"]["attached"]:
            self.patch(path, metadata={"finalizers": ["external-attacher/folders-example-com"]})
            self.patch(path + "/status", status={"attached": True, "attachmentMetadata": self.driver("ControllerPublishVolume", **request)["entries"]})
