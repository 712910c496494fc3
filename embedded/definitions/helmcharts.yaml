apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: helmcharts.helm.cattle.io
spec:
  group: helm.cattle.io
  scope: Namespaced
  names: {plural: helmcharts, singular: helmchart, kind: HelmChart, listKind: HelmChartList, shortNames: [hc]}
  versions:
  - name: v1
    served: true
    storage: true
    subresources: {status: {}}
    additionalPrinterColumns:
    - {name: Chart, type: string, jsonPath: .spec.chart}
    - {name: Version, type: string, jsonPath: .spec.version}
    - {name: TargetNamespace, type: string, jsonPath: .spec.targetNamespace}
    - {name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status'}
    - {name: Status, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].message'}
    schema:
      openAPIV3Schema:
        description: A Helm chart to install, as k3s has it. It becomes the Source and the Application helm-NAME.
        type: object
        properties:
          spec:
            description: Of the values later wins - valuesContent, values, valuesSecrets, the HelmChartConfig's, set.
            type: object
            properties:
              chart: {type: string, description: "A name in `repo`, the URL of an archive, or oci://..."}
              repo: {type: string, description: The URL of a chart repository.}
              version: {type: string, description: A version or a range; by default the highest release.}
              chartContent: {type: string, description: "A packed chart in base64, instead of `chart`."}
              targetNamespace: {type: string, description: Default is that of the HelmChart.}
              createNamespace: {type: boolean}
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
              set: {type: object, maxProperties: 500, additionalProperties: {x-kubernetes-int-or-string: true}, description: As Helm's --set.}
              timeout: {type: string, description: How long it may take to become healthy; default 5m.}
              failurePolicy: {type: string, enum: [abort, reinstall, retry], description: "Unless `abort`, a failed upgrade is rolled back."}
              authSecret: {type: object, properties: {name: {type: string}}, description: Has username and password.}
              dockerRegistrySecret: {type: object, properties: {name: {type: string}}, description: Has .dockerconfigjson.}
              repoCA: {type: string, description: Certificates in PEM.}
              repoCAConfigMap: {type: object, properties: {name: {type: string}}}
              authPassCredentials: {type: boolean}
              insecureSkipTLSVerify: {type: boolean}
              plainHTTP: {type: boolean}
              bootstrap: {type: boolean, description: Always so; no node is needed.}
              takeOwnership: {type: boolean, description: Always so.}
              helmVersion: {type: string, description: Without effect.}
              driver: {type: string, description: Without effect.}
              jobImage: {type: string, description: There is no Job.}
              backOffLimit: {type: integer, description: There is no Job.}
              podSecurityContext: {type: object, x-kubernetes-preserve-unknown-fields: true, description: There is no Job.}
              securityContext: {type: object, x-kubernetes-preserve-unknown-fields: true, description: There is no Job.}
          status:
            type: object
            properties:
              observedGeneration: {type: integer}
              conditions:
                description: Ready, as the Application has it, and Failed.
                type: array
                items:
                  type: object
                  properties: {type: {type: string}, status: {type: string}, reason: {type: string}, message: {type: string}}
