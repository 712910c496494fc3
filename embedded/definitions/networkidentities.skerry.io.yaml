apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: networkidentities.skerry.io
spec:
  group: skerry.io
  scope: Cluster
  names: {kind: NetworkIdentity, listKind: NetworkIdentityList, plural: networkidentities, singular: networkidentity}
  versions:
  - name: v1
    served: true
    storage: true
    additionalPrinterColumns:
    - {name: Namespace, type: string, jsonPath: .spec.namespace}
    - {name: Pod, type: string, jsonPath: .spec.pod}
    - {name: Addresses, type: string, jsonPath: .spec.addresses}
    schema:
      openAPIV3Schema:
        description: What nodes know of a pod or a namespace, to enforce network policies. The server writes it.
        type: object
        properties:
          spec:
            type: object
            properties:
              namespace: {type: string}
              pod: {type: string, description: Without it the labels are the namespace's.}
              node: {type: string}
              serviceAccount: {type: string}
              mesh:
                type: object
                description: The AuthorizationPolicies of a namespace in the mesh.
                x-kubernetes-preserve-unknown-fields: true
              labels: {type: object, additionalProperties: {type: string}}
              addresses: {type: array, items: {type: string}}
              ports:
                type: array
                items: {type: object, properties: {name: {type: string}, protocol: {type: string}, port: {type: integer}}}
