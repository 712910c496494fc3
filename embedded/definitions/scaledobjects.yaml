apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: scaledobjects.keda.sh
  # Not `edit`: during an upgrade, an older server would store a tenant's object without marking it as such.
  labels: {skerry.io/access: view}
spec:
  group: keda.sh
  scope: Namespaced
  names: {kind: ScaledObject, listKind: ScaledObjectList, plural: scaledobjects, singular: scaledobject, shortNames: [so]}
  versions:
  - name: v1alpha1
    served: true
    storage: true
    subresources: {status: {}}
    additionalPrinterColumns:
    - {name: ScaleTargetKind, type: string, jsonPath: .status.scaleTargetKind}
    - {name: ScaleTargetName, type: string, jsonPath: .spec.scaleTargetRef.name}
    - {name: Min, type: integer, jsonPath: .spec.minReplicaCount}
    - {name: Max, type: integer, jsonPath: .spec.maxReplicaCount}
    - {name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status'}
    - {name: Active, type: string, jsonPath: '.status.conditions[?(@.type=="Active")].status'}
    - {name: Fallback, type: string, jsonPath: '.status.conditions[?(@.type=="Fallback")].status'}
    - {name: Paused, type: string, jsonPath: '.status.conditions[?(@.type=="Paused")].status'}
    - {name: Triggers, type: string, jsonPath: .status.triggersTypes}
    - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
    schema:
      openAPIV3Schema:
        type: object
        description: Scales a workload by a schedule, a Prometheus query, CPU or memory, also to zero.
        required: [spec]
        properties:
          spec:
            type: object
            required: [scaleTargetRef, triggers]
            properties:
              scaleTargetRef:
                type: object
                description: An object of this namespace with a scale subresource. The default kind is Deployment.
                required: [name]
                properties: {name: {type: string, minLength: 1}, apiVersion: &text {type: string}, kind: *text, envSourceContainerName: *text}
              pollingInterval: {<<: &count {type: integer, format: int32, minimum: 0}, description: Seconds between checks for the steps to and from zero. The default is 30.}
              cooldownPeriod: {<<: *count, description: Seconds without an active trigger before the step to zero. The default is 300.}
              initialCooldownPeriod: *count
              idleReplicaCount: *count
              minReplicaCount: *count
              maxReplicaCount: *count
              fallback:
                type: object
                description: The replicas that a trigger asks for after more than failureThreshold failures in a row.
                required: [failureThreshold, replicas]
                properties: {failureThreshold: *count, replicas: *count, behavior: *text}
              advanced:
                type: object
                properties:
                  restoreToOriginalReplicaCount: {type: boolean}
                  horizontalPodAutoscalerConfig:
                    type: object
                    properties: {name: *text, behavior: &open {type: object, x-kubernetes-preserve-unknown-fields: true}}
                  scalingModifiers: *open
              triggers:
                type: array
                items:
                  type: object
                  required: [type, metadata]
                  properties:
                    type: {type: string, description: "cron, prometheus, cpu or memory."}
                    name: *text
                    metricType: *text
                    useCachedMetrics: {type: boolean}
                    metadata: {type: object, additionalProperties: *text}
                    authenticationRef: {type: object, properties: {name: *text, kind: *text}}
          status: *open
