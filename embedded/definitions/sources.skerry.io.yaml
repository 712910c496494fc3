apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: sources.skerry.io
  labels: {skerry.io/access: edit}
spec:
  group: skerry.io
  scope: Namespaced
  names: {kind: Source, listKind: SourceList, plural: sources, singular: source, categories: [gitops]}
  versions:
  - name: v1
    served: true
    storage: true
    subresources: {status: {}}
    additionalPrinterColumns:
    - {name: URL, type: string, jsonPath: .status.url}
    - {name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status'}
    - {name: Status, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].message'}
    - {name: Suspended, type: boolean, jsonPath: .spec.suspend, priority: 1}
    - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
    schema:
      openAPIV3Schema:
        description: Files that the server fetches again and again, and of which it keeps the last good state.
        type: object
        required: [spec]
        properties:
          spec:
            description: Has exactly one of git, oci, archive, chart and supplied.
            type: object
            oneOf: [{required: [git]}, {required: [oci]}, {required: [archive]}, {required: [chart]}, {required: [supplied]}]
            properties:
              git:
                description: A git repository. Of commit, ref, semver, tag and branch the first counts; without any, its HEAD.
                type: object
                required: [url]
                properties:
                  url: {type: string, maxLength: 2048, description: "https://, http://, ssh://user@host/path or user@host:path."}
                  branch: {type: string, maxLength: 255, description: The branch to follow.}
                  tag: {type: string, maxLength: 255, description: The tag to follow.}
                  semver: {type: string, maxLength: 255, description: "The highest tag in this range, as 1.x."}
                  ref: {type: string, maxLength: 255, description: "Any reference, as refs/pull/7/head, or a branch or tag."}
                  commit: {type: string, pattern: '^([0-9a-f]{40}|[0-9a-f]{64})$', description: The whole id of a commit.}
                  submodules: {type: boolean, description: "Include the files of submodules, recursively."}
                  verify:
                    description: Take only what one of these keys has signed.
                    type: object
                    required: [secretRef]
                    properties:
                      mode: {type: string, enum: [Commit, Tag, TagAndCommit], default: Commit, description: What must be signed.}
                      secretRef:
                        description: A Secret whose values are armoured OpenPGP public keys, or lines with SSH public keys.
                        type: object
                        required: [name]
                        properties: {name: {type: string, minLength: 1}}
              oci:
                description: An artifact in a registry. Of digest, semver and tag the first counts; without any, the tag latest.
                type: object
                required: [url]
                properties:
                  url: {type: string, maxLength: 2048, description: "oci://host/repository"}
                  tag: {type: string, maxLength: 128, description: The tag to follow.}
                  semver: {type: string, maxLength: 255, description: The highest tag in this range.}
                  digest: {type: string, pattern: '^sha256:[0-9a-f]{64}$', description: Of the manifest.}
                  mediaType: {type: string, description: Of the layer to unpack; by default the first.}
                  plainHTTP: {type: boolean, description: The registry has no TLS.}
                  verify:
                    description: Accept only what one of these keys has signed with cosign. The URL must begin with oci://.
                    type: object
                    required: [secretRef]
                    properties:
                      secretRef:
                        description: A Secret with PEM public keys in entries whose names end in .pub.
                        type: object
                        required: [name]
                        properties: {name: {type: string, minLength: 1}}
              archive:
                description: A tar or tar.gz file.
                type: object
                required: [url]
                properties:
                  url: {type: string, maxLength: 2048, description: "https:// or http://"}
                  digest: {type: string, pattern: '^sha256:[0-9a-f]{64}$', description: Take only the file with this digest.}
              chart:
                description: A Helm chart. Its Chart.yaml is at the top of the files.
                type: object
                required: [url]
                properties:
                  url: {type: string, maxLength: 2048, description: "The repository (https://, http://, oci://); without a name, the chart itself."}
                  name: {type: string, maxLength: 255, description: Of the chart in the repository.}
                  version: {type: string, maxLength: 255, description: A version or a range; by default the highest release.}
                  plainHTTP: {type: boolean, description: The registry has no TLS.}
                  passCredentials: {type: boolean, description: Also to another host on which the index says that the chart is.}
                  verify:
                    description: Accept only what one of these keys has signed with cosign. The URL must begin with oci://.
                    type: object
                    required: [secretRef]
                    properties:
                      secretRef:
                        description: A Secret with PEM public keys in entries whose names end in .pub.
                        type: object
                        required: [name]
                        properties: {name: {type: string, minLength: 1}}
              supplied:
                description: The server brings the files itself, from its hub or its manifests folder. In a Source that it did not make, nothing comes.
                type: object
                properties:
                  by: {type: string, maxLength: 2048, description: "From where, for people to read."}
              secretRef:
                description: A Secret of this namespace with username and password, bearerToken or .dockerconfigjson; ca.crt, tls.crt and tls.key; for SSH identity and known_hosts.
                type: object
                required: [name]
                properties: {name: {type: string, minLength: 1}}
              certSecretRef:
                description: A Secret whose ca.crt, tls.crt and tls.key are used in place of those of secretRef.
                type: object
                required: [name]
                properties: {name: {type: string, minLength: 1}}
              secretNamespace: {type: string, minLength: 1, maxLength: 63, description: "Only in kube-system: the namespace of the Secrets that the Source names."}
              insecureSkipTLSVerify: {type: boolean, description: Believe any certificate.}
              interval: {type: string, default: 1m, pattern: '^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$', description: How often the origin is asked; at most once a second.}
              timeout: {type: string, default: 10m, pattern: '^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$', description: How long one fetch may take.}
              suspend: {type: boolean, description: Fetch nothing and keep what is there.}
          status:
            type: object
            properties:
              observedGeneration: {type: integer, format: int64}
              url: {type: string, description: Of the origin.}
              revision: {type: string, description: "What the origin calls the files that are held, as main@sha1:..."}
              message: {type: string, description: The first line of the commit.}
              signer: {type: string, description: The fingerprint of the key that signed it.}
              digest: {type: string, description: Of the files that are held.}
              files: {type: integer, format: int64}
              bytes: {type: integer, format: int64}
              lastUpdateTime: {type: string, format: date-time, description: When this revision came.}
              history:
                description: The last 20 revisions that were fetched, newest first.
                type: array
                items:
                  type: object
                  properties:
                    revision: {type: string}
                    message: {type: string, description: The first line of the commit message.}
                    author: {type: string}
                    time: {type: string, format: date-time, description: "When the revision was made or, if its origin does not say, fetched."}
              fetchedBy: {type: string, description: "Set to hub if a site got the files from its hub."}
              lastHandledSync: {type: string, description: The value of the annotation skerry.io/sync at the last attempt.}
              conditions:
                description: Ready tells how the last attempt went. The files stay when it is False.
                type: array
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
                    observedGeneration: {type: integer, format: int64}
                    lastTransitionTime: {type: string, format: date-time}
