apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: nodesettings.skerry.io
spec:
  group: skerry.io
  scope: Cluster
  names: {kind: NodeSettings, listKind: NodeSettingsList, plural: nodesettings, singular: nodesetting}
  versions:
  - name: v1
    served: true
    storage: true
    subresources: {status: {}}
    additionalPrinterColumns:
    - {name: State, type: string, jsonPath: .status.state}
    - {name: Message, type: string, jsonPath: .status.message}
    schema:
      openAPIV3Schema:
        description: Skerry's settings for the nodes of a site, which take them one at a time. A site has at most one, named default.
        type: object
        required: [spec]
        properties:
          metadata:
            type: object
            properties: {name: {type: string, enum: [default]}}
          spec:
            type: object
            properties:
              settings: {type: object, x-kubernetes-preserve-unknown-fields: true, description: The settings of the nodes that are not listed in nodes.}
              nodes:
                type: object
                description: All settings of particular nodes, by name.
                additionalProperties: {type: object, x-kubernetes-preserve-unknown-fields: true}
          status:
            type: object
            properties:
              observedGeneration: {type: integer}
              state: {type: string, description: "Progressing, Stopped or Complete."}
              message: {type: string}
              pendingNodes: {type: array, items: {type: string}, description: The reachable nodes that do not have their settings yet.}
