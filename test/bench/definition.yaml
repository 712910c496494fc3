# A custom kind as generators of operators write them: descriptions, defaults, patterns, rules, conditions, columns.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: backups.bench.example}
spec:
  group: bench.example
  scope: Namespaced
  names: {plural: backups, kind: Backup}
  versions:
  - name: v1
    served: true
    storage: true
    subresources: {status: {}}
    additionalPrinterColumns:
    - {name: Interval, type: string, jsonPath: .spec.interval}
    - {name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status'}
    - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
    schema:
      openAPIV3Schema:
        type: object
        description: A Backup copies folders to a bucket again and again, and removes the copies that are too old.
        properties:
          apiVersion: {type: string, description: The group and the version of the schema in which this object is written.}
          kind: {type: string, description: What kind of object this is. It cannot be changed.}
          metadata: {type: object}
          spec:
            type: object
            description: What is to be copied, where to, and how often.
            required: [interval, sources, target]
            properties:
              interval:
                type: string
                description: The time from the beginning of one copy to the beginning of the next, such as 1h30m.
                maxLength: 20
                pattern: '^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$'
                x-kubernetes-validations:
                - {rule: "duration(self) >= duration('1m')", message: must be a minute at least}
              suspend: {type: boolean, default: false, description: No further copy is begun. One that runs is finished.}
              compression: {type: string, enum: [None, Gzip, Zstd], default: Zstd, description: How files are packed before they are sent.}
              note: {type: string, maxLength: 2048, description: A text for people that is kept with each copy.}
              tags:
                type: object
                description: They are given to every file in the bucket, for its rules of billing and of access.
                additionalProperties: {type: string}
              keep:
                type: object
                description: How many copies are kept. The oldest ones go first, when the bucket is full or there are too many.
                properties:
                  least: {type: integer, format: int32, minimum: 1, default: 1, description: So many stay even if the bucket is full.}
                  most: {type: integer, format: int32, maximum: 1000, default: 10, description: More than these never stay.}
                x-kubernetes-validations:
                - {rule: self.least <= self.most, message: least must not be more than most}
              sources:
                type: array
                description: The folders that are copied, one after another in the order in which they stand here.
                maxItems: 32
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [name]
                x-kubernetes-validations:
                - {rule: "self.all(s, s.path.startsWith('/'))", message: paths must be absolute}
                items:
                  type: object
                  required: [name, path]
                  properties:
                    name: {type: string, maxLength: 63, pattern: '^[a-z0-9]([-a-z0-9]*[a-z0-9])?$', description: What the folder is called in the copy.}
                    path: {type: string, maxLength: 1024, description: Where it is in the volume. Links that lead out of it are not followed.}
                    exclude: {type: array, items: {type: string}, description: Patterns of the names of files that are left out.}
              target:
                type: object
                description: The bucket that takes the copies. It has to be there already.
                required: [url]
                x-kubernetes-validations:
                - {rule: "!has(self.secretRef) || self.url.startsWith('https://')", message: credentials are sent by HTTPS only}
                properties:
                  url: {type: string, format: uri, maxLength: 2048, description: The address of the bucket with the folder in it.}
                  region: {type: string, description: Needed only where the address does not say it.}
                  secretRef:
                    type: object
                    description: A Secret of the same namespace that has the credentials for the bucket.
                    required: [name]
                    properties:
                      name: {type: string, description: The name of the Secret.}
                      key: {type: string, default: token, description: Which of its values is meant.}
          status:
            type: object
            description: What has been done so far, as the operator last saw it.
            properties:
              observedGeneration: {type: integer, format: int64, description: The generation of the object that all of this speaks of.}
              lastCopyTime: {type: string, format: date-time, description: When the last copy that succeeded was begun.}
              size: {x-kubernetes-int-or-string: true, description: What all copies take in the bucket together.}
              conditions:
                type: array
                description: Ready says that the last copy succeeded, Stalled that trying again will not help.
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [type]
                items:
                  type: object
                  required: [type, status, reason, lastTransitionTime]
                  properties:
                    type: {type: string, maxLength: 316, pattern: '^([a-z0-9.-]+/)?[A-Za-z0-9][-A-Za-z0-9_.]*$', description: What the condition is about.}
                    status: {type: string, enum: ["True", "False", Unknown], description: Whether it holds.}
                    reason: {type: string, maxLength: 1024, pattern: '^[A-Za-z][A-Za-z0-9_,:]*$', description: One word for programs that says why.}
                    message: {type: string, maxLength: 32768, description: The same for people. It may be empty.}
                    observedGeneration: {type: integer, format: int64, minimum: 0, description: The generation for which it was found.}
                    lastTransitionTime: {type: string, format: date-time, description: When the status last became another one.}
