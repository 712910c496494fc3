apiVersion: v1
kind: Pod
metadata:
  namespace: describe
  name: plain
spec:
  containers:
  - name: main
    image: busybox
---
apiVersion: v1
kind: Pod
metadata:
  namespace: describe
  name: rich
  labels: {app: rich, tier: back}
  annotations:
    example.org/some: value
    example.org/json: '{"a": [1, 2, 3]}'
spec:
  serviceAccountName: builder
  priorityClassName: important
  nodeName: ghost
  hostname: rich
  nodeSelector: {disk: ssd, zone: a}
  terminationGracePeriodSeconds: 5
  securityContext:
    runAsUser: 1000
    seccompProfile: {type: Localhost, localhostProfile: profiles/a.json}
  readinessGates:
  - conditionType: example.org/ready
  - conditionType: example.org/other
  tolerations:
  - {key: b, operator: Equal, value: "1", effect: NoSchedule}
  - {key: a, operator: Exists}
  - {key: c, operator: Exists, effect: NoExecute, tolerationSeconds: 30}
  - {operator: Exists}
  - {key: d, value: x}
  - {key: e, operator: Exists, effect: PreferNoSchedule}
  topologySpreadConstraints:
  - maxSkew: 1
    topologyKey: zone
    whenUnsatisfiable: DoNotSchedule
    labelSelector:
      matchLabels: {app: rich}
      matchExpressions:
      - {key: tier, operator: In, values: [front, back]}
      - {key: x, operator: NotIn, values: [z]}
      - {key: one, operator: In, values: [only]}
      - {key: b, operator: Exists}
      - {key: c, operator: DoesNotExist}
  - maxSkew: 2
    topologyKey: host
    whenUnsatisfiable: ScheduleAnyway
  affinity:
    nodeAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        nodeSelectorTerms:
        - matchExpressions:
          - {key: disk, operator: In, values: [ssd]}
  initContainers:
  - name: prepare
    image: busybox:1
    command: [sh, -c, "echo one\necho two"]
    args: ["a", "b\nc"]
  - name: sidecar
    image: busybox:2
    restartPolicy: Always
    ports: [{containerPort: 9000}]
  containers:
  - name: main
    image: nginx:1.27
    command: [nginx]
    args: [-g, "daemon off;"]
    ports:
    - {containerPort: 80, name: http}
    - {containerPort: 443, hostPort: 8443, name: https}
    - {containerPort: 53, protocol: UDP}
    resources:
      limits: {cpu: "2", memory: 1Gi, ephemeral-storage: 2Gi}
      requests: {cpu: 250m, memory: 128Mi}
    securityContext:
      seccompProfile: {type: RuntimeDefault}
    livenessProbe:
      httpGet: {path: "/healthz?full=1", port: http, scheme: HTTPS, host: 10.0.0.1}
      initialDelaySeconds: 3
      timeoutSeconds: 2
      periodSeconds: 7
      failureThreshold: 5
    readinessProbe:
      exec: {command: [cat, /tmp/ready]}
      successThreshold: 2
    startupProbe:
      tcpSocket: {port: 80}
    envFrom:
    - configMapRef: {name: settings}
    - prefix: P_
      secretRef: {name: credentials, optional: true}
    - prefix: Q_
      configMapRef: {name: other, optional: true}
    env:
    - {name: PLAIN, value: text}
    - {name: EMPTY}
    - {name: LINES, value: "one\ntwo\nthree"}
    - {name: NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
    - {name: NS, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
    - {name: UID_, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
    - {name: LABEL, valueFrom: {fieldRef: {fieldPath: "metadata.labels['app']"}}}
    - {name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
    - {name: IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
    - {name: CPU, valueFrom: {resourceFieldRef: {resource: limits.cpu}}}
    - {name: CPU_MILLI, valueFrom: {resourceFieldRef: {resource: requests.cpu, divisor: 1m}}}
    - {name: CPU_UP, valueFrom: {resourceFieldRef: {resource: requests.cpu}}}
    - {name: MEMORY, valueFrom: {resourceFieldRef: {resource: limits.memory, divisor: 1Mi}}}
    - {name: STORAGE, valueFrom: {resourceFieldRef: {resource: limits.ephemeral-storage}}}
    - {name: OTHER, valueFrom: {resourceFieldRef: {containerName: second, resource: limits.memory}}}
    - {name: SECRET, valueFrom: {secretKeyRef: {name: credentials, key: user}}}
    - {name: SECRET_OPTIONAL, valueFrom: {secretKeyRef: {name: none, key: x, optional: true}}}
    - {name: MAP, valueFrom: {configMapKeyRef: {name: settings, key: z}}}
    - {name: MAP_OPTIONAL, valueFrom: {configMapKeyRef: {name: none, key: "y", optional: true}}}
    volumeMounts:
    - {name: scratch, mountPath: /scratch}
    - {name: config, mountPath: /etc/config, readOnly: true}
    - {name: config, mountPath: /etc/a.properties, subPath: a.properties}
    volumeDevices:
    - {name: block, devicePath: /dev/xvdb}
    - {name: block2, devicePath: /dev/xvda}
  - name: second
    image: busybox
    resources: {}
    securityContext:
      seccompProfile: {type: Localhost, localhostProfile: b.json}
    env:
    - {name: MEM, valueFrom: {resourceFieldRef: {resource: limits.memory}}}
    - {name: REQ, valueFrom: {resourceFieldRef: {resource: requests.memory}}}
    livenessProbe:
      grpc: {port: 9090, service: health}
    readinessProbe:
      grpc: {port: 9091}
    startupProbe:
      httpGet: {path: "a b/c(d)", port: 8080}
  - name: third
    image: busybox
    ports:
    - {containerPort: 81}
    livenessProbe:
      httpGet: {port: 81, host: "fd00::1", httpHeaders: [{name: X, value: "y"}]}
    volumeDevices:
    - {name: block, devicePath: /dev/c}
  volumes:
  - name: scratch
    emptyDir: {}
  - name: memory
    emptyDir: {medium: Memory, sizeLimit: 64Mi}
  - name: config
    configMap: {name: settings, items: [{key: a.properties, path: a.properties}]}
  - name: config-optional
    configMap: {name: maybe, optional: true}
  - name: secret
    secret: {secretName: credentials}
  - name: secret-optional
    secret: {secretName: maybe, optional: true}
  - name: host
    hostPath: {path: /var/log}
  - name: host-typed
    hostPath: {path: /var/lib/x, type: DirectoryOrCreate}
  - name: claim
    persistentVolumeClaim: {claimName: data, readOnly: true}
  - name: block
    persistentVolumeClaim: {claimName: raw}
  - name: block2
    persistentVolumeClaim: {claimName: raw2}
  - name: all
    projected:
      sources:
      - secret: {name: credentials}
      - configMap: {name: settings, optional: true}
      - downwardAPI: {items: [{path: labels, fieldRef: {fieldPath: metadata.labels}}]}
      - serviceAccountToken: {path: token, expirationSeconds: 7200, audience: api}
      - clusterTrustBundle: {path: ca.pem, name: x, optional: true}
  - name: downward
    downwardAPI:
      items:
      - {path: labels, fieldRef: {fieldPath: metadata.labels}}
      - {path: cpu, resourceFieldRef: {containerName: main, resource: limits.cpu}}
  - name: ephemeral
    ephemeral:
      volumeClaimTemplate:
        metadata: {labels: {x: "y", z: w}, annotations: {note: "1", other: "2"}}
        spec:
          accessModes: [ReadWriteOnce]
          storageClassName: fast
          volumeMode: Filesystem
          resources: {requests: {storage: 1Gi}}
          dataSource: {apiGroup: snapshot.storage.k8s.io, kind: VolumeSnapshot, name: snap}
  - name: ephemeral-plain
    ephemeral:
      volumeClaimTemplate:
        spec:
          accessModes: [ReadWriteOnce]
          resources: {requests: {storage: 1Gi}}
  - name: nfs
    nfs: {server: 10.0.0.5, path: /export, readOnly: true}
  - name: iscsi
    iscsi: {targetPortal: "10.0.0.6:3260", iqn: "iqn.2001-04.com.example:storage", lun: 3, fsType: ext4, portals: ["10.0.0.7", "10.0.0.8"], chapAuthSession: true, secretRef: {name: chap}}
  - name: iscsi-named
    iscsi: {targetPortal: "10.0.0.6:3260", iqn: "iqn.2001-04.com.example:storage", lun: 0, initiatorName: "iqn.2001-04.com.example:me"}
  - name: glusterfs
    glusterfs: {endpoints: gluster, path: vol}
  - name: rbd
    rbd: {monitors: ["10.0.0.9:6789", "10.0.0.10:6789"], image: img, fsType: ext4, secretRef: {name: ceph}}
  - name: cephfs
    cephfs: {monitors: ["10.0.0.9:6789"], path: /a, user: u, secretRef: {name: ceph}}
  - name: cephfs-plain
    cephfs: {monitors: ["10.0.0.9:6789"]}
  - name: cinder
    cinder: {volumeID: v1, fsType: ext4, secretRef: {name: os}}
  - name: fc
    fc: {targetWWNs: ["500a0982991b8dc5", "500a0982991b8dc6"], lun: 2, fsType: ext4}
  - name: fc-plain
    fc: {wwids: ["3600508b400105e210000900000490000"]}
  - name: azure-file
    azureFile: {secretName: az, shareName: sh}
  - name: azure-disk
    azureDisk: {diskName: d, diskURI: "https://x/y.vhd", cachingMode: None, fsType: xfs, kind: Dedicated, readOnly: true}
  - name: vsphere
    vsphereVolume: {volumePath: "[ds] a", storagePolicyName: gold}
  - name: quobyte
    quobyte: {registry: "q:7861", volume: v}
  - name: portworx
    portworxVolume: {volumeID: px}
  - name: scaleio
    scaleIO: {gateway: "https://g", system: s, secretRef: {name: sio}, volumeName: v, protectionDomain: pd, storagePool: sp}
  - name: storageos
    storageos: {volumeName: v, volumeNamespace: nn}
  - name: photon
    photonPersistentDisk: {pdID: p, fsType: ext4}
  - name: flocker
    flocker: {datasetName: d}
  - name: flex
    flexVolume: {driver: example/lvm, fsType: ext4, secretRef: {name: f}, options: {b: "2", a: "1"}}
  - name: git
    gitRepo: {repository: "https://git.example/x.git", revision: main}
  - name: gce
    gcePersistentDisk: {pdName: g, partition: 1}
  - name: aws
    awsElasticBlockStore: {volumeID: vol-1, readOnly: true}
  - name: csi
    csi: {driver: csi.example.org, fsType: ext4, readOnly: true, volumeAttributes: {size: 1Gi, foo: bar}}
  - name: csi-plain
    csi: {driver: csi.example.org}
  - name: image
    image: {reference: "registry.example/data:1", pullPolicy: Always}
---
apiVersion: v1
kind: Pod
metadata: {namespace: describe, name: guaranteed}
spec:
  resources:
    limits: {cpu: "1", memory: 1Gi}
    requests: {cpu: "1", memory: 1Gi}
  containers:
  - name: c
    image: busybox
    resources:
      limits: {cpu: 100m, memory: 64Mi}
---
apiVersion: v1
kind: Pod
metadata:
  namespace: describe
  name: owned
  ownerReferences:
  - {apiVersion: v1, kind: ConfigMap, name: settings, uid: 00000000-0000-0000-0000-000000000001}
  - {apiVersion: apps/v1, kind: ReplicaSet, name: gone, uid: 00000000-0000-0000-0000-000000000002, controller: true}
spec:
  nodeName: ghost
  containers:
  - name: c
    image: busybox
    resources: {requests: {cpu: 100m, memory: 10Mi}, limits: {memory: 20Mi}}
