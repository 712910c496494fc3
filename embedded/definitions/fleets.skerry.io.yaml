apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: fleets.skerry.io
spec:
  group: skerry.io
  scope: Cluster
  names: {kind: Fleet, listKind: FleetList, plural: fleets, singular: fleet}
  versions:
  - name: v1
    served: true
    storage: true
    subresources: {status: {}}
    additionalPrinterColumns:
    - {name: State, type: string, jsonPath: .status.state}
    - {name: Revision, type: string, jsonPath: .status.revision}
    - {name: Sites, type: integer, jsonPath: .status.sites.total}
    - {name: Updated, type: integer, jsonPath: .status.sites.updated}
    - {name: Healthy, type: integer, jsonPath: .status.sites.healthy}
    - {name: Message, type: string, jsonPath: .status.message}
    schema:
      openAPIV3Schema:
        description: What the sites of a hub follow, and how far its roll-out has come. A hub has one, named default.
        type: object
        required: [spec]
        properties:
          metadata:
            type: object
            properties: {name: {type: string, enum: [default]}}
          spec:
            type: object
            properties:
              source: {type: string, default: gitops, description: The Source in kube-system that has the repository.}
              file: {type: string, default: fleet.yaml, description: The fleet's file in it.}
              paused: {type: boolean, description: The roll-out goes on to no further site.}
              abort: {type: string, description: "A revision that is given up: its sites return to what they had."}
              attempt: {type: integer, description: "Raise it to restart a stopped rollout, and to make degraded sites retry their failed applications."}
          status:
            type: object
            properties:
              observedGeneration: {type: integer}
              state: {type: string, description: "Complete, Degraded (all waves have finished, but some sites are not healthy or some objects reach none), Unknown, Progressing, Paused, Stopped, or Failed (the commit cannot be read; sites keep what they have)."}
              message: {type: string}
              undelivered: {type: array, items: {type: string}, description: "Objects of the commit that reach no site, each with the reason."}
              notes: {type: array, items: {type: string}, description: "Selectors that match no site, and what the hub leaves to the sites to fetch or check."}
              problem: {type: string, description: "Why the newest commit cannot be rolled out, also while an earlier one is on its way or paused."}
              revision: {type: string, description: The commit that is rolled out.}
              stableRevision: {type: string, description: The last one that has passed all waves.}
              attempt: {type: integer}
              history:
                description: The last 20 rollouts, newest first.
                type: array
                items:
                  type: object
                  properties:
                    revision: {type: string}
                    state: {type: string, description: "As the Fleet's state, or Superseded."}
                    message: {type: string}
                    startedAt: {type: string, format: date-time}
                    finishedAt: {type: string, format: date-time}
              progress: {type: object, x-kubernetes-preserve-unknown-fields: true, description: From where a restarted hub goes on.}
              sites:
                type: object
                properties:
                  total: {type: integer}
                  updated: {type: integer, description: They run what the revision says for them.}
                  healthy: {type: integer}
                  degraded: {type: integer}
                  held: {type: integer}
                  offline: {type: integer}
                  unknown: {type: integer}
              waves:
                type: array
                items:
                  type: object
                  properties:
                    name: {type: string}
                    sites: {type: integer}
                    updated: {type: integer, description: They have been offered it.}
                    healthy: {type: integer}
                    degraded: {type: integer}
