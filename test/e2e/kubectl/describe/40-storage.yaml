apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: fast, annotations: {storageclass.kubernetes.io/is-default-class: "true", a: b}}
provisioner: example.org/fast
parameters: {type: ssd, iops: "10"}
mountOptions: [noatime, discard]
allowVolumeExpansion: true
reclaimPolicy: Retain
volumeBindingMode: WaitForFirstConsumer
allowedTopologies:
- matchLabelExpressions:
  - {key: zone, values: [a, b]}
  - {key: rack, values: [r1]}
- matchLabelExpressions:
  - {key: zone, values: [c]}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: slow}
provisioner: example.org/slow
---
apiVersion: storage.k8s.io/v1
kind: VolumeAttributesClass
metadata: {name: gold, annotations: {a: b}}
driverName: csi.example.org
parameters: {iops: "3000", throughput: "50"}
---
apiVersion: storage.k8s.io/v1
kind: CSINode
metadata: {name: ghost, labels: {a: b}}
spec:
  drivers:
  - {name: csi.example.org, nodeID: n1, allocatable: {count: 25}, topologyKeys: [zone, rack]}
  - {name: other.example.org, nodeID: n2, topologyKeys: null}
---
apiVersion: storage.k8s.io/v1
kind: CSINode
metadata: {name: bare}
spec: {drivers: []}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {namespace: describe, name: data, labels: {a: b}, annotations: {c: d}}
spec:
  accessModes: [ReadWriteOnce, ReadWriteMany]
  storageClassName: none
  volumeName: bound
  resources: {requests: {storage: 1Gi}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {namespace: describe, name: raw, annotations: {volume.beta.kubernetes.io/storage-class: old}}
spec:
  accessModes: [ReadWriteOncePod]
  volumeMode: Block
  resources: {requests: {storage: 1Gi}}
  dataSource: {kind: PersistentVolumeClaim, name: data}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: host, labels: {a: b}}
spec:
  capacity: {storage: 5Gi}
  accessModes: [ReadWriteOnce, ReadOnlyMany]
  persistentVolumeReclaimPolicy: Retain
  storageClassName: none
  hostPath: {path: /data, type: Directory}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: local}
spec:
  capacity: {storage: 1500M}
  accessModes: [ReadWriteOnce]
  volumeMode: Block
  local: {path: /dev/sdb}
  claimRef: {namespace: describe, name: nobody}
  nodeAffinity:
    required:
      nodeSelectorTerms:
      - matchExpressions:
        - {key: kubernetes.io/hostname, operator: In, values: [ghost, other]}
        - {key: disk, operator: Exists}
        - {key: cores, operator: Gt, values: ["4"]}
      - matchFields:
        - {key: metadata.name, operator: In, values: [ghost]}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: nfs}
spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteMany], nfs: {server: s, path: /p}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: csi}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteMany]
  csi: {driver: csi.example.org, volumeHandle: h, fsType: xfs, readOnly: true, volumeAttributes: {a: b, long: "0123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789"}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: csi-plain}
spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteMany], csi: {driver: csi.example.org, volumeHandle: h}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: iscsi}
spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], iscsi: {targetPortal: "1.2.3.4:3260", iqn: "iqn.2001-04.com.example:s", lun: 1, secretRef: {name: nn, namespace: ns}}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: glusterfs}
spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], glusterfs: {endpoints: e, path: p, endpointsNamespace: ns}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: glusterfs-plain}
spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], glusterfs: {endpoints: e, path: p}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: rbd}
spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], rbd: {monitors: [a, b], image: i, secretRef: {name: nn, namespace: ns}}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: cephfs}
spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], cephfs: {monitors: [a, b]}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: cinder}
spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], cinder: {volumeID: v, secretRef: {name: nn, namespace: ns}}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: fc}
spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], fc: {targetWWNs: [a, b], lun: 0}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: azure-file}
spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], azureFile: {secretName: s, shareName: h, secretNamespace: ns}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: azure-disk}
spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], azureDisk: {diskName: d, diskURI: "https://x/y.vhd", cachingMode: None, fsType: xfs, kind: Dedicated, readOnly: true}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: scaleio}
spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], scaleIO: {gateway: g, system: s, secretRef: {name: nn, namespace: ns}, volumeName: v}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: storageos}
spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], storageos: {volumeName: v, volumeNamespace: nn}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: flex}
spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], flexVolume: {driver: a/b, secretRef: {name: nn, namespace: ns}, options: {x: "y"}}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: flocker}
spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], flocker: {datasetName: d}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: gce}
spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], gcePersistentDisk: {pdName: d}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: aws}
spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], awsElasticBlockStore: {volumeID: d, partition: 2}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: vsphere}
spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], vsphereVolume: {volumePath: d}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: quobyte}
spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], quobyte: {registry: "r:1", volume: v}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: portworx}
spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], portworxVolume: {volumeID: v}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: photon}
spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], photonPersistentDisk: {pdID: v}}
