# The workload of changes.py. `home` keeps its serial port open, and does not notice when the stick is unplugged.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: home}
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 32Mi}}
---
apiVersion: v1
kind: Pod
metadata: {name: home}
spec:
  hostNetwork: true
  terminationGracePeriodSeconds: 1
  volumes:
  - {name: data, persistentVolumeClaim: {claimName: home}}
  - {name: radio, hostPath: {path: STICK, type: CharDevice}}
  containers:
  - name: home
    image: registry.example.test:5000/shop:v1
    command: [sh, -c, "trap '' HUP; exec 3>/dev/radio; httpd -p 8123; while true; do echo reading >&3; sleep 2; done"]
    securityContext: {privileged: true, runAsUser: 0}
    livenessProbe: {tcpSocket: {port: 8123}, initialDelaySeconds: 10, periodSeconds: 3, timeoutSeconds: 10}
    volumeMounts: [{name: data, mountPath: /data}, {name: radio, mountPath: /dev/radio}]
---
apiVersion: v1
kind: Pod
metadata: {name: client, annotations: {k8s.v1.cni.cncf.io/networks: lan}}
spec:
  terminationGracePeriodSeconds: 1
  containers: [{name: client, image: "registry.example.test:5000/shop:v1", command: [sleep, "86400"]}]
---
apiVersion: k8s.cni.cncf.io/v1
kind: NetworkAttachmentDefinition
metadata: {name: lan}
spec:
  config: '{"cniVersion": "1.0.0", "type": "ipvlan", "master": "UPLINK", "ipam": {"type": "static", "addresses": [{"address": "192.168.77.99/24"}]}}'
