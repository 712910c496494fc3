apiVersion: v1
kind: Pod
metadata: {name: container-basics}
spec:
  containers: [{name: a, image: a, imagePullPolicy: Never, terminationMessagePolicy: File, terminationMessagePath: /end}]
  initContainers: [{name: other, image: "a:1"}]
_creates:
- spec: {containers: [{name: a, image: " a"}, {name: b, image: "A"}]}
- spec: {containers: [{name: a, image: "A"}, {name: b, image: "a:latest@sha256:0000000000000000000000000000000000000000000000000000000000000000"}, {name: c, image: "host:5000/a"}, {name: d, image: "a:"}]}
- spec: {initContainers: [{name: i, image: a, lifecycle: {}, livenessProbe: {}, readinessProbe: {}, startupProbe: {}}]}
- spec: {initContainers: [{name: i, image: a, restartPolicy: Always, lifecycle: {preStop: {}}, livenessProbe: {}}]}
- spec: {ephemeralContainers: [{name: e, image: a}]}
- spec: {ephemeralContainers: [{name: a, targetContainerName: b, ports: [{containerPort: 1}], resources: {limits: {cpu: 1}}, lifecycle: {}, livenessProbe: {}, volumeMounts: [{name: v, mountPath: /v, subPath: a, subPathExpr: a}]}, {}]}
---
apiVersion: v1
kind: Pod
metadata: {name: container-ports}
spec:
  containers:
  - name: a
    image: a
    ports: [{name: web, containerPort: 80, hostPort: 8080, protocol: UDP, hostIP: 10.0.0.1}]
_vary: ["spec.containers[0].ports"]
_frozen: true
_creates:
- spec: {containers: [{name: a, image: a, ports: [{containerPort: 80}, {containerPort: 80}, {containerPort: 80, protocol: UDP}]}]}
- spec: {containers: [{name: a, image: a, ports: [{containerPort: 80}, {containerPort: 80, hostPort: 80}]}]}
- spec: {containers: [{name: a, image: a, ports: [{containerPort: 80, hostPort: 80, hostIP: 10.0.0.1}, {containerPort: 80, hostPort: 80}, {containerPort: 80, hostPort: 81}]}]}
- spec: {hostNetwork: true}
- spec: {hostNetwork: true, containers: [{name: a, image: a, ports: [{containerPort: 80}]}], initContainers: [{name: b, image: a, ports: [{containerPort: 81, hostPort: 82}]}]}
- spec: {containers: [{name: a, image: a, ports: [{name: p, containerPort: 80}]}, {name: b, image: a, ports: [{name: p, containerPort: 81}]}]}
- spec: {initContainers: [{name: b, image: a}, {name: c, image: a, ports: [{containerPort: 1, hostPort: 1}, {containerPort: 2, hostPort: 1}]}]}
---
apiVersion: v1
kind: Pod
metadata: {name: container-env}
spec:
  containers:
  - name: a
    image: a
    env:
    - {name: A, valueFrom: {fieldRef: {apiVersion: v1, fieldPath: spec.nodeName}}}
    - {name: B, valueFrom: {resourceFieldRef: {resource: limits.cpu, divisor: 1m}}}
    - {name: C, valueFrom: {configMapKeyRef: {name: a, key: a}}}
    envFrom: [{prefix: A_, secretRef: {name: a}}]
