apiVersion: apps/v1
kind: Deployment
metadata: {namespace: describe, name: web, labels: {app: web}, annotations: {kubernetes.io/change-cause: first}}
spec:
  replicas: 3
  minReadySeconds: 5
  selector: {matchLabels: {app: web}}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 1, maxUnavailable: 50%}}
  template:
    metadata:
      labels: {app: web, version: v1}
      annotations: {example.org/a: "1", example.org/b: "2"}
    spec:
      serviceAccountName: builder
      priorityClassName: important
      nodeSelector: {disk: ssd}
      tolerations: [{key: a, operator: Exists, effect: NoSchedule}, {key: b, value: c}]
      topologySpreadConstraints:
      - {maxSkew: 1, topologyKey: zone, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app: web}}}
      - {maxSkew: 1, topologyKey: host, whenUnsatisfiable: ScheduleAnyway, labelSelector: {}}
      initContainers: [{name: init, image: busybox, command: ["true"]}]
      containers:
      - name: web
        image: nginx
        ports: [{containerPort: 80, name: http}]
        resources: {requests: {cpu: 10m}}
        env:
        - {name: A, value: b}
        - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: MEM, valueFrom: {resourceFieldRef: {resource: limits.memory, divisor: 1Ki}}}
        envFrom: [{secretRef: {name: credentials}}]
        volumeMounts: [{name: data, mountPath: /data}]
        livenessProbe: {httpGet: {path: /, port: 80}}
      volumes:
      - name: data
        emptyDir: {}
      - name: csi
        csi: {driver: csi.example.org, volumeAttributes: {a: b, c: d}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {namespace: describe, name: recreated}
spec:
  replicas: 0
  paused: true
  strategy: {type: Recreate}
  selector:
    matchExpressions:
    - {key: app, operator: In, values: [recreated, again]}
    - {key: app, operator: Exists}
  template:
    metadata: {labels: {app: recreated}}
    spec: {containers: [{name: c, image: busybox}]}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata: {namespace: describe, name: set, labels: {app: set}}
spec:
  replicas: 2
  selector: {matchLabels: {app: set}, matchExpressions: [{key: x, operator: In, values: ["y"]}]}
  template:
    metadata: {labels: {app: set, x: "y"}}
    spec: {containers: [{name: c, image: busybox}]}
---
apiVersion: v1
kind: ReplicationController
metadata: {namespace: describe, name: old, annotations: {a: b}}
spec:
  replicas: 1
  selector: {app: old, b: c}
  template:
    metadata: {labels: {app: old, b: c}}
    spec: {containers: [{name: c, image: busybox, command: [sleep, "1"]}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {namespace: describe, name: db, labels: {app: db}}
spec:
  replicas: 2
  serviceName: db
  selector: {matchLabels: {app: db}}
  updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: 1, maxUnavailable: 2}}
  template:
    metadata: {labels: {app: db}}
    spec: {containers: [{name: c, image: busybox}]}
  volumeClaimTemplates:
  - metadata: {name: data, labels: {a: b, c: d}, annotations: {e: f, g: h}}
    spec: {accessModes: [ReadWriteOnce, ReadOnlyMany], storageClassName: fast, resources: {requests: {storage: 2Gi}}}
  - metadata: {name: more}
    spec: {accessModes: [ReadWriteMany], resources: {requests: {storage: "1500000000"}}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {namespace: describe, name: plain}
spec:
  serviceName: x
  replicas: 0
  updateStrategy: {type: OnDelete}
  selector: {matchLabels: {app: plain}}
  template:
    metadata: {labels: {app: plain}}
    spec: {containers: [{name: c, image: busybox}]}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {namespace: describe, name: everywhere, labels: {app: ds}}
spec:
  selector: {matchLabels: {app: ds}}
  template:
    metadata: {labels: {app: ds}}
    spec:
      nodeSelector: {a: b, c: d}
      hostNetwork: true
      containers: [{name: c, image: busybox, ports: [{containerPort: 99, hostPort: 99}]}]
---
apiVersion: batch/v1
kind: Job
metadata: {namespace: describe, name: work, labels: {a: b}}
spec:
  completions: 5
  parallelism: 2
  backoffLimit: 4
  completionMode: Indexed
  activeDeadlineSeconds: 3600
  ttlSecondsAfterFinished: 100
  template:
    spec: {restartPolicy: Never, containers: [{name: c, image: busybox, command: ["true"]}]}
---
apiVersion: batch/v1
kind: Job
metadata: {namespace: describe, name: asleep, ownerReferences: [{apiVersion: batch/v1, kind: CronJob, name: gone, uid: 00000000-0000-0000-0000-000000000003, controller: true}]}
spec:
  suspend: true
  template:
    spec: {restartPolicy: OnFailure, containers: [{name: c, image: busybox}]}
---
apiVersion: batch/v1
kind: CronJob
metadata: {namespace: describe, name: nightly, labels: {a: b}}
spec:
  schedule: "0 3 * * *"
  timeZone: Europe/Berlin
  concurrencyPolicy: Forbid
  suspend: true
  startingDeadlineSeconds: 60
  successfulJobsHistoryLimit: 2
  failedJobsHistoryLimit: 5
  jobTemplate:
    spec:
      parallelism: 2
      completions: 4
      activeDeadlineSeconds: 30
      template:
        spec: {restartPolicy: Never, containers: [{name: c, image: busybox}]}
---
apiVersion: batch/v1
kind: CronJob
metadata: {namespace: describe, name: plain}
spec:
  schedule: "@yearly"
  jobTemplate:
    spec:
      template:
        spec: {restartPolicy: Never, containers: [{name: c, image: busybox}]}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {namespace: describe, name: rich, annotations: {a: b}}
spec:
  minReplicas: 2
  maxReplicas: 10
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: recreated}
  metrics:
  - {type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 60}}}
  - {type: Resource, resource: {name: memory, target: {type: AverageValue, averageValue: 100Mi}}}
  - {type: ContainerResource, containerResource: {name: cpu, container: c, target: {type: Utilization, averageUtilization: 70}}}
  - {type: ContainerResource, containerResource: {name: memory, container: c, target: {type: AverageValue, averageValue: 1G}}}
  - {type: Pods, pods: {metric: {name: requests_per_second}, target: {type: AverageValue, averageValue: "10"}}}
  - {type: Object, object: {metric: {name: hits}, describedObject: {apiVersion: v1, kind: Service, name: web}, target: {type: Value, value: 10k}}}
  - {type: Object, object: {metric: {name: hits}, describedObject: {apiVersion: v1, kind: Service, name: web}, target: {type: AverageValue, averageValue: 500m}}}
  - {type: External, external: {metric: {name: "queue\"d"}, target: {type: Value, value: "30"}}}
  - {type: External, external: {metric: {name: queue}, target: {type: AverageValue, averageValue: "3"}}}
  behavior:
    scaleUp:
      stabilizationWindowSeconds: 15
      selectPolicy: Min
      policies:
      - {type: Pods, value: 4, periodSeconds: 60}
      - {type: Percent, value: 100, periodSeconds: 15}
    scaleDown:
      policies:
      - {type: Percent, value: 10, periodSeconds: 60}
---
apiVersion: autoscaling/v1
kind: HorizontalPodAutoscaler
metadata: {namespace: describe, name: simple}
spec:
  maxReplicas: 3
  targetCPUUtilizationPercentage: 80
  scaleTargetRef: {apiVersion: v1, kind: ReplicationController, name: old}
