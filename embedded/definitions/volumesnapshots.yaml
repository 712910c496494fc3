apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: volumesnapshots.snapshot.storage.k8s.io
  labels: {skerry.io/access: edit}
  annotations:
    api-approved.kubernetes.io: https://github.com/kubernetes-csi/external-snapshotter/pull/814
spec:
  group: snapshot.storage.k8s.io
  scope: Namespaced
  names: {plural: volumesnapshots, singular: volumesnapshot, kind: VolumeSnapshot, listKind: VolumeSnapshotList, shortNames: [vs]}
  versions:
  - name: v1
    served: true
    storage: true
    subresources: {status: {}}
    additionalPrinterColumns:
    - {name: ReadyToUse, type: boolean, jsonPath: .status.readyToUse}
    - {name: SourcePVC, type: string, jsonPath: .spec.source.persistentVolumeClaimName}
    - {name: SourceSnapshotContent, type: string, jsonPath: .spec.source.volumeSnapshotContentName}
    - {name: RestoreSize, type: string, jsonPath: .status.restoreSize}
    - {name: SnapshotClass, type: string, jsonPath: .spec.volumeSnapshotClassName}
    - {name: SnapshotContent, type: string, jsonPath: .status.boundVolumeSnapshotContentName}
    - {name: CreationTime, type: date, jsonPath: .status.creationTime}
    - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
    schema:
      openAPIV3Schema:
        type: object
        description: The data of a claim at one point in time. A new claim can name it as its data source.
        required: [spec]
        properties:
          spec:
            type: object
            required: [source]
            properties:
              source:
                type: object
                description: Exactly one of its fields is set. It cannot be changed.
                properties:
                  persistentVolumeClaimName: {type: string, description: The claim in this namespace of which a snapshot is taken.}
                  volumeSnapshotContentName: {type: string, description: The VolumeSnapshotContent of a snapshot that already exists.}
                x-kubernetes-validations:
                - {rule: "has(self.persistentVolumeClaimName) != has(self.volumeSnapshotContentName)", message: set either persistentVolumeClaimName or volumeSnapshotContentName}
                - {rule: self == oldSelf, message: the source cannot be changed}
              volumeSnapshotClassName: {type: string, minLength: 1, description: "The VolumeSnapshotClass. If it is not set, the default class of the volume's driver applies."}
          status:
            type: object
            properties:
              boundVolumeSnapshotContentName: {type: string}
              creationTime: {type: string, format: date-time, description: The point in time that the snapshot shows.}
              readyToUse: {type: boolean, description: Whether a claim can be filled from it.}
              restoreSize: {x-kubernetes-int-or-string: true, anyOf: [{type: integer}, {type: string}], description: The smallest size that such a claim may request.}
              volumeGroupSnapshotName: {type: string}
              error:
                type: object
                description: Why the latest attempt failed. It is removed when one succeeds.
                properties: {message: {type: string}, time: {type: string, format: date-time}}
