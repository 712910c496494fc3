# Last: from then on they hold for whatever is created in their namespaces.
apiVersion: v1
kind: LimitRange
metadata: {namespace: describe, name: limits}
spec:
  limits:
  - type: Container
    max: {cpu: "4"}
    min: {cpu: 1m}
    default: {cpu: 500m}
    defaultRequest: {cpu: 100m}
    maxLimitRequestRatio: {cpu: "100"}
  - type: Pod
    max: {memory: 8Gi}
  - type: PersistentVolumeClaim
    min: {storage: 1Gi}
---
apiVersion: v1
kind: LimitRange
metadata: {namespace: default, name: many}
spec:
  limits:
  - type: Container
    max: {cpu: "8", memory: 16Gi, ephemeral-storage: 10Gi}
    default: {cpu: "1", memory: 1Gi}
    defaultRequest: {cpu: 10m, memory: 16Mi}
---
apiVersion: v1
kind: ResourceQuota
metadata: {namespace: describe, name: amounts}
spec:
  hard:
    pods: "50"
    requests.cpu: "20"
    requests.memory: 20Gi
    limits.cpu: 40500m
    limits.memory: 40G
    count/deployments.apps: "10"
    persistentvolumeclaims: 1k
---
apiVersion: v1
kind: ResourceQuota
metadata: {namespace: describe, name: scoped}
spec:
  hard: {pods: "10"}
  scopes: [NotTerminating, BestEffort]
---
apiVersion: v1
kind: ResourceQuota
metadata: {namespace: describe, name: scoped-2}
spec:
  hard: {pods: "10", requests.cpu: "1"}
  scopes: [Terminating, NotBestEffort]
---
apiVersion: v1
kind: ResourceQuota
metadata: {namespace: describe, name: by-class}
spec:
  hard: {pods: "3"}
  scopeSelector:
    matchExpressions:
    - {scopeName: PriorityClass, operator: In, values: [important]}
