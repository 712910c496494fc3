apiVersion: v1
kind: ConfigMap
metadata:
  name: metadata
  generateName: metadata-
  labels: {app: shop}
  annotations: {example.com/note: text}
  finalizers: [example.com/keep]
  ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: shop, uid: one, controller: true, blockOwnerDeletion: true}]
_vary: [metadata.generateName, metadata.labels, metadata.annotations, metadata.finalizers, metadata.ownerReferences]
_creates:
- metadata: {labels: {"": a, /a: a, a/: a, a/b/c: a, A_/b: a, -a: a}}
- metadata: {annotations: {"": a, Example.com/A: a, a b: a}}
- metadata: {finalizers: [orphan, foregroundDeletion]}
- metadata: {finalizers: [kubernetes]}
- metadata: {namespace: elsewhere}
- metadata: {ownerReferences: [{apiVersion: v1, kind: Event, name: a, uid: a}]}
- metadata: {ownerReferences: [{apiVersion: v1, kind: Pod, name: a, uid: a, controller: true}, {apiVersion: v1, kind: Node, name: b, uid: b, controller: true}]}
- metadata: {deletionTimestamp: 2026-01-01T00:00:00Z, deletionGracePeriodSeconds: 3, selfLink: /a}
_updates:
- metadata: {deletionTimestamp: 2026-01-01T00:00:00Z}
- metadata: {deletionGracePeriodSeconds: 3}
- metadata: {generation: 7}
- metadata: {name: another}
- metadata: {ownerReferences: [{apiVersion: v1, kind: Pod, name: a, uid: a}, {apiVersion: v1, kind: Pod, name: a, uid: a}]}
---
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata: {name: metadata-of-others, finalizers: [example.com/keep]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: metadata-without-namespace}
_vary: []
_creates: [{metadata: {namespace: default}}]
_updates: [{metadata: {namespace: default}}]
