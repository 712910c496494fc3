apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: serverstransports.traefik.io
spec:
  group: traefik.io
  scope: Namespaced
  names: {plural: serverstransports, singular: serverstransport, kind: ServersTransport, listKind: ServersTransportList}
  versions:
  - name: v1alpha1
    served: true
    storage: true
    schema:
      openAPIV3Schema:
        description: How the ingress connects to Services that name it in traefik.ingress.kubernetes.io/service.serverstransport.
        type: object
        required: [spec]
        properties:
          spec: {type: object, x-kubernetes-preserve-unknown-fields: true}
