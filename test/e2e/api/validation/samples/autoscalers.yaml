apiVersion: autoscaling/v1
kind: HorizontalPodAutoscaler
metadata: {name: autoscaler-v1}
spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: d}, minReplicas: 2, maxReplicas: 3, targetCPUUtilizationPercentage: 50}
status: {observedGeneration: 1, currentReplicas: 1, desiredReplicas: 1, currentCPUUtilizationPercentage: 5}
_creates:
- {spec: {scaleTargetRef: {apiVersion: v1, kind: ReplicationController}}}
- {metadata: {annotations: {autoscaling.alpha.kubernetes.io/metrics: '[{"type":"Pods","pods":{"targetAverageValue":"0"}}]'}}}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: autoscaler-metrics}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: d}
  maxReplicas: 3
  metrics:
  - {type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 5}}}
  - {type: ContainerResource, containerResource: {name: cpu, container: c, target: {type: AverageValue, averageValue: "1"}}}
  - {type: Pods, pods: {metric: {name: m, selector: {matchLabels: {a: b}}}, target: {type: AverageValue, averageValue: "1"}}}
  - {type: Object, object: {describedObject: {apiVersion: v1, kind: Service, name: s}, metric: {name: m}, target: {type: Value, value: "1"}}}
  - {type: External, external: {metric: {name: m}, target: {type: Value, value: "1"}}}
_vary: [spec.metrics]
_frozen: true
_creates:
- {spec: {minReplicas: 0}}
- {spec: {metrics: [{type: Pods, pods: {}, resource: {}, external: {}}]}}
- {spec: {metrics: [{type: Resource, resource: {name: cpu, target: &all {type: Value, value: "1", averageValue: "1", averageUtilization: 1}}}]}}
- {spec: {metrics: [{type: External, external: {metric: {name: m}, target: *all}}, {type: ContainerResource, containerResource: {name: a/b, target: *all}}]}}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: autoscaler-behavior}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: d}
  maxReplicas: 3
  behavior:
    scaleUp: {stabilizationWindowSeconds: 1, selectPolicy: Min, policies: [{type: Pods, value: 1, periodSeconds: 1}]}
    scaleDown: {stabilizationWindowSeconds: 1}
_vary: [spec.behavior]
_creates: [{spec: {behavior: {scaleUp: {policies: []}}}}]
