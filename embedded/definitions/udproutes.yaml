apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: udproutes.gateway.networking.k8s.io
  labels: {skerry.io/access: edit}
  annotations:
    api-approved.kubernetes.io: https://github.com/kubernetes-sigs/gateway-api/pull/4530
    gateway.networking.k8s.io/bundle-version: v1.6.1
    gateway.networking.k8s.io/channel: experimental
spec:
  group: gateway.networking.k8s.io
  scope: Namespaced
  names: {plural: udproutes, singular: udproute, kind: UDPRoute, listKind: UDPRouteList, categories: [gateway-api]}
  versions:
  - name: v1
    served: true
    storage: true
    subresources: {status: {}}
    additionalPrinterColumns: &columns
    - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
    schema: &schema
      openAPIV3Schema:
        type: object
        required: [spec]
        properties:
          status: {type: object, x-kubernetes-preserve-unknown-fields: true}
          spec:
            type: object
            required: [rules]
            properties:
              parentRefs:
                type: array
                maxItems: 32
                items:
                  type: object
                  required: [name]
                  properties:
                    group: {type: string, default: gateway.networking.k8s.io}
                    kind: {type: string, default: Gateway}
                    namespace: {type: string}
                    name: {type: string}
                    sectionName: {type: string}
                    port: &port {type: integer, minimum: 1, maximum: 65535}
              rules:
                type: array
                maxItems: 16
                items:
                  type: object
                  properties:
                    name: {type: string}
                    backendRefs:
                      type: array
                      maxItems: 16
                      items:
                        type: object
                        required: [name]
                        properties:
                          group: {type: string, default: ""}
                          kind: {type: string, default: Service}
                          namespace: {type: string}
                          name: {type: string}
                          port: *port
                          weight: {type: integer, default: 1, minimum: 0, maximum: 1000000}
  - {name: v1alpha2, served: true, storage: false, subresources: {status: {}}, additionalPrinterColumns: *columns, schema: *schema}
