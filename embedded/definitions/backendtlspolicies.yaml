apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: backendtlspolicies.gateway.networking.k8s.io
  labels: {skerry.io/access: edit}
  annotations:
    api-approved.kubernetes.io: https://github.com/kubernetes-sigs/gateway-api/pull/4530
    gateway.networking.k8s.io/bundle-version: v1.6.1
    gateway.networking.k8s.io/channel: experimental
spec:
  group: gateway.networking.k8s.io
  scope: Namespaced
  names: {plural: backendtlspolicies, singular: backendtlspolicy, kind: BackendTLSPolicy, listKind: BackendTLSPolicyList, categories: [gateway-api], shortNames: [btlspolicy]}
  versions:
  - name: v1
    served: true
    storage: true
    subresources: {status: {}}
    schema:
      openAPIV3Schema:
        type: object
        required: [spec]
        properties:
          status: {type: object, x-kubernetes-preserve-unknown-fields: true}
          spec:
            type: object
            required: [targetRefs, validation]
            properties:
              targetRefs:
                type: array
                minItems: 1
                maxItems: 16
                items: {type: object, required: [group, kind, name], properties: {group: {type: string}, kind: {type: string}, name: {type: string}, sectionName: {type: string}}}
              options: {type: object, maxProperties: 16, additionalProperties: {type: string}}
              validation:
                type: object
                required: [hostname]
                properties:
                  hostname: {type: string}
                  wellKnownCACertificates: {type: string}
                  caCertificateRefs:
                    type: array
                    maxItems: 8
                    items: {type: object, required: [group, kind, name], properties: {group: {type: string}, kind: {type: string}, name: {type: string}}}
                  subjectAltNames:
                    type: array
                    maxItems: 5
                    items: {type: object, required: [type], properties: {type: {type: string, enum: [Hostname, URI]}, hostname: {type: string}, uri: {type: string}}}
