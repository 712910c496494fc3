apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: machines.skerry.io
spec:
  group: skerry.io
  scope: Cluster
  names: {kind: Machine, listKind: MachineList, plural: machines, singular: machine}
  versions:
  - name: v1
    served: true
    storage: true
    additionalPrinterColumns:
    - {name: Role, type: string, jsonPath: .spec.role}
    - {name: Serial, type: string, jsonPath: .spec.serial}
    - {name: Fingerprint, type: string, jsonPath: .spec.fingerprint}
    - {name: Approved, type: date, jsonPath: .spec.approvedAt}
    schema:
      openAPIV3Schema:
        description: The hub's record of the machine that it has approved for a node of a site. Its name is SITE.NODE. Only the hub writes it.
        type: object
        required: [spec]
        properties:
          spec:
            type: object
            required: [site, node, role, fingerprint]
            properties:
              site: {type: string}
              node: {type: string}
              role: {type: string, enum: [server, agent]}
              fingerprint: {type: string, description: The first half of the SHA-256 of its enrollment key.}
              serial: {type: string}
              macs: {type: array, items: {type: string}}
              hostname: {type: string}
              tpm: {type: string, description: The SHA-256 of the endorsement key that it has proved to have.}
              tpmCertified: {type: boolean, description: A CA in hub-tpm-ca-file has certified that key.}
              approvedBy: {type: string}
              approvedAt: {type: string, format: date-time}
              entry: {type: string, description: "The identifiers that Git had for this node. Git replaces the machine only if they change."}
              replaces: {type: boolean, description: It may take the name of an existing node.}
              supersedes: {type: string, description: The keyHash of a cluster that it replaces with a new one if that has no other machine.}
              cluster: {type: string, description: The Site's keyHash when the machine got its assignment.}
