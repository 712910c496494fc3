apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: helmchartconfigs.helm.cattle.io
spec:
  group: helm.cattle.io
  scope: Namespaced
  names: {plural: helmchartconfigs, singular: helmchartconfig, kind: HelmChartConfig, listKind: HelmChartConfigList, shortNames: [hcc]}
  versions:
  - name: v1
    served: true
    storage: true
    schema:
      openAPIV3Schema:
        description: Values over those of the HelmChart of the same name and namespace.
        type: object
        properties:
          spec:
            type: object
            properties:
              valuesContent: {type: string, description: Values as YAML text.}
              values: {type: object, x-kubernetes-preserve-unknown-fields: true}
              valuesSecrets:
                type: array
                items:
                  type: object
                  properties:
                    name: {type: string}
                    keys: {type: array, items: {type: string}}
                    ignoreUpdates: {type: boolean, description: It may be missing.}
              failurePolicy: {type: string, enum: [abort, reinstall, retry], description: "Unless `abort`, a failed upgrade is rolled back."}
