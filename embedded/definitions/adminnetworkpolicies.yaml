apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: adminnetworkpolicies.policy.networking.k8s.io
  annotations: {api-approved.kubernetes.io: "unapproved, Skerry's own short definition"}
spec:
  group: policy.networking.k8s.io
  scope: Cluster
  names: {kind: AdminNetworkPolicy, listKind: AdminNetworkPolicyList, plural: adminnetworkpolicies, singular: adminnetworkpolicy, shortNames: [anp]}
  versions:
  - name: v1alpha1
    served: true
    storage: true
    subresources: {status: {}}
    additionalPrinterColumns:
    - {name: Priority, type: string, jsonPath: .spec.priority}
    - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
    schema:
      openAPIV3Schema:
        description: The administrator's rules, which are asked before NetworkPolicies.
        type: object
        required: [spec]
        properties:
          status: {type: object, x-kubernetes-preserve-unknown-fields: true}
          spec:
            type: object
            required: [priority, subject]
            properties:
              priority: {type: integer, format: int32, minimum: 0, maximum: 1000, description: The lowest is asked first.}
              subject: &pods
                type: object
                minProperties: 1
                maxProperties: 1
                properties:
                  namespaces: &selector
                    type: object
                    x-kubernetes-map-type: atomic
                    properties:
                      matchLabels: {type: object, additionalProperties: {type: string}}
                      matchExpressions:
                        type: array
                        items:
                          type: object
                          required: [key, operator]
                          properties:
                            key: {type: string}
                            operator: {type: string, enum: [In, NotIn, Exists, DoesNotExist]}
                            values: {type: array, items: {type: string}}
                  pods: &both
                    type: object
                    required: [namespaceSelector, podSelector]
                    properties: {namespaceSelector: *selector, podSelector: *selector}
              ingress:
                description: The first rule that fits a connection to the subject decides.
                type: array
                maxItems: 100
                items:
                  type: object
                  required: [action, from]
                  properties:
                    name: {type: string, maxLength: 100}
                    action: {type: string, enum: [Allow, Deny, Pass]}
                    from: {type: array, minItems: 1, maxItems: 100, items: *pods}
                    ports: &ports
                      type: array
                      minItems: 1
                      maxItems: 100
                      items:
                        type: object
                        minProperties: 1
                        maxProperties: 1
                        properties:
                          namedPort: {type: string}
                          portNumber:
                            type: object
                            required: [port]
                            properties:
                              protocol: &protocol {type: string, default: TCP, enum: [TCP, UDP, SCTP]}
                              port: &port {type: integer, format: int32, minimum: 1, maximum: 65535}
                          portRange:
                            type: object
                            required: [start, end]
                            properties: {protocol: *protocol, start: *port, end: *port}
              egress:
                description: The first rule that fits a connection from the subject decides.
                type: array
                maxItems: 100
                items:
                  type: object
                  required: [action, to]
                  properties:
                    name: {type: string, maxLength: 100}
                    action: {type: string, enum: [Allow, Deny, Pass]}
                    ports: *ports
                    to:
                      type: array
                      minItems: 1
                      maxItems: 100
                      items:
                        type: object
                        minProperties: 1
                        maxProperties: 1
                        properties:
                          namespaces: *selector
                          pods: *both
                          nodes: *selector
                          networks: {type: array, minItems: 1, maxItems: 25, items: {type: string, maxLength: 43}}
