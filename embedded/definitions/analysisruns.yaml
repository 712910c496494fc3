apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: analysisruns.argoproj.io
  labels: {skerry.io/access: edit}
spec:
  group: argoproj.io
  scope: Namespaced
  names: {kind: AnalysisRun, plural: analysisruns, shortNames: [ar]}
  versions:
  - name: v1alpha1
    served: true
    storage: true
    schema:
      openAPIV3Schema:
        type: object
        description: Metrics that are being measured, and the verdict.
        required: [spec]
        properties:
          spec:
            type: object
            properties:
              metrics:
                type: array
                items:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  required: [name, provider]
                  properties:
                    name: &text {type: string}
                    successCondition: *text
                    failureCondition: *text
                    provider: {type: object, description: "prometheus, web, job or skerry.", x-kubernetes-preserve-unknown-fields: true}
              args:
                type: array
                items:
                  type: object
                  required: [name]
                  properties:
                    name: *text
                    value: *text
                    valueFrom: {type: object, properties: {secretKeyRef: {type: object, properties: {name: *text, key: *text}}}}
              dryRun: &list {type: array, items: {type: object, x-kubernetes-preserve-unknown-fields: true}}
              measurementRetention: *list
              terminate: {type: boolean}
          status:
            type: object
            x-kubernetes-preserve-unknown-fields: true
            properties:
              phase: {type: string, description: "Running, Successful, Failed, Error or Inconclusive."}
              metricResults: {type: array, items: {type: object, x-kubernetes-preserve-unknown-fields: true, properties: {measurements: *list}}}
    subresources: {status: {}}
    additionalPrinterColumns:
    - {name: Status, type: string, jsonPath: .status.phase}
    - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
    - {name: Message, type: string, jsonPath: .status.message, priority: 1}
