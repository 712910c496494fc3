# Kinds without a describer of their own; the data of a ControllerRevision may be anything.
apiVersion: apps/v1
kind: ControllerRevision
metadata: {namespace: describe, name: rich, labels: {a: b, c: d}, annotations: {e: f}}
revision: 3
data:
  apiURL: x
  podIPs: [10.0.0.1, 10.0.0.2]
  uid: "1"
  someUIDHere: y
  HTMLParser: z
  osbThing: o
  guid: g
  API: a
  myAPI: m
  VMName: v
  nodeName: n
  dash-ed: d
  under_score: u
  with.dot: w
  number1: one
  "1": two
  aB: c
  AB: d
  XMLHttpRequest: e
  ab--cd: f
  lower: yes
  flag: true
  none: null
  whole: 12345678901
  zero: 0
  negative: -3
  fraction: 1.5
  tiny: 0.0000012
  large: 1234567.5
  huge: 1.5e+30
  million: 1.0e+6
  text: "several\nlines\tand tabs"
  empty: ""
  emptyList: []
  emptyMap: {}
  list: [a, 1, 2.5, true, null]
  nested: [[a, b], [1, {x: "y", z: [1, 2]}]]
  objects:
  - {name: one, value: 1, deep: {er: {still: x}}}
  - {name: two}
  - plain
  metadata: {name: inner, labels: {x: "y"}}
---
apiVersion: apps/v1
kind: ControllerRevision
metadata: {namespace: describe, name: plain}
revision: 1
data: {}
---
apiVersion: node.k8s.io/v1
kind: RuntimeClass
metadata: {name: describe}
handler: other
overhead: {podFixed: {cpu: 10m}}
scheduling: {nodeSelector: {a: b}, tolerations: [{key: x, operator: Exists}]}
---
apiVersion: v1
kind: PodTemplate
metadata: {namespace: describe, name: shape}
template:
  metadata: {labels: {a: b}}
  spec: {containers: [{name: c, image: busybox, env: [{name: A, value: b}]}]}
---
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata: {name: describe.example.org}
spec: {attachRequired: false}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: describe.example.org}
spec:
  matchConstraints:
    resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [nothing]}]
  validations: [{expression: "true", message: never}]
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: gadgets.example.org}
spec:
  group: example.org
  scope: Namespaced
  names: {plural: gadgets, singular: gadget, kind: Gadget, shortNames: [gd]}
  versions:
  - name: v1
    served: true
    storage: true
    schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
