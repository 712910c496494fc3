# Fields that Skerry does not support are kept, so that the controller can refuse them by name (src/rollouts/spec.cc).
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: rollouts.argoproj.io
  labels: {skerry.io/access: steer}
spec:
  group: argoproj.io
  scope: Namespaced
  names: {kind: Rollout, plural: rollouts, shortNames: [ro]}
  versions:
  - name: v1alpha1
    served: true
    storage: true
    subresources:
      status: {}
      scale: {specReplicasPath: .spec.replicas, statusReplicasPath: .status.HPAReplicas, labelSelectorPath: .status.selector}
    additionalPrinterColumns:
    - {name: Desired, type: integer, jsonPath: .spec.replicas}
    - {name: Current, type: integer, jsonPath: .status.replicas}
    - {name: Up-to-date, type: integer, jsonPath: .status.updatedReplicas}
    - {name: Available, type: integer, jsonPath: .status.availableReplicas}
    - {name: Status, type: string, jsonPath: .status.phase}
    - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
    - {name: Message, type: string, jsonPath: .status.message, priority: 1}
    schema:
      openAPIV3Schema:
        type: object
        description: Like a Deployment, but updated as a canary or blue-green, with analysis.
        required: [spec]
        properties:
          spec:
            type: object
            x-kubernetes-preserve-unknown-fields: true
            properties:
              replicas: {type: integer, minimum: 0, maximum: 1000000, default: 1}
              selector: &free {type: object, x-kubernetes-preserve-unknown-fields: true}
              template: *free
              workloadRef:
                type: object
                description: A Deployment whose template is taken.
                required: [name]
                properties:
                  apiVersion: &text {type: string}
                  kind: {type: string, enum: [Deployment]}
                  name: *text
                  scaleDown: {type: string, enum: [never, onsuccess, progressively]}
              paused: &flag {type: boolean}
              minReadySeconds: &count {type: integer, minimum: 0, maximum: 100000000}
              revisionHistoryLimit: *count
              progressDeadlineSeconds: &positive {type: integer, minimum: 1, maximum: 100000000}
              progressDeadlineAbort: {type: boolean, description: Go back when the deadline is missed.}
              rollbackWindow: {type: object, properties: {revisions: *count}}
              analysis: {type: object, properties: {successfulRunHistoryLimit: *count, unsuccessfulRunHistoryLimit: *count}}
              strategy:
                type: object
                properties:
                  blueGreen:
                    type: object
                    description: The new version runs beside the old one, and gets the active Service at once.
                    x-kubernetes-preserve-unknown-fields: true
                    required: [activeService]
                    properties:
                      activeService: {type: string, minLength: 1}
                      previewService: *text
                      previewReplicaCount: *count
                      autoPromotionEnabled: *flag
                      autoPromotionSeconds: *count
                      scaleDownDelaySeconds: *count
                      scaleDownDelayRevisionLimit: *count
                      abortScaleDownDelaySeconds: *count
                      prePromotionAnalysis: &analysis
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                        properties:
                          templates: &list {type: array, items: *free}
                          args: {type: array, items: {type: object, properties: {name: *text, value: *text, valueFrom: *free}}}
                      postPromotionAnalysis: *analysis
                  canary:
                    type: object
                    description: The new version gets more of the requests step by step.
                    x-kubernetes-preserve-unknown-fields: true
                    properties:
                      stableService: *text
                      canaryService: *text
                      maxSurge: &either {x-kubernetes-int-or-string: true}
                      maxUnavailable: *either
                      dynamicStableScale: *flag
                      minPodsPerReplicaSet: *count
                      scaleDownDelaySeconds: *count
                      scaleDownDelayRevisionLimit: *count
                      abortScaleDownDelaySeconds: *count
                      analysis: *analysis
                      trafficRouting:
                        type: object
                        description: Weights by an Ingress or by routes of the Gateway API. Without it, by the number of pods.
                        x-kubernetes-preserve-unknown-fields: true
                        properties:
                          maxTrafficWeight: *positive
                          managedRoutes: *list
                          nginx:
                            type: object
                            properties:
                              stableIngress: *text
                              stableIngresses: {type: array, maxItems: 20, items: *text}
                              annotationPrefix: *text
                              additionalIngressAnnotations: &texts {type: object, additionalProperties: *text}
                              canaryIngressAnnotations: *texts
                          plugins:
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                            properties:
                              argoproj-labs/gatewayAPI:
                                type: object
                                description: The HTTPRoutes and GRPCRoutes whose rules name both Services.
                                x-kubernetes-preserve-unknown-fields: true
                                properties:
                                  namespace: *text
                                  httpRoute: *text
                                  grpcRoute: *text
                                  httpRoutes: &routes
                                    type: array
                                    maxItems: 100
                                    items: {type: object, x-kubernetes-preserve-unknown-fields: true, properties: {name: *text, useHeaderRoutes: *flag}}
                                  grpcRoutes: *routes
                                  httpRouteSelector: &routeSelector {type: object, properties: {matchLabels: *texts, matchExpressions: *list}}
                                  grpcRouteSelector: *routeSelector
                                  disableInProgressLabel: *flag
                                  inProgressLabelKey: *text
                                  inProgressLabelValue: *text
                      steps:
                        type: array
                        maxItems: 200
                        items:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            setWeight: *count
                            pause: {type: object, description: "Without a duration, until it is promoted.", properties: {duration: *either}}
                            analysis: *analysis
                            setCanaryScale: {type: object, properties: {replicas: *count, weight: *count, matchTrafficWeight: *flag}}
                            setHeaderRoute:
                              type: object
                              properties:
                                name: *text
                                match:
                                  type: array
                                  items:
                                    type: object
                                    required: [headerName, headerValue]
                                    properties:
                                      headerName: &short {type: string, maxLength: 200}
                                      headerValue: &match
                                        {type: object, minProperties: 1, maxProperties: 1, properties: {exact: *short, prefix: *short, regex: *short}}
                            setMirrorRoute:
                              type: object
                              properties:
                                name: *text
                                percentage: {type: integer, minimum: 0, maximum: 100}
                                match: {type: array, maxItems: 8, items: {type: object, properties: {method: *match, path: *match, headers: *free}}}
          status:
            type: object
            x-kubernetes-preserve-unknown-fields: true
            properties:
              phase: {type: string, description: "Progressing, Paused, Healthy or Degraded."}
              abort: *flag
              promoteFull: *flag
              attempt: *count
              currentStepIndex: *count
              pauseConditions: *list
              conditions: *list
              blueGreen: *free
              canary:
                type: object
                x-kubernetes-preserve-unknown-fields: true
                properties: {weights: {type: object, properties: {canary: *free, stable: *free, verified: *flag}}}
