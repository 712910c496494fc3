apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: referencegrants.gateway.networking.k8s.io
  labels: {skerry.io/access: edit}
  annotations:
    api-approved.kubernetes.io: https://github.com/kubernetes-sigs/gateway-api/pull/4530
    gateway.networking.k8s.io/bundle-version: v1.6.1
    gateway.networking.k8s.io/channel: experimental
spec:
  group: gateway.networking.k8s.io
  scope: Namespaced
  names: {plural: referencegrants, singular: referencegrant, kind: ReferenceGrant, listKind: ReferenceGrantList, categories: [gateway-api], shortNames: [refgrant]}
  versions:
  - name: v1
    served: true
    storage: false
    schema: &schema
      openAPIV3Schema:
        type: object
        required: [spec]
        properties:
          spec:
            type: object
            required: [from, to]
            properties:
              from:
                type: array
                minItems: 1
                maxItems: 16
                items: {type: object, required: [group, kind, namespace], properties: {group: {type: string}, kind: {type: string}, namespace: {type: string}}}
              to:
                type: array
                minItems: 1
                maxItems: 16
                items: {type: object, required: [group, kind], properties: {group: {type: string}, kind: {type: string}, name: {type: string}}}
  - {name: v1beta1, served: true, storage: true, schema: *schema}
