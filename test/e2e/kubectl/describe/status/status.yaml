apiVersion: v1
kind: Pod
metadata: {namespace: describe, name: rich}
status:
  phase: Running
  hostIP: 192.0.2.77
  podIP: 10.5.0.9
  podIPs: [{ip: 10.5.0.9}, {ip: "fd05::9"}]
  startTime: "2025-03-04T05:06:07Z"
  reason: Because
  message: of something
  nominatedNodeName: other
  conditions:
  - {type: Ready, status: "True"}
  - {type: example.org/ready, status: "False"}
  - {type: PodScheduled, status: "True"}
  initContainerStatuses:
  - name: prepare
    image: busybox:1
    imageID: sha256:1
    containerID: containerd://1
    ready: true
    restartCount: 0
    state: {terminated: {exitCode: 0, reason: Completed, startedAt: "2025-03-04T05:06:08Z", finishedAt: "2025-03-04T05:06:09Z", containerID: containerd://1}}
  - name: sidecar
    image: busybox:2
    imageID: ""
    ready: false
    restartCount: 2
    state: {waiting: {reason: CrashLoopBackOff, message: "no"}}
    lastState: {terminated: {exitCode: 137, signal: 9, reason: OOMKilled, message: too much, startedAt: "2025-03-04T05:06:08Z", finishedAt: "2025-03-04T05:06:09Z"}}
  containerStatuses:
  - name: main
    image: nginx:1.27
    imageID: sha256:2
    containerID: containerd://2
    ready: true
    restartCount: 1
    state: {running: {startedAt: "2025-03-04T05:06:10Z"}}
    lastState: {terminated: {exitCode: 1, startedAt: null, finishedAt: "2025-03-04T05:06:09Z"}}
    resources: {requests: {cpu: 500m, memory: 100Mi}, limits: {cpu: "3", memory: 1Gi}}
    allocatedResources: {cpu: 300m, memory: 256Mi}
  - name: second
    image: busybox
    imageID: sha256:3
    ready: false
    restartCount: 0
    state: {}
---
apiVersion: v1
kind: Pod
metadata: {namespace: describe, name: owned}
status: {phase: Running, hostIP: 192.0.2.77}
---
apiVersion: v1
kind: Node
metadata: {name: ghost}
status:
  addresses: [{type: InternalIP, address: 192.0.2.77}, {type: Hostname, address: ghost}]
  capacity: {cpu: "4", memory: 8Gi, pods: "110", ephemeral-storage: 100Gi, hugepages-2Mi: "0", hugepages-1Gi: 2Gi, example.org/gpu: "2"}
  allocatable: {cpu: 3900m, memory: 8000000Ki, pods: "110", ephemeral-storage: 90G, hugepages-2Mi: "0", hugepages-1Gi: 2Gi, example.org/gpu: "2"}
  nodeInfo: {machineID: m, systemUUID: s, bootID: b, kernelVersion: "6.1", osImage: Debian, operatingSystem: linux, architecture: amd64, containerRuntimeVersion: "skerry://1", kubeletVersion: v1.36.0, kubeProxyVersion: ""}
  conditions:
  - {type: MemoryPressure, status: "False", lastHeartbeatTime: "2025-01-01T00:00:00Z", lastTransitionTime: "2024-01-01T00:00:00Z", reason: Enough, message: there is memory}
  - {type: Ready, status: "True", lastTransitionTime: "2024-01-01T00:00:00Z", reason: KubeletReady, message: it is ready}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {namespace: describe, name: rich}
status:
  currentReplicas: 3
  desiredReplicas: 4
  currentMetrics:
  - {type: Resource, resource: {name: cpu, current: {averageUtilization: 55, averageValue: 110m}}}
  - {type: Resource, resource: {name: memory, current: {averageValue: 80Mi}}}
  - {type: ContainerResource, containerResource: {name: cpu, container: c, current: {averageUtilization: 5, averageValue: 10m}}}
  - {type: ContainerResource, containerResource: {name: memory, container: c, current: {averageValue: 500M}}}
  - {type: Pods, pods: {metric: {name: requests_per_second}, current: {averageValue: 9500m}}}
  - {type: Object, object: {metric: {name: hits}, describedObject: {apiVersion: v1, kind: Service, name: web}, current: {value: 9k}}}
  - {type: Object, object: {metric: {name: hits}, describedObject: {apiVersion: v1, kind: Service, name: web}, current: {averageValue: 400m, value: "1"}}}
  - {type: External, external: {metric: {name: queue}, current: {value: "20"}}}
  conditions:
  - {type: AbleToScale, status: "True", reason: ReadyForNewScale, message: recommended size matches current size, lastTransitionTime: "2025-01-01T00:00:00Z"}
  - {type: ScalingLimited, status: "False", lastTransitionTime: "2025-01-01T00:00:00Z"}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {namespace: describe, name: data}
status:
  phase: Bound
  accessModes: [ReadWriteOnce, ReadWriteMany]
  capacity: {storage: 2Gi}
  conditions:
  - {type: Resizing, status: "True", lastProbeTime: null, lastTransitionTime: "2025-01-01T00:00:00Z", reason: Why, message: so}
---
apiVersion: v1
kind: Service
metadata: {namespace: describe, name: balanced}
status:
  loadBalancer: {ingress: [{ip: 192.0.2.9, ipMode: VIP}, {ip: 192.0.2.10}, {hostname: lb.example.org}]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {namespace: describe, name: site}
status:
  loadBalancer: {ingress: [{ip: 192.0.2.9}, {hostname: lb.example.org}, {ip: 192.0.2.1}]}
---
apiVersion: batch/v1
kind: CronJob
metadata: {namespace: describe, name: nightly}
status:
  lastScheduleTime: "2025-05-06T03:00:00Z"
  active: [{apiVersion: batch/v1, kind: Job, namespace: describe, name: nightly-1}, {apiVersion: batch/v1, kind: Job, namespace: describe, name: nightly-2}]
