apiVersion: v1
kind: Pod
metadata: {name: pod-basics}
spec:
  containers: [{name: a, image: a}]
  restartPolicy: Never
  terminationGracePeriodSeconds: 1
  activeDeadlineSeconds: 5
  nodeName: a
  hostname: a
  subdomain: a
  nodeSelector: {a: b}
  imagePullSecrets: [{name: a}]
  readinessGates: [{conditionType: a}]
  os: {name: linux}
  resourceClaims: [{name: a, resourceClaimTemplateName: a}]
  volumes: [{name: a}]
_vary: [spec.restartPolicy, spec.terminationGracePeriodSeconds, spec.activeDeadlineSeconds, spec.nodeName, spec.hostname, spec.subdomain, spec.nodeSelector, spec.imagePullSecrets, spec.readinessGates, spec.os, spec.resourceClaims, spec.volumes]
_frozen: true
_creates:
- spec: {schedulingGates: [{name: a}, {name: a}, {name: "-"}]}
- spec: {resourceClaims: [{name: a, resourceClaimTemplateName: a, resourceClaimName: A}]}
- spec: {volumes: [{name: a, emptyDir: {}, hostPath: {}, secret: {}, configMap: {}, downwardAPI: {}, cephfs: {}, nfs: {}, csi: {}, projected: {}}]}
- spec: {nodeSelector: {beta.kubernetes.io/arch: a, beta.kubernetes.io/os: a, failure-domain.beta.kubernetes.io/region: a, failure-domain.beta.kubernetes.io/zone: a, beta.kubernetes.io/instance-type: a, node-role.kubernetes.io/master: a}}
- metadata: {name: a.b}
- metadata: {annotations: {kubernetes.io/config.mirror: a}}
- metadata: {annotations: {controller.kubernetes.io/pod-deletion-cost: "+1"}}
- metadata: {annotations: {controller.kubernetes.io/pod-deletion-cost: "-5", scheduler.alpha.kubernetes.io/critical-pod: "", security.alpha.kubernetes.io/sysctls: a, security.alpha.kubernetes.io/unsafe-sysctls: a}}
- metadata: {annotations: {scheduler.alpha.kubernetes.io/tolerations: '[{"key": "-"}]'}}
- metadata: {annotations: {seccomp.security.alpha.kubernetes.io/pod: a, container.seccomp.security.alpha.kubernetes.io/a: localhost/../a, container.apparmor.security.beta.kubernetes.io/b: a}}
- metadata: {annotations: {seccomp.security.alpha.kubernetes.io/pod: unconfined, container.seccomp.security.alpha.kubernetes.io/a: docker/default, container.apparmor.security.beta.kubernetes.io/a: localhost/a}}
- {metadata: {annotations: {kubernetes.io/config.mirror: a}}, spec: {nodeName: null, imagePullSecrets: null, resourceClaims: null}}
- metadata: {annotations: {seccomp.security.alpha.kubernetes.io/pod: unconfined, container.seccomp.security.alpha.kubernetes.io/a: localhost/b, container.apparmor.security.beta.kubernetes.io/a: unconfined}}
  spec: {securityContext: {seccompProfile: {type: RuntimeDefault}}, containers: [{name: a, image: a, securityContext: {seccompProfile: {type: Localhost, localhostProfile: a}, appArmorProfile: {type: RuntimeDefault}}}]}
---
apiVersion: v1
kind: Pod
metadata: {name: pod-dns}
spec:
  containers: [{name: a, image: a}]
  dnsPolicy: None
  dnsConfig: {nameservers: [10.0.0.1], searches: [a.b.], options: [{name: a}]}
  hostAliases: [{ip: 10.0.0.1, hostnames: [a]}]
_vary: [spec.dnsPolicy, spec.dnsConfig, spec.hostAliases]
_frozen: true
_creates:
- spec: {dnsConfig: {nameservers: [10.0.0.1, 10.0.0.2, 10.0.0.3, "::1"], searches: [a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a]}}
- spec: {dnsConfig: {nameservers: ["2001:DB8:0::1"], searches: [., _a.b_c]}}
---
apiVersion: v1
kind: Pod
metadata: {name: pod-security}
spec:
  containers: [{name: a, image: a}]
  securityContext: {runAsUser: 1, runAsGroup: 1, fsGroup: 1, supplementalGroups: [1], supplementalGroupsPolicy: Merge, fsGroupChangePolicy: Always, seLinuxChangePolicy: Recursive, sysctls: [{name: net.a, value: a}]}