_vary: ["spec.containers[0].env", "spec.containers[0].envFrom"]
_frozen: true
_creates:
- spec: {containers: [{name: a, image: a, env: [{name: A=, value: a, valueFrom: {secretKeyRef: {}}}, {name: B, valueFrom: {secretKeyRef: {name: a, key: a}, fieldRef: {fieldPath: status.phase}}}]}]}
- spec: {containers: [{name: a, image: a, env: [{name: A, valueFrom: {fieldRef: {fieldPath: "metadata.labels['-']"}}}, {name: B, valueFrom: {fieldRef: {fieldPath: "spec.a['a']"}}}, {name: C, valueFrom: {fieldRef: {fieldPath: metadata.labels}}}]}]}
- spec: {containers: [{name: a, image: a, env: [{name: A, valueFrom: {fieldRef: {fieldPath: "metadata.annotations['A.b/c']"}}}, {name: B, valueFrom: {fieldRef: {fieldPath: spec.host}}}]}]}
- spec: {containers: [{name: a, image: a, env: [{name: A, valueFrom: {resourceFieldRef: {resource: limits.memory, divisor: 3}}}, {name: B, valueFrom: {resourceFieldRef: {resource: requests.hugepages-2Mi, divisor: 3}}}, {name: C, valueFrom: {resourceFieldRef: {resource: limits.ephemeral-storage, divisor: 3}}}]}]}
- spec: {containers: [{name: a, image: a, env: [{name: A, value: a}, {name: A, value: $(A)b}, {name: B, value: a}, {name: C, value: $(B)}, {name: B, value: b}, {name: C, value: c}]}]}
- spec: {containers: [{name: a, image: a, envFrom: [{prefix: "=", secretRef: {name: a-}, configMapRef: {name: A}}]}]}
---
apiVersion: v1
kind: Pod
metadata: {name: container-resources}
spec:
  resourceClaims: [{name: c, resourceClaimName: c}]
  containers:
  - name: a
    image: a
    resources: {limits: {cpu: 1000m, memory: 1Gi, example.com/gpu: "2", hugepages-2Mi: 4Mi}, requests: {cpu: 500m, example.com/gpu: "2"}, claims: [{name: c, request: r}]}
    resizePolicy: [{resourceName: cpu, restartPolicy: RestartContainer}]
_vary: ["spec.containers[0].resources", "spec.containers[0].resizePolicy"]
_frozen: true
_creates:
- spec: {containers: [{name: a, image: a, resources: {limits: {a: 1, storage: 1, a b: 1, requests.example.com/a: 1, kubernetes.io/a: 100m, pods: 100m, hugepages-a: 1}}}]}
- spec: {containers: [{name: a, image: a, resources: {limits: {cpu: 1u, ephemeral-storage: 100m}, requests: {kubernetes.io/a: 1}}}]}
- spec: {containers: [{name: a, image: a, resources: {claims: [{name: c}, {name: c}, {name: c, request: r}]}}]}
- spec: {containers: [{name: a, image: a, resources: {claims: [{name: c, request: r}, {name: c}]}}]}
- spec: {restartPolicy: Never}
- spec: {resourceClaims: null}
---
apiVersion: v1
kind: Pod
metadata: {name: container-mounts}
spec:
  volumes: [{name: v}, {name: d, persistentVolumeClaim: {claimName: d}}]
  containers:
  - name: a
    image: a
    volumeMounts: [{name: v, mountPath: /v, subPath: a, readOnly: true, recursiveReadOnly: Enabled, mountPropagation: None}]
    volumeDevices: [{name: d, devicePath: /d}]
_vary: ["spec.containers[0].volumeMounts", "spec.containers[0].volumeDevices"]
_frozen: true
_creates:
- spec: {containers: [{name: a, image: a, volumeMounts: [{name: v, mountPath: /v, subPath: a, subPathExpr: /.., mountPropagation: Bidirectional}]}]}
- spec: {containers: [{name: a, image: a, volumeMounts: [{name: v, mountPath: /v}], volumeDevices: [{name: v, devicePath: /v}]}]}
---
apiVersion: v1
kind: Pod
metadata: {name: container-probes}
spec:
  containers:
  - name: a
    image: a
    livenessProbe: {httpGet: {path: /a, port: web, scheme: HTTPS, httpHeaders: [{name: A}]}, initialDelaySeconds: 1, timeoutSeconds: 1, periodSeconds: 1, successThreshold: 1, failureThreshold: 1, terminationGracePeriodSeconds: 1}
    readinessProbe: {grpc: {port: 1}, successThreshold: 2}
    startupProbe: {tcpSocket: {port: 1}}
    lifecycle: {postStart: {exec: {command: [a]}}, preStop: {sleep: {seconds: 1}}}
