apiVersion: v1
kind: Pod
metadata: {name: volume-emptydir}
spec:
  containers: [{name: a, image: a}]
  volumes:
  - name: v
    emptyDir: {medium: Memory, sizeLimit: 1Mi}
_vary: ["spec.volumes[0].emptyDir"]
_frozen: true
---
apiVersion: v1
kind: Pod
metadata: {name: volume-hostpath}
spec:
  containers: [{name: a, image: a}]
  volumes:
  - name: v
    hostPath: {path: /a, type: File}
_vary: ["spec.volumes[0].hostPath"]
_frozen: true
---
apiVersion: v1
kind: Pod
metadata: {name: volume-gitrepo}
spec:
  containers: [{name: a, image: a}]
  volumes:
  - name: v
    gitRepo: {repository: a, directory: a}
_vary: ["spec.volumes[0].gitRepo"]
_frozen: true
---
apiVersion: v1
kind: Pod
metadata: {name: volume-secret}
spec:
  containers: [{name: a, image: a}]
  volumes:
  - name: v
    secret: {secretName: a, defaultMode: 256, items: [{key: a, path: a, mode: 256}]}
_vary: ["spec.volumes[0].secret"]
_frozen: true
_creates:
- spec: {volumes: [{name: v, secret: {secretName: a, items: [{key: a, path: ..a}, {key: a, path: ../a}]}}]}
---
apiVersion: v1
kind: Pod
metadata: {name: volume-configmap}
spec:
  containers: [{name: a, image: a}]
  volumes:
  - name: v
    configMap: {name: a, defaultMode: 256}
_vary: ["spec.volumes[0].configMap"]
_frozen: true
_creates:
- spec: {volumes: [{name: v, configMap: {name: a, items: [{key: a, path: a}, {key: b, path: a/b}, {key: b, path: ab}, {key: c, path: c/d/}, {key: c, path: c}]}}]}
---
apiVersion: v1
kind: Pod
metadata: {name: volume-downwardapi}
spec:
  containers: [{name: a, image: a}]
  volumes:
  - name: v
    downwardAPI: {items: [{path: a, mode: 256, fieldRef: {fieldPath: metadata.labels}}, {path: other, resourceFieldRef: {containerName: a, resource: limits.cpu}}]}
_vary: ["spec.volumes[0].downwardAPI"]
_frozen: true
_creates:
- spec: {volumes: [{name: v, downwardAPI: {items: [{path: a, fieldRef: {fieldPath: spec.nodeName}, resourceFieldRef: {}}]}}]}
---
apiVersion: v1
kind: Pod
metadata: {name: volume-projected}
spec:
  containers: [{name: a, image: a}]
  volumes:
  - name: v
    projected:
      defaultMode: 256
      sources:
      - secret: {name: a, items: [{key: a, path: other}]}
      - configMap: {name: b, items: [{key: a, path: b}]}
      - downwardAPI: {items: [{path: c, fieldRef: {fieldPath: metadata.name}}]}
      - serviceAccountToken: {path: d, expirationSeconds: 600}
_vary: ["spec.volumes[0].projected"]
_frozen: true
_creates:
- spec: {volumes: [{name: v, projected: {sources: [{secret: {name: a}, serviceAccountToken: {path: a, expirationSeconds: 5000000000}}]}}]}
- spec: {volumes: [{name: v, projected: {sources: [{configMap: {name: a, items: [{key: a, path: a}]}}, {downwardAPI: {items: [{path: a/b, fieldRef: {fieldPath: metadata.name}}]}}]}}]}
---
apiVersion: v1
kind: Pod
metadata: {name: volume-persistentvolumeclaim}
spec:
  containers: [{name: a, image: a}]
  volumes:
  - name: v
    persistentVolumeClaim: {claimName: a}
_vary: ["spec.volumes[0].persistentVolumeClaim"]
_frozen: true
---
apiVersion: v1
kind: Pod
metadata: {name: volume-ephemeral}
spec:
  containers: [{name: a, image: a}]
  volumes:
  - name: v
    ephemeral: {volumeClaimTemplate: {metadata: {labels: {a: b}}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}}
_vary: ["spec.volumes[0].ephemeral"]
_frozen: true
_creates:
- spec: {volumes: [{name: v, ephemeral: {volumeClaimTemplate: {metadata: {name: a, finalizers: [a]}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}}}]}
- spec: {volumes: [{name: v, ephemeral: {volumeClaimTemplate: {spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}}}, {name: w, persistentVolumeClaim: {claimName: volume-ephemeral-v}}]}
---
apiVersion: v1
kind: Pod
metadata: {name: volume-csi}
spec:
  containers: [{name: a, image: a}]
  volumes:
  - name: v
    csi: {driver: a.b, nodePublishSecretRef: {name: a}}
_vary: ["spec.volumes[0].csi"]
_frozen: true
---
apiVersion: v1
kind: Pod
metadata: {name: volume-iscsi}
spec:
  containers: [{name: a, image: a}]
  volumes:
  - name: v
    iscsi: {targetPortal: a, iqn: "iqn.2001-04.com.example:a", lun: 1, chapAuthSession: true, secretRef: {name: a}, initiatorName: eui.0123456789abcdef}
_vary: ["spec.volumes[0].iscsi"]
_frozen: true
_creates:
- spec: {volumes: [{name: v, iscsi: {targetPortal: a, iqn: iqn.a, initiatorName: naa.1}}]}
---
apiVersion: v1
kind: Pod
metadata: {name: volume-fc}
spec:
  containers: [{name: a, image: a}]
  volumes:
  - name: v
    fc: {targetWWNs: [a], lun: 1}