_vary: [spec.securityContext]
_frozen: true
_creates:
- spec: {hostUsers: false, hostNetwork: true, hostPID: true, hostIPC: true, shareProcessNamespace: true, securityContext: {sysctls: [{name: net/a}, {name: kernel.sem}, {name: kernel.shmmax}, {name: fs.mqueue.a}, {name: kernel.a}]}}
- spec: {hostUsers: false, volumes: [{name: d, persistentVolumeClaim: {claimName: d}}], containers: [{name: a, image: a, volumeDevices: [{name: d, devicePath: /d}]}]}
- spec: {os: {name: windows}, hostUsers: true, hostPID: true, hostIPC: true, shareProcessNamespace: false, resources: {}, securityContext: {seLinuxOptions: {}, seccompProfile: {type: Unconfined}, appArmorProfile: {type: Unconfined}}}
- spec: {os: {name: windows}, securityContext: null, containers: [{name: a, image: a, securityContext: {seLinuxOptions: {}, capabilities: {}, privileged: false, readOnlyRootFilesystem: false, allowPrivilegeEscalation: false, procMount: Default, runAsUser: 1, runAsGroup: 1}}]}
---
apiVersion: v1
kind: Pod
metadata: {name: pod-resources}
spec:
  containers: [{name: a, image: a}]
  resources: {limits: {cpu: "1", memory: 1Gi}, requests: {cpu: 500m}}
_vary: [spec.resources]
_frozen: true
_creates:
- spec: {resources: {limits: {ephemeral-storage: 1, a: 1}, claims: [{name: a}]}}
- spec: {containers: [{name: a, image: a, resources: {limits: {cpu: 2}}}]}
- spec: {containers: [{name: a, image: a, resources: {limits: {memory: 1Mi, hugepages-2Mi: 2Mi}}}]}
- spec: {resources: {limits: {hugepages-2Mi: 2Mi}}, containers: [{name: a, image: a, resources: {limits: {memory: 1Mi, hugepages-2Mi: 4Mi}}}]}
---
apiVersion: v1
kind: Pod
metadata: {name: pod-tolerations}
spec:
  containers: [{name: a, image: a}]
  tolerations: [{key: a, operator: Equal, value: a, effect: NoExecute, tolerationSeconds: 1}]
_vary: [spec.tolerations]
_frozen: true
_creates:
- spec: {tolerations: [{operator: Exists, value: a}]}
---
apiVersion: v1
kind: Pod
metadata: {name: pod-node-affinity}
spec:
  containers: [{name: a, image: a}]
  affinity:
    nodeAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        nodeSelectorTerms: [{matchExpressions: [{key: beta.kubernetes.io/os, operator: In, values: [a]}], matchFields: [{key: metadata.name, operator: In, values: [a]}]}]
      preferredDuringSchedulingIgnoredDuringExecution: [{weight: 1, preference: {matchExpressions: [{key: beta.kubernetes.io/arch, operator: Gt, values: [a]}]}}]
_vary: [spec.affinity]
_frozen: true
---
apiVersion: v1
kind: Pod
metadata: {name: pod-affinity}
spec:
  containers: [{name: a, image: a}]
  affinity:
    podAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
      - {topologyKey: a, labelSelector: {matchLabels: {a: b}}, namespaceSelector: {matchLabels: {a: b}}, namespaces: [a], matchLabelKeys: [b], mismatchLabelKeys: [other]}
    podAntiAffinity:
      preferredDuringSchedulingIgnoredDuringExecution: [{weight: 1, podAffinityTerm: {topologyKey: a}}]
_vary: [spec.affinity]
_frozen: true
_creates:
- metadata: {labels: {b: c, other: d}}
- {metadata: {labels: {b: c}}, spec: {affinity: {podAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: a, labelSelector: {matchLabels: {b: c}}, matchLabelKeys: [b]}]}}}}
---
apiVersion: v1
kind: Pod
metadata: {name: pod-spread}
spec:
  containers: [{name: a, image: a}]
  topologySpreadConstraints: [{maxSkew: 1, topologyKey: beta.kubernetes.io/os, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {other: b}}, minDomains: 1, nodeAffinityPolicy: Honor, nodeTaintsPolicy: Ignore, matchLabelKeys: [b]}]
