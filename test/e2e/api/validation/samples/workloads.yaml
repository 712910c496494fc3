apiVersion: v1
kind: ReplicationController
metadata: {name: controller}
spec:
  replicas: 2
  minReadySeconds: 1
  selector: {a: b}
  template: {metadata: {labels: {a: b}}, spec: {containers: [{name: c, image: i}]}}
status: {replicas: 2, fullyLabeledReplicas: 1, readyReplicas: 1, availableReplicas: 1, observedGeneration: 1}
_vary: [metadata, spec.replicas, spec.minReadySeconds, spec.selector, spec.template.metadata, status]
_creates:
- {spec: {template: {spec: {restartPolicy: Never, activeDeadlineSeconds: 5}}}}
- {spec: {template: null}}
- {metadata: {name: a.b}}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata: {name: replica-set}
spec:
  replicas: 2
  minReadySeconds: 1
  selector: {matchLabels: {a: b}}
  template: {metadata: {labels: {a: b}}, spec: {containers: [{name: c, image: i}]}}
status: {replicas: 2, fullyLabeledReplicas: 1, readyReplicas: 1, availableReplicas: 1, observedGeneration: 1}
_vary: [metadata, spec.replicas, spec.minReadySeconds, spec.selector, status]
_creates:
- {spec: {template: {spec: {restartPolicy: Never, activeDeadlineSeconds: 5}}}}
- {spec: {template: null}}
- {metadata: {name: a.b}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: deployment}
spec:
  replicas: 2
  minReadySeconds: 1
  revisionHistoryLimit: 1
  progressDeadlineSeconds: 9
  paused: true
  strategy: {type: RollingUpdate, rollingUpdate: {maxUnavailable: 10%, maxSurge: 1}}
  selector: {matchExpressions: [{key: a, operator: In, values: [b]}]}
  template: {metadata: {labels: {a: b}}, spec: {containers: [{name: c, image: i}]}}
status: {replicas: 2, updatedReplicas: 1, readyReplicas: 1, availableReplicas: 1, unavailableReplicas: 1, observedGeneration: 1, collisionCount: 1}
_vary: [metadata, spec.replicas, spec.minReadySeconds, spec.revisionHistoryLimit, spec.progressDeadlineSeconds, spec.paused, spec.strategy, spec.selector, status]
_creates:
- {spec: {template: {spec: {restartPolicy: Never, activeDeadlineSeconds: 5}}}}
- {spec: {template: null}}
- {metadata: {name: a.b}}
- {spec: {strategy: {type: Recreate}}}
- {spec: {strategy: {rollingUpdate: {maxUnavailable: 101%, maxSurge: 101%}}}}
- {spec: {strategy: {rollingUpdate: {maxUnavailable: 00%, maxSurge: 0}}}}
_updates:
- {metadata: {annotations: {a: b}}}
- {metadata: {labels: {a: b}}, status: {}}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: daemon-set}
spec:
  minReadySeconds: 1
  revisionHistoryLimit: 1
  updateStrategy: {type: RollingUpdate, rollingUpdate: {maxUnavailable: 10%, maxSurge: 0}}
  selector: {matchLabels: {a: b}}
  template: {metadata: {labels: {a: b}}, spec: {containers: [{name: c, image: i}]}}
status: {currentNumberScheduled: 1, numberMisscheduled: 1, desiredNumberScheduled: 1, numberReady: 1, observedGeneration: 1,
  updatedNumberScheduled: 1, numberAvailable: 1, numberUnavailable: 1, collisionCount: 1}
_vary: [metadata, spec.minReadySeconds, spec.revisionHistoryLimit, spec.updateStrategy, spec.selector, status]
_creates:
- {spec: {template: {spec: {restartPolicy: Never, activeDeadlineSeconds: 5}}}}
- {spec: {template: null}}
- {metadata: {name: a.b}}
- {spec: {updateStrategy: {type: OnDelete, rollingUpdate: {maxSurge: -1}}}}
- {spec: {updateStrategy: {rollingUpdate: {maxUnavailable: 101%, maxSurge: 101%}}}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: stateful-set}
spec:
  replicas: 2
  minReadySeconds: 1
  revisionHistoryLimit: 1
  serviceName: s
  podManagementPolicy: Parallel
  ordinals: {start: 1}
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete, whenScaled: Delete}
  updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: 1}}
  volumeClaimTemplates: [{metadata: {name: v}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]
  selector: {matchLabels: {a: b}}
  template: {metadata: {labels: {a: b}}, spec: {containers: [{name: c, image: i}]}}
status: {replicas: 2, readyReplicas: 1, currentReplicas: 1, updatedReplicas: 1, availableReplicas: 1, observedGeneration: 1, collisionCount: 1}
_vary: [metadata, spec.replicas, spec.minReadySeconds, spec.revisionHistoryLimit, spec.serviceName, spec.podManagementPolicy, spec.ordinals,
  spec.persistentVolumeClaimRetentionPolicy, spec.updateStrategy, spec.volumeClaimTemplates, spec.selector, status]
_creates:
- {spec: {template: {spec: {restartPolicy: Never, activeDeadlineSeconds: 5}}}}
- {spec: {template: null}}
- {metadata: {name: a.b}}
- {spec: {updateStrategy: {type: OnDelete}}}
- {spec: {template: {spec: {hostname: O_, subdomain: O_}}}}
- {spec: {template: {spec: {volumes: [{name: v}, {name: O_}], containers: [{name: c, image: i, volumeMounts: [{name: v, mountPath: /v}, {name: w, mountPath: /w}]}]}}}}
- {spec: {template: {spec: {containers: [{name: c, image: i, volumeDevices: [{name: v, devicePath: /v}]}]}}}}
---
apiVersion: apps/v1
kind: ControllerRevision
metadata: {name: revision}
revision: 1
data: {a: true}
_creates: [{data: [1]}, {data: text}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: budget}
spec: {minAvailable: 10%, unhealthyPodEvictionPolicy: AlwaysAllow, selector: {matchLabels: {a: b}}}
status: {observedGeneration: 1, disruptionsAllowed: 1, currentHealthy: 1, desiredHealthy: 1, expectedPods: 1,
  conditions: [{type: Good, status: "True", reason: Why, lastTransitionTime: 2020-01-01T00:00:00Z}]}
_creates: [{spec: {minAvailable: 101%, maxUnavailable: -1}}, {spec: {minAvailable: null, maxUnavailable: 101%}}]
