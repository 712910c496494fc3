apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: sites.skerry.io
spec:
  group: skerry.io
  scope: Cluster
  names: {kind: Site, listKind: SiteList, plural: sites, singular: site}
  versions:
  - name: v1
    served: true
    storage: true
    subresources: {status: {}}
    selectableFields: [{jsonPath: .status.state}]
    additionalPrinterColumns:
    - {name: State, type: string, jsonPath: .status.state}
    - {name: Revision, type: string, jsonPath: .status.revision}
    - {name: Wave, type: string, jsonPath: .status.wave}
    - {name: Seen, type: date, jsonPath: .status.seen}
    - {name: Message, type: string, jsonPath: .status.message}
    - {name: Latitude, type: number, jsonPath: .spec.location.latitude, priority: 1}
    - {name: Longitude, type: number, jsonPath: .spec.location.longitude, priority: 1}
    schema:
      openAPIV3Schema:
        description: A cluster that follows this hub. Its labels decide what it gets; they are the hub's word, never the site's.
        type: object
        properties:
          spec:
            type: object
            default: {}
            properties:
              location:
                description: Where it stands on the map.
                type: object
                required: [latitude, longitude]
                properties:
                  latitude: {type: number, minimum: -90, maximum: 90}
                  longitude: {type: number, minimum: -180, maximum: 180}
              timeZone: {type: string, maxLength: 64, description: "Of its maintenance windows, as Europe/Berlin. UTC if there is none."}
              keyHash: {type: string, maxLength: 64, description: "The SHA-256 of its key, set when it registers. Without one, the name is kept for who comes with a token made for it."}
              keepsLabels: {type: boolean, description: "It keeps the labels that Git has added if Git drops it. The hub sets this once a complete rollout has declared it."}
              declaredLabels:
                description: The hub lists the labels that come from Git here, each with any value that it had before.
                type: object
                additionalProperties: {type: object, properties: {replaces: {type: string}}}
              revoked: {type: boolean, description: "It is not let in any more, and nobody else gets its name."}
              confirmedTree: {type: string, maxLength: 64, description: A tree that it takes however many applications vanish with it.}
              paused: {type: boolean, description: It is offered nothing new.}
              attempt: {type: integer, description: Raise it to make the site retry the applications that have failed.}
          status:
            description: Written when something changes, not by heartbeats.
            type: object
            properties:
              state: {type: string, description: "Healthy, Progressing, Degraded, Held (it has said not now, or waits for its window), Pending (it has been given nothing yet), Unknown (this hub has not heard from it yet, or it cannot check its health), Offline or Revoked."}
              message: {type: string}
              seen: {type: string, format: date-time, description: "When it last had news; if it is Offline, when it was last heard."}
              wave: {type: string, description: Its wave in roll-outs.}
              revision: {type: string, description: The commit that brought what it runs.}
              tree: {type: string, description: The digest of what it runs.}
              reported: {type: string, format: date-time, description: When its report last changed.}
              health: {type: string, description: "Of the whole site, as last reported: Healthy, Progressing, Degraded or Unknown."}
              revisionHealth: {type: string, description: "The same for the hub's applications alone. Only this stops rollouts."}
              namespacesWithoutBackups: {type: array, items: {type: string}, description: "Up to 8 namespaces that have bound claims, but no scheduled backup."}
              claimsListed: {type: boolean, description: "Whether backups and namespacesWithoutBackups account for the site's claims. It is false during an incomplete restore, and absent for earlier versions."}
              excused: {type: boolean, description: "Its applications lack pods while a node is down, which does not count against the commit."}
              since: {type: string, format: date-time, description: When tree or revisionHealth last changed.}
              causes:
                description: Why it is not healthy, worst first. At most five.
                type: array
                items:
                  type: object
                  properties:
                    severity: {type: string, description: "Critical, Warning, Unknown or Info. The first two make the site Degraded."}
                    since: {type: string, format: date-time, description: "When it began, or else when the site first saw it."}
                    application: {type: string, description: The Application that the log belongs to.}
                    reason: {type: string}
                    kind: {type: string}
                    namespace: {type: string}
                    name: {type: string}
                    message: {type: string}
                    log: {type: array, items: {type: string}, description: The last lines of a container that has crashed.}
              moreCauses: {type: integer, description: The number of causes that were left out.}
              versions: {type: object, additionalProperties: {type: integer}, description: The number of nodes for each version of Skerry.}
              backups:
                description: The first four BackupSchedules, stale ones first.
                type: array
                items:
                  type: object
                  properties:
                    namespace: {type: string}
                    name: {type: string}
                    lastSuccessTime: {type: string, format: date-time}
                    stale: {type: boolean}
                    message: {type: string}
              certificates:
                description: The three certificates that expire first, of the leading server and of TLS Secrets.
                type: array
                items:
                  type: object
                  properties:
                    name: {type: string}
                    notAfter: {type: string, format: date-time}
                    expiring: {type: boolean, description: "Less than 30 days, and less than a quarter of its lifetime, are left."}
              held: {type: string, description: Why it has said "not now".}
              heldUntil: {type: string, description: When that hold ends.}
              waiting: {type: string, description: Why it has not taken a tree that it has fetched.}
              problem: {type: string, description: What it has failed to do.}
              version: {type: string, description: Of its Skerry.}
              offer: {type: object, x-kubernetes-preserve-unknown-fields: true, description: "What it is to run, and to what it would return."}
              applications:
                description: Counts, and the first few that are not healthy.
                type: object
                properties:
                  total: {type: integer}
                  healthy: {type: integer}
                  others:
                    type: array
                    items:
                      type: object
                      properties: {name: {type: string}, state: {type: string}, message: {type: string}}
              nodes:
                description: The first few; those that are not ready first.
                type: array
                items:
                  type: object
                  properties: {name: {type: string}, ready: {type: boolean}, version: {type: string}, sealed: {type: boolean}, asleep: {type: boolean}}
              pods:
                type: object
                properties: {total: {type: integer}, ready: {type: integer}}
              troubles:
                description: The first few pods that do not run.
                type: array
                items:
                  type: object
                  properties: {namespace: {type: string}, name: {type: string}, reason: {type: string}}
              facts:
                description: What it says of its capacity, and the digest of its kinds and policies. For rendering and `skerry hub plan`.
                type: object
                x-kubernetes-preserve-unknown-fields: true
