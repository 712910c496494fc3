apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: network-attachment-definitions.k8s.cni.cncf.io
spec:
  group: k8s.cni.cncf.io
  scope: Namespaced
  names:
    plural: network-attachment-definitions
    singular: network-attachment-definition
    kind: NetworkAttachmentDefinition
    listKind: NetworkAttachmentDefinitionList
    shortNames: [net-attach-def, nad]
  versions:
  - name: v1
    served: true
    storage: true
    schema:
      openAPIV3Schema:
        description: A network that pods join with the annotation k8s.v1.cni.cncf.io/networks.
        type: object
        properties:
          spec:
            type: object
            properties:
              config: {type: string, description: The CNI configuration as JSON.}
