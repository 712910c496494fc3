apiVersion: v1
kind: PersistentVolume
metadata: {name: persistent-iscsi}
spec:
  accessModes: [ReadWriteOnce]
  capacity: {storage: 1Gi}
  iscsi: {targetPortal: a, iqn: "iqn.2001-04.com.example:a", lun: 1, chapAuthSession: true, secretRef: {name: a}, initiatorName: eui.0123456789abcdef}
_vary: [spec.iscsi]
_frozen: true
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: persistent-glusterfs}
spec:
  accessModes: [ReadWriteOnce]
  capacity: {storage: 1Gi}
  glusterfs: {endpoints: a, path: a, endpointsNamespace: a}
_vary: [spec.glusterfs]
_frozen: true
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: persistent-cinder}
spec:
  accessModes: [ReadWriteOnce]
  capacity: {storage: 1Gi}
  cinder: {volumeID: a, secretRef: {name: a, namespace: a}}
_vary: [spec.cinder]
_frozen: true
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: persistent-azurefile}
spec:
  accessModes: [ReadWriteOnce]
  capacity: {storage: 1Gi}
  azureFile: {secretName: a, shareName: a, secretNamespace: a}
_vary: [spec.azureFile]
_frozen: true
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: persistent-storageos}
spec:
  accessModes: [ReadWriteOnce]
  capacity: {storage: 1Gi}
  storageos: {volumeName: a, secretRef: {name: a, namespace: a}}
_vary: [spec.storageos]
_frozen: true
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: persistent-cephfs}
spec:
  accessModes: [ReadWriteOnce]
  capacity: {storage: 1Gi}
  cephfs: {monitors: [a]}
_vary: [spec.cephfs]
_frozen: true
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: persistent-rbd}
spec:
  accessModes: [ReadWriteOnce]
  capacity: {storage: 1Gi}
  rbd: {monitors: [a], image: a}
_vary: [spec.rbd]
_frozen: true
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: persistent-csi}
spec:
  accessModes: [ReadWriteOnce]
  capacity: {storage: 1Gi}
  csi: {driver: a, volumeHandle: a, controllerPublishSecretRef: {name: a, namespace: a}}
_vary: [spec.csi]
_frozen: true
_creates:
- spec: {csi: {nodeStageSecretRef: {}, nodePublishSecretRef: {}, controllerExpandSecretRef: {}, nodeExpandSecretRef: {}}}
- spec: {volumeAttributesClassName: ""}
- spec: {volumeAttributesClassName: A}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: persistent-local}
spec:
  accessModes: [ReadWriteOnce]
  capacity: {storage: 1Gi}
  local: {path: /a}
  persistentVolumeReclaimPolicy: Recycle
  storageClassName: a
  volumeMode: Block
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/os, operator: Exists}]}]}}
status: {phase: Available}
_creates:
- spec: {hostPath: {path: /}, nfs: {}, cephfs: {}, csi: {}}
- spec: {accessModes: [ReadWriteOncePod, ReadOnlyMany], capacity: {cpu: 1}, volumeAttributesClassName: a}
- spec: {nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: beta.kubernetes.io/os, operator: Exists}]}]}}}
- metadata: {annotations: {volume.beta.kubernetes.io/storage-class: a, volume.beta.kubernetes.io/mount-options: a}}
- {metadata: {annotations: {volume.beta.kubernetes.io/mount-options: a}}, spec: {local: null, hostPath: {path: /a}}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: claim-pending}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}, selector: {matchLabels: {a: b}}, storageClassName: a, volumeName: a, volumeMode: Block, volumeAttributesClassName: a, dataSourceRef: {apiGroup: a.b, kind: A, name: a}}
_creates:
- spec: {accessModes: [ReadWriteOncePod, ReadOnlyMany]}
- spec: {dataSource: {kind: PersistentVolumeClaim, name: a}}
- spec: {dataSource: {kind: PersistentVolumeClaim, name: a}, dataSourceRef: null}
- spec: {dataSource: {kind: A, name: a}, dataSourceRef: null}
- spec: {dataSourceRef: {namespace: a}}
- metadata: {annotations: {volume.beta.kubernetes.io/storage-class: a}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: claim-bound}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}, volumeAttributesClassName: a}
status: {phase: Bound, capacity: {storage: 500Mi}, allocatedResources: {storage: 1Gi}, allocatedResourceStatuses: {storage: NodeResizePending}, currentVolumeAttributesClassName: a}
_vary: [status]
_frozen: true
_updates:
- spec: {resources: {requests: {storage: 2Gi}}}
- spec: {resources: {requests: {storage: 600Mi}}}
- spec: {resources: {requests: {storage: 500Mi}}}
- spec: {volumeName: a, storageClassName: a, volumeAttributesClassName: b}
- spec: {volumeAttributesClassName: null}
- spec: {volumeAttributesClassName: ""}
- metadata: {annotations: {volume.beta.kubernetes.io/storage-class: a}}
- status: {allocatedResources: {cpu: 1, a b: 1, a.b/c: 1}, allocatedResourceStatuses: {cpu: NodeResizePending}}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: storage-class}
provisioner: a.b/C
parameters: {a: b}
reclaimPolicy: Retain
volumeBindingMode: WaitForFirstConsumer
allowVolumeExpansion: true
allowedTopologies: [{matchLabelExpressions: [{key: beta.kubernetes.io/os, values: [a]}]}]
_creates:
- parameters: {"": a}
---
apiVersion: storage.k8s.io/v1
kind: VolumeAttributesClass
metadata: {name: attributes-class}
driverName: a
parameters: {a: b}
_creates:
- parameters: {"": a}
---
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata: {name: csi-driver}
spec: {attachRequired: false, podInfoOnMount: true, volumeLifecycleModes: [Ephemeral], storageCapacity: true, fsGroupPolicy: File, tokenRequests: [{audience: a, expirationSeconds: 600}], requiresRepublish: true, seLinuxMount: true}
_creates:
- spec: {tokenRequests: [{audience: a, expirationSeconds: 5000000000}]}
---
apiVersion: storage.k8s.io/v1
kind: CSINode
metadata: {name: csi-node}
spec: {drivers: [{name: a, nodeID: a, topologyKeys: [a], allocatable: {count: 1}}]}
---
apiVersion: storage.k8s.io/v1
kind: CSIStorageCapacity
metadata: {name: csi-capacity}
storageClassName: a
nodeTopology: {matchLabels: {beta.kubernetes.io/os: b}}
capacity: 1Gi
maximumVolumeSize: 1Gi
---
apiVersion: storage.k8s.io/v1
kind: VolumeAttachment
metadata: {name: attachment}
spec: {attacher: a, nodeName: a, source: {persistentVolumeName: a}}
status: {attached: true, attachmentMetadata: {a: b}, attachError: {message: a}}
_creates:
- spec: {source: {inlineVolumeSpec: {}}}
- spec: {source: {persistentVolumeName: null, inlineVolumeSpec: {accessModes: [ReadWriteOnce], csi: {driver: a, volumeHandle: a}}}}
- spec: {source: {persistentVolumeName: null, inlineVolumeSpec: {capacity: {storage: 1}, claimRef: {}, storageClassName: a, persistentVolumeReclaimPolicy: Delete, volumeMode: Block, nodeAffinity: {}}}}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: storage-that-grows}
provisioner: a
allowVolumeExpansion: true
_vary: []
_stays: true
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: claim-that-grows}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}, storageClassName: storage-that-grows}
status: {phase: Bound}
_vary: [spec.resources.requests.storage]
