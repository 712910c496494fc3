apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: volumesnapshotcontents.snapshot.storage.k8s.io
  annotations:
    api-approved.kubernetes.io: https://github.com/kubernetes-csi/external-snapshotter/pull/955
spec:
  group: snapshot.storage.k8s.io
  scope: Cluster
  names: {plural: volumesnapshotcontents, singular: volumesnapshotcontent, kind: VolumeSnapshotContent, listKind: VolumeSnapshotContentList, shortNames: [vsc, vscs]}
  versions:
  - name: v1
    served: true
    storage: true
    subresources: {status: {}}
    additionalPrinterColumns:
    - {name: ReadyToUse, type: boolean, jsonPath: .status.readyToUse}
    - {name: RestoreSize, type: integer, jsonPath: .status.restoreSize}
    - {name: DeletionPolicy, type: string, jsonPath: .spec.deletionPolicy}
    - {name: Driver, type: string, jsonPath: .spec.driver}
    - {name: VolumeSnapshotClass, type: string, jsonPath: .spec.volumeSnapshotClassName}
    - {name: VolumeSnapshot, type: string, jsonPath: .spec.volumeSnapshotRef.name}
    - {name: VolumeSnapshotNamespace, type: string, jsonPath: .spec.volumeSnapshotRef.namespace}
    - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
    schema:
      openAPIV3Schema:
        type: object
        description: The stored data of a VolumeSnapshot.
        required: [spec]
        properties:
          spec:
            type: object
            required: [deletionPolicy, driver, source, volumeSnapshotRef]
            properties:
              deletionPolicy: {type: string, enum: [Delete, Retain], description: Whether this object and the data are deleted with the VolumeSnapshot.}
              driver: {type: string}
              source:
                type: object
                description: Exactly one of its fields is set. It cannot be changed.
                properties:
                  volumeHandle: {type: string, description: The volume of which a snapshot is taken.}
                  snapshotHandle: {type: string, description: A snapshot that already exists.}
                x-kubernetes-validations:
                - {rule: "has(self.volumeHandle) != has(self.snapshotHandle)", message: set either volumeHandle or snapshotHandle}
                - {rule: self == oldSelf, message: the source cannot be changed}
              sourceVolumeMode: {type: string}
              volumeSnapshotClassName: {type: string}
              volumeSnapshotRef:
                type: object
                description: The only VolumeSnapshot that may be bound to it.
                x-kubernetes-map-type: atomic
                required: [name, namespace]
                properties:
                  apiVersion: {type: string}
                  fieldPath: {type: string}
                  kind: {type: string}
                  name: {type: string}
                  namespace: {type: string}
                  resourceVersion: {type: string}
                  uid: {type: string}
          status:
            type: object
            properties:
              creationTime: {type: integer, format: int64, description: "The point in time that the snapshot shows, in nanoseconds since 1970."}
              readyToUse: {type: boolean}
              restoreSize: {type: integer, format: int64, minimum: 0, description: In bytes.}
              snapshotHandle: {type: string, description: "Where the data is. For the built-in classes, it is NODE:PATH."}
              volumeGroupSnapshotHandle: {type: string}
              error:
                type: object
                properties: {message: {type: string}, time: {type: string, format: date-time}}
