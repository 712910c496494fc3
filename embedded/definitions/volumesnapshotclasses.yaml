apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: volumesnapshotclasses.snapshot.storage.k8s.io
  annotations:
    api-approved.kubernetes.io: https://github.com/kubernetes-csi/external-snapshotter/pull/814
spec:
  group: snapshot.storage.k8s.io
  scope: Cluster
  names: {plural: volumesnapshotclasses, singular: volumesnapshotclass, kind: VolumeSnapshotClass, listKind: VolumeSnapshotClassList, shortNames: [vsclass, vsclasses]}
  versions:
  - name: v1
    served: true
    storage: true
    additionalPrinterColumns:
    - {name: Driver, type: string, jsonPath: .driver}
    - {name: DeletionPolicy, type: string, jsonPath: .deletionPolicy}
    - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
    schema:
      openAPIV3Schema:
        type: object
        description: The settings with which a driver takes snapshots.
        required: [deletionPolicy, driver]
        properties:
          deletionPolicy: {type: string, enum: [Delete, Retain], description: Whether the data is deleted with the VolumeSnapshot.}
          driver: {type: string, description: "The provisioner of the volumes, such as rancher.io/local-path."}
          parameters: {type: object, additionalProperties: {type: string}, description: "Settings of the driver. The built-in ones know freezeLimit, a duration."}
