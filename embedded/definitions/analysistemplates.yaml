apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: analysistemplates.argoproj.io
  labels: {skerry.io/access: edit}
spec:
  group: argoproj.io
  scope: Namespaced
  names: {kind: AnalysisTemplate, plural: analysistemplates, shortNames: [at]}
  versions:
  - name: v1alpha1
    served: true
    storage: true
    schema:
      openAPIV3Schema:
        type: object
        description: What a Rollout measures, and what counts as good.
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
