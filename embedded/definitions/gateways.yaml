apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: gateways.gateway.networking.k8s.io
  labels: {skerry.io/access: edit}
  annotations:
    api-approved.kubernetes.io: https://github.com/kubernetes-sigs/gateway-api/pull/4530
    gateway.networking.k8s.io/bundle-version: v1.6.1
    gateway.networking.k8s.io/channel: experimental
spec:
  group: gateway.networking.k8s.io
  scope: Namespaced
  names: {plural: gateways, singular: gateway, kind: Gateway, listKind: GatewayList, categories: [gateway-api], shortNames: [gtw]}
  versions:
  - name: v1
    served: true
    storage: true
    subresources: {status: {}}
    additionalPrinterColumns: &columns
    - {name: Class, type: string, jsonPath: '.spec.gatewayClassName'}
    - {name: Address, type: string, jsonPath: '.status.addresses[*].value'}
    - {name: Programmed, type: string, jsonPath: '.status.conditions[?(@.type=="Programmed")].status'}
    - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
    schema: &schema
      openAPIV3Schema:
        type: object
        required: [spec]
        properties:
          status: {type: object, x-kubernetes-preserve-unknown-fields: true}
          spec:
            type: object
            required: [gatewayClassName, listeners]
            properties:
              gatewayClassName: {type: string}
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
                        options: &strings {type: object, maxProperties: 16, additionalProperties: {type: string}}
                        certificateRefs:
                          type: array
                          maxItems: 64
                          items: &secret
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
                            selector: &open {type: object, x-kubernetes-preserve-unknown-fields: true}
                        kinds:
                          type: array
                          maxItems: 8
                          items: {type: object, required: [kind], properties: {group: {type: string, default: gateway.networking.k8s.io}, kind: {type: string}}}
              addresses:
                type: array
                maxItems: 16
                items: {type: object, properties: {type: {type: string, default: IPAddress}, value: {type: string}}}
              infrastructure: {type: object, properties: {labels: *strings, annotations: *strings, parametersRef: *open}}
              allowedListeners:
                type: object
                properties:
                  namespaces:
                    type: object
                    default: {from: None}
                    properties: {from: {type: string, default: None, enum: [All, Selector, Same, None]}, selector: *open}
              tls:
                type: object
                properties:
                  backend: {type: object, properties: {clientCertificateRef: *secret}}
                  frontend:
                    type: object
                    properties:
                      default: &clients
                        type: object
                        properties:
                          validation:
                            type: object
                            required: [caCertificateRefs]
                            properties:
                              mode: {type: string, default: AllowValidOnly, enum: [AllowValidOnly, AllowInsecureFallback]}
                              caCertificateRefs: {type: array, minItems: 1, maxItems: 16, items: *open}
                      perPort: {type: array, maxItems: 64, items: {type: object, required: [port, tls], properties: {port: {type: integer}, tls: *clients}}}
  - {name: v1beta1, served: true, storage: false, subresources: {status: {}}, additionalPrinterColumns: *columns, schema: *schema}