_vary: ["spec.containers[0].livenessProbe", "spec.containers[0].readinessProbe", "spec.containers[0].startupProbe", "spec.containers[0].lifecycle"]
_frozen: true
_creates:
- spec: {containers: [{name: a, image: a, readinessProbe: {exec: {}, httpGet: {}, tcpSocket: {}, grpc: {}, terminationGracePeriodSeconds: 1}}]}
---
apiVersion: v1
kind: Pod
metadata: {name: container-security}
spec:
  containers:
  - name: a
    image: a
    securityContext: {runAsUser: 1, runAsGroup: 1, procMount: Default, privileged: false, allowPrivilegeEscalation: false, seccompProfile: {type: Localhost, localhostProfile: a}, appArmorProfile: {type: Localhost, localhostProfile: a}}
_vary: ["spec.containers[0].securityContext"]
_frozen: true
_creates:
- spec: {containers: [{name: a, image: a, securityContext: {procMount: Unmasked, allowPrivilegeEscalation: false, capabilities: {add: [CAP_SYS_ADMIN]}}}]}
- spec: {containers: [{name: a, image: a, securityContext: {seccompProfile: {type: Unconfined, localhostProfile: a}, appArmorProfile: {type: Unconfined, localhostProfile: a}}}]}
- spec: {containers: [{name: a, image: a, securityContext: {appArmorProfile: {type: Localhost, localhostProfile: " a"}}}]}
---
apiVersion: v1
kind: Pod
metadata: {name: container-windows}
spec:
  containers:
  - name: a
    image: a
    securityContext: {windowsOptions: {gmsaCredentialSpecName: a, gmsaCredentialSpec: a, runAsUserName: a, hostProcess: false}}
_vary: ["spec.containers[0].securityContext"]
_frozen: true
_creates:
- spec: {containers: [{name: a, image: a, securityContext: {windowsOptions: {runAsUserName: 'a\b\c'}}}]}
- spec: {containers: [{name: a, image: a, securityContext: {windowsOptions: {runAsUserName: '.a*\'}}}]}
- spec: {containers: [{name: a, image: a, securityContext: {windowsOptions: {runAsUserName: 'a.b\. '}}}]}
- spec: {containers: [{name: a, image: a, securityContext: {windowsOptions: {runAsUserName: "a\t"}}}]}
- spec: {os: {name: linux}, securityContext: {windowsOptions: {hostProcess: true}}, initContainers: [{name: b, image: a}]}
---
apiVersion: v1
kind: Pod
metadata: {name: container-pairs}
spec: {containers: [{name: a, image: a}]}
_vary: []
_creates:
- spec: {containers: [{name: a, image: a, env: [{name: A, value: a}, {name: A, value: $(A)}, {name: B, value: a}, {name: B, value: $(B)b}, {name: B, value: $(B)c}]}]}
- spec: {containers: [{name: a, image: a, ports: [{containerPort: 80, hostPort: 80}, {containerPort: 80}]}], initContainers: [{name: b, image: a, ports: [{containerPort: 80}]}]}
- spec: {initContainers: [{name: b, image: a, resizePolicy: [{resourceName: cpu, restartPolicy: RestartContainer}]}]}
- spec: {containers: [{name: a, image: a, volumeMounts: [{name: v, mountPath: /v}]}], volumes: [{name: v, hostPath: {}}]}
- spec: {containers: [{name: a, image: a, ports: [], securityContext: {capabilities: {add: []}}}], ephemeralContainers: [], hostPID: false, hostname: ""}
- spec: {containers: [{name: a, image: a, resources: {requests: {memory: 0.1Gi, cpu: 0.0001}}}]}
- metadata: {annotations: {container.apparmor.security.beta.kubernetes.io/a: unconfined}}
  spec: {containers: [{name: a, image: a, securityContext: {appArmorProfile: {type: Unconfined}}}]}
- metadata: {annotations: {container.apparmor.security.beta.kubernetes.io/a: unconfined}}
  spec: {securityContext: {appArmorProfile: {type: Unconfined}}}
- metadata: {annotations: {kubernetes.io/config.mirror: a}}
  spec: {nodeName: a, resourceClaims: [{name: a, resourceClaimName: a}]}
