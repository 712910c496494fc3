apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: clusteranalysistemplates.argoproj.io
  labels: {skerry.io/access: view}
spec:
  group: argoproj.io
  scope: Cluster
  names: {kind: ClusterAnalysisTemplate, plural: clusteranalysistemplates, shortNames: [cat]}
  versions:
  - name: v1alpha1
    served: true
    storage: true
    schema:
      openAPIV3Schema:
        type: object
        description: An AnalysisTemplate for all namespaces.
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
              templates: *list
