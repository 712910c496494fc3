apiVersion: apps/v1
kind: Deployment
metadata: {name: init, labels: {tier: w}}
spec:
  replicas: 1
  selector: {matchLabels: {app: init}}
  template:
    metadata: {labels: {app: init}, annotations: {note: "n"}}
    spec:
      initContainers:
      - {name: setup, image: "s:1"}
      containers:
      - name: main
        image: m:1
        ports: [{name: http, containerPort: 8080}, {containerPort: 9090, protocol: UDP}]
        resources: {limits: {cpu: 500m, memory: 64Mi}}
        env:
        - {name: PLAIN, value: "p"}
        - {name: FIELD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: LABELS, valueFrom: {fieldRef: {fieldPath: "metadata.labels['app']"}}}
        - {name: IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
        - {name: CPU, valueFrom: {resourceFieldRef: {containerName: main, resource: limits.cpu}}}
        - {name: MEMORY, valueFrom: {resourceFieldRef: {resource: limits.memory, divisor: 1Mi}}}
        - {name: MAP, valueFrom: {configMapKeyRef: {name: app, key: a}}}
        - {name: NOMAP, valueFrom: {configMapKeyRef: {name: nope, key: a}}}
        - {name: NOKEY, valueFrom: {configMapKeyRef: {name: app, key: nope}}}
        - {name: SECRET, valueFrom: {secretKeyRef: {name: l2, key: k}}}
      - {name: side, image: "m:2"}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: set, labels: {tier: w}}
spec:
  replicas: 1
  serviceName: set
  selector: {matchLabels: {app: set}}
  template:
    metadata: {labels: {app: set}}
    spec: {containers: [{name: main, image: "m:1", ports: [{containerPort: 80}]}]}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: daemon, labels: {tier: w}}
spec:
  selector: {matchLabels: {app: daemon}}
  template:
    metadata: {labels: {app: daemon}}
    spec: {containers: [{name: main, image: "m:1"}]}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata: {name: replica}
spec:
  replicas: 0
  selector: {matchLabels: {app: replica}}
  template:
    metadata: {labels: {app: replica}}
    spec: {containers: [{name: main, image: "m:1", ports: [{containerPort: 80, protocol: UDP}]}]}
---
apiVersion: v1
kind: ReplicationController
metadata: {name: old}
spec:
  replicas: 0
  selector: {app: old}
  template:
    metadata: {labels: {app: old}}
    spec: {containers: [{name: main, image: "m:1", ports: [{containerPort: 80}, {containerPort: 81}]}]}
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: cron}
spec:
  schedule: "15 3 29 2 *"
  jobTemplate:
    metadata: {annotations: {a: b}, labels: {c: d}}
    spec: {template: {spec: {restartPolicy: Never, containers: [{name: main, image: "m:1"}]}}}
---
apiVersion: v1
kind: Pod
metadata: {name: alone, labels: {run: alone}}
spec:
  containers:
  - {name: main, image: "m:1", ports: [{containerPort: 53, protocol: UDP}]}
---
apiVersion: v1
kind: Pod
metadata: {name: bare}
spec: {containers: [{name: main, image: "m:1"}]}
