apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: verticalpodautoscalers.autoscaling.k8s.io
  labels: {skerry.io/access: edit}
  annotations:
    api-approved.kubernetes.io: https://github.com/kubernetes/kubernetes/pull/63797
spec:
  group: autoscaling.k8s.io
  scope: Namespaced
  names: {kind: VerticalPodAutoscaler, listKind: VerticalPodAutoscalerList, plural: verticalpodautoscalers, singular: verticalpodautoscaler, shortNames: [vpa]}
  versions:
  - name: v1
    served: true
    storage: true
    subresources: {status: {}}
    additionalPrinterColumns:
    - {name: Mode, type: string, jsonPath: .spec.updatePolicy.updateMode}
    - {name: CPU, type: string, jsonPath: ".status.recommendation.containerRecommendations[0].target.cpu"}
    - {name: Mem, type: string, jsonPath: ".status.recommendation.containerRecommendations[0].target.memory"}
    - {name: Provided, type: string, jsonPath: '.status.conditions[?(@.type=="RecommendationProvided")].status'}
    - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
    schema:
      openAPIV3Schema:
        type: object
        description: Recommends CPU and memory for the containers of a workload, and can apply that to its pods.
        required: [spec]
        properties:
          spec:
            type: object
            required: [targetRef]
            properties:
              targetRef:
                type: object
                description: The controller of the pods, in this namespace.
                required: [kind, name]
                properties: {apiVersion: &text {type: string}, kind: &name {type: string, minLength: 1}, name: *name}
              updatePolicy:
                type: object
                properties:
                  updateMode: {type: string, enum: ["Off", Initial, Recreate, InPlaceOrRecreate, InPlace, Auto], description: The default is Recreate.}
                  minReplicas: {type: integer, format: int32, minimum: 1, description: A ready pod is evicted only if there are this many. The default is 2.}
                  evictAfterOOMSeconds: &number {type: integer}
                  evictionRequirements:
                    type: array
                    items:
                      type: object
                      required: [resources, changeRequirement]
                      properties:
                        resources: &texts {type: array, items: *text}
                        changeRequirement: {type: string, enum: [TargetHigherThanRequests, TargetLowerThanRequests]}
              resourcePolicy:
                type: object
                properties:
                  containerPolicies:
                    type: array
                    items:
                      type: object
                      properties:
                        containerName: {type: string, description: A container's name. The name "*" is for all others.}
                        mode: {type: string, enum: [Auto, "Off"]}
                        minAllowed: &amounts
                          type: object
                          additionalProperties: &quantity
                            x-kubernetes-int-or-string: true
                            anyOf: [{type: integer}, {type: string}]
                            pattern: '^\+?([0-9]+\.?[0-9]*|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][-+]?[0-9]+)?$'
                        maxAllowed: *amounts
                        controlledResources: *texts
                        controlledValues: {type: string, enum: [RequestsAndLimits, RequestsOnly]}
                        oomBumpUpRatio: *quantity
                        oomMinBumpUp: *quantity
                        memoryAggregationIntervalSeconds: *number
                        memoryAggregationIntervalCount: *number
                        startupBoost: &open {type: object, x-kubernetes-preserve-unknown-fields: true}
              recommenders: {type: array, items: {type: object, required: [name], properties: {name: *text}}}
              startupBoost: *open
          status: *open
