apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: applications.skerry.io
  labels: {skerry.io/access: edit}
spec:
  group: skerry.io
  scope: Namespaced
  names: {plural: applications, singular: application, kind: Application, listKind: ApplicationList, shortNames: [app], categories: [gitops]}
  versions:
  - name: v1
    served: true
    storage: true
    subresources: {status: {}}
    additionalPrinterColumns:
    - {name: Phase, type: string, jsonPath: .status.phase}
    - {name: Health, type: string, jsonPath: .status.health}
    - {name: Revision, type: string, jsonPath: .status.appliedRevision}
    - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
    - {name: Message, type: string, jsonPath: .status.message, priority: 1}
    schema:
      openAPIV3Schema:
        description: Keeps the cluster as the manifests, the kustomization or the Helm chart in a Source say.
        type: object
        required: [spec]
        properties:
          spec:
            type: object
            required: [source]
            properties:
              source: {type: string, minLength: 1, description: The name of a Source in this namespace.}
              flux: {type: object, x-kubernetes-preserve-unknown-fields: true, description: Set where it is translated from an object of Flux.}
              waitFor:
                type: array
                maxItems: 256
                description: If this is set, only the health of these objects counts. They need not be the Application's, and nothing is rolled back for them.
                items:
                  type: object
                  required: [apiVersion, kind, name]
                  properties:
                    apiVersion: {type: string}
                    kind: {type: string}
                    namespace: {type: string}
                    name: {type: string, minLength: 1}
              healthCheckExprs:
                type: array
                maxItems: 64
                description: "CEL expressions that decide the health of a kind, as in Flux."
                items:
                  type: object
                  required: [apiVersion, current]
                  properties:
                    apiVersion: {type: string}
                    kind: {type: string}
                    current: {type: string}
                    inProgress: {type: string}
                    failed: {type: string}
              unmetDependency: {type: string, description: "While this is set, nothing new is applied. It is set for a Flux dependency whose readyExpr is not true."}
              path: {type: string, description: A folder or a file of the Source. Default is all of it.}
              format: {type: string, enum: [Manifests, Kustomize, Helm], description: Default is what the files at the path suggest.}
              variables: {type: object, x-kubernetes-preserve-unknown-fields: true, description: "What ${name} stands for in the files."}
              targetNamespace: {type: string, maxLength: 63, description: For objects that name no namespace. Default is that of the Application.}
              createNamespace: {type: boolean, description: Makes targetNamespace if it is missing. It is never removed.}
              serviceAccountName: {type: string, description: "As whom everything is read and written. Default is `default`, and in kube-system the administrator."}
              helm:
                type: object
                description: For a chart. Later wins of valuesFiles, valuesFrom and values.
                properties:
                  releaseName: {type: string, maxLength: 53, description: Default is the name of the Application.}
                  valuesFiles: {type: array, maxItems: 32, items: {type: string}, description: "Files of the Source, from `path`."}
                  integerValues: {type: array, maxItems: 500, items: {type: string}, description: "Paths such as a.b[0] of whole numbers that templates see as int64, as with Helm's --set."}
                  valuesFrom:
                    type: array
                    maxItems: 32
                    items:
                      type: object
                      required: [kind, name]
                      properties:
                        kind: {type: string, enum: [ConfigMap, Secret]}
                        name: {type: string, minLength: 1}
                        namespace: {type: string, minLength: 1, description: Default is that of the Application.}
                        key: {type: string, default: values.yaml}
                        targetPath: {type: string, maxLength: 250, description: "The content is the one string at this place (`auth.password`)."}
                        optional: {type: boolean}
                  values: {type: object, x-kubernetes-preserve-unknown-fields: true}
              decryption:
                type: object
                required: [secretName]
                properties:
                  secretName: {type: string, minLength: 1, description: A Secret whose values are age identities for files encrypted by SOPS.}
                  namespace: {type: string, minLength: 1, description: Of that Secret. Default is that of the Application.}
              dependsOn: {type: array, maxItems: 64, items: {type: string}, description: Applications of this namespace that are Ready before something new is applied.}
              suspend: {type: boolean, description: Nothing is written. What differs is still told.}
              prune: {type: boolean, default: true, description: Removes what the Source no longer has.}
              pruneLimit:
                x-kubernetes-int-or-string: true
                pattern: '^[0-9]{1,3}%$'
                default: 50%
                description: How many objects may vanish at once without being confirmed.
              drift: {type: string, enum: [Repair, Report], default: Repair, description: What is done when somebody changes or removes an object.}
              ignore:
                type: array
                maxItems: 64
                description: Fields that are set when an object is made, and then left to others.
                items:
                  type: object
                  required: [paths]
                  properties:
                    kind: {type: string}
                    name: {type: string}
                    group: {type: string, description: An API group. It may have wildcards.}
                    labelSelector: {type: string, description: For the labels in the manifest.}
                    annotationSelector: {type: string, description: For the annotations in the manifest.}
                    patterns:
                      type: object
                      description: Regular expressions that have to match the whole value.
                      properties: {kind: {type: string}, name: {type: string}, group: {type: string}, namespace: {type: string}}
                    managers: {type: array, items: {type: string}, description: The fields of these field managers are ignored too.}
                    namespace: {type: string}
                    paths: {type: array, maxItems: 64, items: {type: string, pattern: '^/'}, description: "JSON pointers (`/spec/replicas`)."}
              timeout: {type: string, default: 5m, pattern: '^([0-9]{1,5}(ms|s|m|h)){1,3}$', description: How long a wave or a hook may take to become healthy.}
              installTimeout: {type: string, pattern: '^([0-9]{1,5}(ms|s|m|h)){1,3}$', description: Replaces timeout during an installation.}
              rollback: {type: boolean, default: true, description: Returns to the last healthy state when a new one does not become healthy.}
              retry:
                type: object
                description: Repeats a run that has failed, with its hooks.
                properties:
                  limit: {type: integer, description: "The number of retries. Default is 0, and a negative number means no limit."}
                  installLimit: {type: integer, description: Replaces `limit` until a run has succeeded.}
                  backoff:
                    type: object
                    properties:
                      duration: {type: string, pattern: '^([0-9]{1,5}(s|m|h)){1,3}$', description: The first delay. Default is 5s.}
                      factor: {type: integer, minimum: 1, description: Multiplies the delay after each retry. Default is 2.}
                      maxDuration: {type: string, pattern: '^([0-9]{1,5}(s|m|h)){1,3}$', description: "The longest delay, up to 24h. Default is 3m."}
              deletionPolicy: {type: string, enum: [Delete, Orphan], default: Delete, description: What becomes of the objects when the Application is deleted. Those that hold data stay.}
              manual: {type: boolean, description: A new revision is applied only on `skerry gitops sync APP`.}
              include:
                type: array
                maxItems: 32
                description: More Sources of this namespace, whose files appear in a directory among those of `source`.
                items:
                  type: object
                  required: [source, at]
                  properties:
                    source: {type: string, minLength: 1}
                    at: {type: string, minLength: 1, description: The directory.}
              argoCD: {type: object, x-kubernetes-preserve-unknown-fields: true, description: Set where it is translated from an object of Argo CD.}
              fleet: {type: object, x-kubernetes-preserve-unknown-fields: true, description: "For a repository of Rancher Fleet: clusterName, clusterLabels, clusterAnnotations, clusterGroups, templateValues, repositoryName, helmSecretName."}
          status:
            type: object
            properties:
              observedGeneration: {type: integer}
              phase: {type: string, description: "Waiting, Progressing, Synced, OutOfSync, Failed, RolledBack, Suspended or Deleting."}
              health: {type: string, description: "Of the worst object: Healthy, Paused, Progressing, Unknown, Missing or Degraded."}
              message: {type: string}
              revision: {type: string, description: The revision of the Source of which phase and conditions speak.}
              appliedRevision: {type: string, description: The revision that the cluster is held at.}
              healthyRevision: {type: string, description: The last one that became healthy.}
              appliedAt: {type: string, format: date-time}
              lastHandledSync: {type: string, description: The last value of the annotation skerry.io/sync that was acted on.}
              pruneToken: {type: string, description: "While pruning is held or deferred: the value of the annotation skerry.io/confirm-prune that confirms it."}
              leftOut: {type: array, items: {type: string}, description: "The unreachable Git submodules that the last rendering would have read, as PATH@COMMIT."}
              missingSubmodules: {type: array, items: {type: string}, description: "The unreachable Git submodules that no longer defer pruning, as PATH@COMMIT."}
              notes: {type: array, items: {type: string}, description: What the last rendering skipped or warned about; the first 20.}
              progress: {type: object, x-kubernetes-preserve-unknown-fields: true, description: Where the controller goes on after a restart.}
              objects:
                type: array
                description: What belongs to the Application. An object is entered before it is made.
                items:
                  type: object
                  properties:
                    apiVersion: {type: string}
                    kind: {type: string}
                    namespace: {type: string}
                    name: {type: string}
                    excused: {type: boolean, description: "Not waited for: it was unhealthy before, and this revision does not change it."}
                    onTrial: {type: boolean, description: Made for a revision that has not been healthy yet.}
                    adopted: {type: boolean, description: "It existed before the Application had it, so a rollback does not delete it."}
                    unrestored: {type: boolean, description: The rollback has not been able to write it yet.}
                    reverted: {type: boolean, description: The rollback changes or removes it.}
                    leaving: {type: boolean, description: The Source no longer has it.}
                    held: {type: boolean, description: "Not removed until that is confirmed: more would vanish than pruneLimit allows."}
                    health: {type: string, description: Left out where it is healthy.}
                    message: {type: string}
              differences:
                type: array
                description: Where the cluster is not as the Source says; the first 50.
                items:
                  type: object
                  properties:
                    apiVersion: {type: string}
                    kind: {type: string}
                    namespace: {type: string}
                    name: {type: string}
                    change: {type: string, description: "Missing, Changed, or Extra (the Source no longer has it)."}
                    fields:
                      type: array
                      description: The first 10. Values are JSON, left out where there is none, and `(hidden)` where they may be secret.
                      items:
                        type: object
                        properties:
                          path: {type: string}
                          live: {type: string}
                          wanted: {type: string}
              conditions:
                type: array
                description: Ready is True when `revision` is applied and healthy.
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [type]
                items:
                  type: object
                  required: [type, status]
                  properties:
                    type: {type: string}
                    status: {type: string}
                    reason: {type: string}
                    message: {type: string}
                    observedGeneration: {type: integer}
                    lastTransitionTime: {type: string, format: date-time}