_vary: ["spec.volumes[0].fc"]
_frozen: true
_creates:
- spec: {volumes: [{name: v, fc: {targetWWNs: [a], wwids: [a]}}]}
---
apiVersion: v1
kind: Pod
metadata: {name: volume-flocker}
spec:
  containers: [{name: a, image: a}]
  volumes:
  - name: v
    flocker: {datasetName: a}
_vary: ["spec.volumes[0].flocker"]
_frozen: true
_creates:
- spec: {volumes: [{name: v, flocker: {datasetName: a, datasetUUID: a}}]}
---
apiVersion: v1
kind: Pod
metadata: {name: volume-flexvolume}
spec:
  containers: [{name: a, image: a}]
  volumes:
  - name: v
    flexVolume: {driver: a}
_vary: ["spec.volumes[0].flexVolume"]
_frozen: true
_creates:
- spec: {volumes: [{name: v, flexVolume: {driver: a, options: {kubernetes.io/a: a, a.K8s.io/a: a, ak8s.io/a: a}}}]}
---
apiVersion: v1
kind: Pod
metadata: {name: volume-azuredisk}
spec:
  containers: [{name: a, image: a}]
  volumes:
  - name: v
    azureDisk: {diskName: a, diskURI: "https://a", cachingMode: None, kind: Shared}
_vary: ["spec.volumes[0].azureDisk"]
_frozen: true
_creates:
- spec: {volumes: [{name: v, azureDisk: {diskName: a, diskURI: a, kind: Managed}}]}
---
apiVersion: v1
kind: Pod
metadata: {name: volume-gcepersistentdisk}
spec:
  containers: [{name: a, image: a}]
  volumes:
  - name: v
    gcePersistentDisk: {pdName: a, partition: 1}
_vary: ["spec.volumes[0].gcePersistentDisk"]
_frozen: true
---
apiVersion: v1
kind: Pod
metadata: {name: volume-awselasticblockstore}
spec:
  containers: [{name: a, image: a}]
  volumes:
  - name: v
    awsElasticBlockStore: {volumeID: a, partition: 1}
_vary: ["spec.volumes[0].awsElasticBlockStore"]
_frozen: true
---
apiVersion: v1
kind: Pod
metadata: {name: volume-nfs}
spec:
  containers: [{name: a, image: a}]
  volumes:
  - name: v
    nfs: {server: a, path: /a}
_vary: ["spec.volumes[0].nfs"]
_frozen: true
---
apiVersion: v1
kind: Pod
metadata: {name: volume-glusterfs}
spec:
  containers: [{name: a, image: a}]
  volumes:
  - name: v
    glusterfs: {endpoints: a, path: a}
_vary: ["spec.volumes[0].glusterfs"]
_frozen: true
---
apiVersion: v1
kind: Pod
metadata: {name: volume-rbd}
spec:
  containers: [{name: a, image: a}]
  volumes:
  - name: v
    rbd: {monitors: [a], image: a}
_vary: ["spec.volumes[0].rbd"]
_frozen: true
---
apiVersion: v1
kind: Pod
metadata: {name: volume-cinder}
spec:
  containers: [{name: a, image: a}]
  volumes:
  - name: v
    cinder: {volumeID: a, secretRef: {name: a}}
_vary: ["spec.volumes[0].cinder"]
_frozen: true
---
apiVersion: v1
kind: Pod
metadata: {name: volume-cephfs}
spec:
  containers: [{name: a, image: a}]
  volumes:
  - name: v
    cephfs: {monitors: [a]}
_vary: ["spec.volumes[0].cephfs"]
_frozen: true
---
apiVersion: v1
kind: Pod
metadata: {name: volume-azurefile}
spec:
  containers: [{name: a, image: a}]
  volumes:
  - name: v
    azureFile: {secretName: a, shareName: a}
_vary: ["spec.volumes[0].azureFile"]
_frozen: true
---
apiVersion: v1
kind: Pod
metadata: {name: volume-vspherevolume}
spec:
  containers: [{name: a, image: a}]
  volumes:
  - name: v
    vsphereVolume: {volumePath: a}
_vary: ["spec.volumes[0].vsphereVolume"]
_frozen: true
---
apiVersion: v1
kind: Pod
metadata: {name: volume-quobyte}
spec:
  containers: [{name: a, image: a}]
  volumes:
  - name: v
    quobyte: {registry: "a:1,b:2", volume: a, tenant: a}
_vary: ["spec.volumes[0].quobyte"]
_frozen: true
---
apiVersion: v1
kind: Pod
metadata: {name: volume-photonpersistentdisk}
spec:
  containers: [{name: a, image: a}]
  volumes:
  - name: v
    photonPersistentDisk: {pdID: a}
_vary: ["spec.volumes[0].photonPersistentDisk"]
_frozen: true
---
apiVersion: v1
kind: Pod
metadata: {name: volume-portworxvolume}
spec:
  containers: [{name: a, image: a}]
  volumes:
  - name: v
    portworxVolume: {volumeID: a}
_vary: ["spec.volumes[0].portworxVolume"]
_frozen: true
---
apiVersion: v1
kind: Pod
metadata: {name: volume-scaleio}
spec:
  containers: [{name: a, image: a}]
  volumes:
  - name: v
    scaleIO: {gateway: a, system: a, volumeName: a}
_vary: ["spec.volumes[0].scaleIO"]
_frozen: true
---
apiVersion: v1
kind: Pod
metadata: {name: volume-storageos}
spec:
  containers: [{name: a, image: a}]
  volumes:
  - name: v
    storageos: {volumeName: a, volumeNamespace: a, secretRef: {name: a}}
_vary: ["spec.volumes[0].storageos"]
_frozen: true
