apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: listenersets.gateway.networking.k8s.io
  labels: {skerry.io/access: edit}
  annotations:
    api-approved.kubernetes.io: https://github.com/kubernetes-sigs/gateway-api/pull/4530
    gateway.networking.k8s.io/bundle-version: v1.6.1
    gateway.networking.k8s.io/channel: experimental
spec:
  group: gateway.networking.k8s.io
  scope: Namespaced
  names: {plural: listenersets, singular: listenerset, kind: ListenerSet, listKind: ListenerSetList, categories: [gateway-api], shortNames: [lset]}
  versions:
  - name: v1
    served: true
    storage: true
    subresources: {status: {}}
    additionalPrinterColumns:
    - {name: Accepted, type: string, jsonPath: '.status.conditions[?(@.type=="Accepted")].status'}
    - {name: Programmed, type: string, jsonPath: '.status.conditions[?(@.type=="Programmed")].status'}
    - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
    schema:
      openAPIV3Schema:
        type: object
        required: [spec]
        properties:
          status: {type: object, x-kubernetes-preserve-unknown-fields: true}
          spec:
            type: object
            required: [parentRef, listeners]
            properties:
              parentRef:
                type: object
                required: [name]
                properties: {group: {type: string, default: gateway.networking.k8s.io}, kind: {type: string, default: Gateway}, namespace: {type: string}, name: {type: string}}
              listeners:
                type: array
                minItems: 1
                maxItems: 64
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [name]
                items:
                  type: object
                  required: [name, port, protocol]
                  properties:
                    name: {type: string}
                    hostname: {type: string, maxLength: 253, pattern: '^(\*\.)?[a-z0-9]([-a-z0-9.]*[a-z0-9])?$'}
                    port: {type: integer, minimum: 1, maximum: 65535}
                    protocol: {type: string}
                    tls:
                      type: object
                      properties:
                        mode: {type: string, default: Terminate, enum: [Terminate, Passthrough]}
                        options: {type: object, maxProperties: 16, additionalProperties: {type: string}}
                        certificateRefs:
                          type: array
                          maxItems: 64
                          items:
                            type: object
                            required: [name]
                            properties: {group: {type: string, default: ""}, kind: {type: string, default: Secret}, namespace: {type: string}, name: {type: string}}
                    allowedRoutes:
                      type: object
                      default: {namespaces: {from: Same}}
                      properties:
                        namespaces:
                          type: object
                          default: {from: Same}
                          properties:
                            from: {type: string, default: Same, enum: [All, Selector, Same]}
                            selector: {type: object, x-kubernetes-preserve-unknown-fields: true}
                        kinds:
                          type: array
                          maxItems: 8
                          items: {type: object, required: [kind], properties: {group: {type: string, default: gateway.networking.k8s.io}, kind: {type: string}}}