_vary: [spec.topologySpreadConstraints]
_frozen: true
_creates:
- spec: {topologySpreadConstraints: [{maxSkew: 1, topologyKey: a, whenUnsatisfiable: ScheduleAnyway}]}
- metadata: {labels: {b: c}}
---
apiVersion: v1
kind: PodTemplate
metadata: {name: pod-template}
template:
  metadata: {labels: {a: b}, annotations: {controller.kubernetes.io/pod-deletion-cost: "1"}}
  spec: {containers: [{name: a, image: a}], serviceAccountName: a, serviceAccount: b, priorityClassName: a, runtimeClassName: a, preemptionPolicy: Never, overhead: {memory: 1Mi}, terminationGracePeriodSeconds: 1}
_creates:
- template: {spec: {ephemeralContainers: [{name: e, image: a}]}}
- template: {spec: {hostNetwork: true, containers: [{name: a, image: " a", ports: [{containerPort: 1}], resources: {limits: {cpu: 1}}}]}}
- template: {spec: {hostNetwork: true, containers: [{name: a, image: a, ports: [{containerPort: 1, hostPort: 2}]}]}}
- template: {metadata: {annotations: {container.apparmor.security.beta.kubernetes.io/a: unconfined, seccomp.security.alpha.kubernetes.io/pod: unconfined}}}
---
apiVersion: v1
kind: Pod
metadata: {name: pod-updates}
spec:
  containers: [{name: a, image: a}]
  activeDeadlineSeconds: 5
  schedulingGates: [{name: a}]
  nodeSelector: {a: b}
  imagePullSecrets: [{name: ""}]
  tolerations: [{operator: Exists}]
  affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [{key: a, operator: Exists}]}]}}}
_vary: []
_updates:
- spec: {activeDeadlineSeconds: 4}
- spec: {activeDeadlineSeconds: 6}
- spec: {activeDeadlineSeconds: -1}
- spec: {activeDeadlineSeconds: null}
- spec: {schedulingGates: null}
- spec: {schedulingGates: [{name: b}]}
- spec: {nodeSelector: {c: d}}
- spec: {nodeSelector: {a: d}}
- spec: {nodeName: a}
- spec: {tolerations: [{operator: Exists}, {key: a}]}
- spec: {tolerations: [{operator: Exists}, {key: "-"}]}
- spec: {tolerations: [{operator: Exists, effect: NoExecute}]}
- spec: {containers: [{name: a, image: " a", imagePullPolicy: Always}]}
- spec: {containers: [{name: a, imagePullPolicy: Always}]}
- spec: {affinity: null}
- spec: {affinity: {podAffinity: {}}}
- spec: {affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{}]}}}}
- spec: {affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{}, {}]}}}}
- spec: {affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [{key: a, operator: Exists}, {key: a, operator: Exists}]}]}}}}
- metadata: {labels: {a: b}}
- metadata: {annotations: {kubernetes.io/config.mirror: a, container.apparmor.security.beta.kubernetes.io/a: unconfined}}
- status: {nominatedNodeName: A}
---
apiVersion: v1
kind: Pod
metadata: {name: pod-status}
spec: {containers: [{name: a, image: a}], initContainers: [{name: i, image: a}], restartPolicy: Never, nodeName: a, resourceClaims: [{name: c, resourceClaimTemplateName: c}]}
status:
  phase: Running
  observedGeneration: 1
  qosClass: BestEffort
  conditions: [{type: Ready, status: "True", observedGeneration: 1}]
  podIP: 10.0.0.1
  podIPs: [{ip: 10.0.0.1}, {ip: "fd00::1"}]
  hostIP: 10.0.0.2
  hostIPs: [{ip: 10.0.0.2}]
  resourceClaimStatuses: [{name: c, resourceClaimName: c}]
  containerStatuses: [{name: a, state: {terminated: {exitCode: 1}}, user: {linux: {uid: 1, gid: 1, supplementalGroups: [1]}}}]
  initContainerStatuses: [{name: i, state: {terminated: {exitCode: 0}}}]
_vary: [status]
_frozen: true
