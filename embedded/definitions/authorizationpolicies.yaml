apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: authorizationpolicies.security.istio.io
  labels: {skerry.io/access: edit}
spec:
  group: security.istio.io
  scope: Namespaced
  names: {kind: AuthorizationPolicy, listKind: AuthorizationPolicyList, plural: authorizationpolicies, singular: authorizationpolicy, shortNames: [ap]}
  versions:
  - name: v1
    served: true
    storage: false
    subresources: {status: {}}
    additionalPrinterColumns: &columns
    - {name: Action, type: string, jsonPath: .spec.action}
    - {name: Accepted, type: string, jsonPath: '.status.conditions[?(@.type=="skerry.io/Accepted")].status'}
    - {name: Enforced, type: string, jsonPath: '.status.conditions[?(@.type=="skerry.io/Enforced")].status'}
    - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
    schema: &schema
      openAPIV3Schema:
        type: object
        description: Allows or denies TCP connections to pods of the mesh, by the client's service account.
        properties:
          # Nothing is pruned: a rule without its misspelled field would match more connections.
          spec:
            type: object
            x-kubernetes-preserve-unknown-fields: true
            properties:
              action: {type: string, enum: [ALLOW, DENY, AUDIT, CUSTOM]}
              selector:
                type: object
                x-kubernetes-preserve-unknown-fields: true
                properties:
                  matchLabels: {type: object, additionalProperties: {type: string}}
              rules: {type: array, items: {type: object, x-kubernetes-preserve-unknown-fields: true}}
          status: {type: object, x-kubernetes-preserve-unknown-fields: true}
  # Istio stores this version, so its CRD can replace this one.
  - name: v1beta1
    served: true
    storage: true
    subresources: {status: {}}
    additionalPrinterColumns: *columns
    schema: *schema
