apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: httproutes.gateway.networking.k8s.io
  labels: {skerry.io/access: edit}
  annotations:
    api-approved.kubernetes.io: https://github.com/kubernetes-sigs/gateway-api/pull/4530
    gateway.networking.k8s.io/bundle-version: v1.6.1
    gateway.networking.k8s.io/channel: experimental
spec:
  group: gateway.networking.k8s.io
  scope: Namespaced
  names: {plural: httproutes, singular: httproute, kind: HTTPRoute, listKind: HTTPRouteList, categories: [gateway-api]}
  versions:
  - name: v1
    served: true
    storage: true
    subresources: {status: {}}
    additionalPrinterColumns: &columns
    - {name: Hostnames, type: string, jsonPath: '.spec.hostnames'}
    - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
    schema: &schema
      openAPIV3Schema:
        type: object
        required: [spec]
        properties:
          status: {type: object, x-kubernetes-preserve-unknown-fields: true}
          spec:
            type: object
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
              hostnames: {type: array, maxItems: 16, items: {type: string, maxLength: 253, pattern: '^(\*\.)?[a-z0-9]([-a-z0-9.]*[a-z0-9])?$'}}
              rules:
                type: array
                maxItems: 16
                default: [{matches: [{path: {type: PathPrefix, value: /}}]}]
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
                          filters: {type: array, maxItems: 16, items: &open {type: object, x-kubernetes-preserve-unknown-fields: true}}
                    matches:
                      type: array
                      maxItems: 64
                      default: [{path: {type: PathPrefix, value: /}}]
                      items:
                        type: object
                        properties:
                          headers: &values
                            type: array
                            maxItems: 16
                            items:
                              type: object
                              required: [name, value]
                              properties: {type: {type: string, default: Exact, enum: [Exact, RegularExpression]}, name: {type: string}, value: {type: string}}
                          queryParams: *values
                          method: {type: string, enum: [GET, HEAD, POST, PUT, DELETE, CONNECT, OPTIONS, TRACE, PATCH]}
                          path:
                            type: object
                            default: {type: PathPrefix, value: /}
                            properties:
                              type: {type: string, default: PathPrefix, enum: [Exact, PathPrefix, RegularExpression]}
                              value: {type: string, default: /, maxLength: 1024}
                    sessionPersistence: *open
                    filters:
                      type: array
                      maxItems: 16
                      items:
                        type: object
                        required: [type]
                        properties:
                          type: {type: string}
                          requestHeaderModifier: &changes
                            type: object
                            properties:
                              set: &headers {type: array, maxItems: 16, items: {type: object, required: [name, value], properties: {name: {type: string}, value: {type: string}}}}
                              add: *headers
                              remove: &strings {type: array, maxItems: 64, items: {type: string}}
                          responseHeaderModifier: *changes
                          requestMirror:
                            type: object
                            required: [backendRef]
                            properties:
                              backendRef: {type: object, required: [name], properties: {group: {type: string, default: ""}, kind: {type: string, default: Service}, namespace: {type: string}, name: {type: string}, port: *port}}
                              percent: {type: integer, minimum: 0, maximum: 100}
                              fraction: {type: object, required: [numerator], properties: {numerator: {type: integer}, denominator: {type: integer, default: 100}}}
                          extensionRef: *open
                          externalAuth: *open
                          requestRedirect:
                            type: object
                            properties:
                              scheme: {type: string, enum: [http, https]}
                              hostname: {type: string}
                              port: *port
                              statusCode: {type: integer, default: 302, enum: [301, 302, 303, 307, 308]}
                              path: &path
                                type: object
                                required: [type]
                                properties: {type: {type: string, enum: [ReplaceFullPath, ReplacePrefixMatch]}, replaceFullPath: {type: string}, replacePrefixMatch: {type: string}}
                          urlRewrite: {type: object, properties: {hostname: {type: string}, path: *path}}
                          cors:
                            type: object
                            properties:
                              allowOrigins: *strings
                              allowMethods: *strings
                              allowHeaders: *strings
                              exposeHeaders: *strings
                              allowCredentials: {type: boolean}
                              maxAge: {type: integer, default: 5, minimum: 1}
                    timeouts: {type: object, properties: {request: {type: string}, backendRequest: {type: string}}}
                    retry: {type: object, properties: {codes: {type: array, items: {type: integer}}, attempts: {type: integer}, backoff: {type: string}}}
  - {name: v1beta1, served: true, storage: false, subresources: {status: {}}, additionalPrinterColumns: *columns, schema: *schema}
