apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {namespace: describe, name: rich, labels: {a: b}, annotations: {c: d}}
rules:
- {apiGroups: [""], resources: [pods, pods/log], verbs: [get, list]}
- {apiGroups: [""], resources: [pods], verbs: [watch]}
- {apiGroups: [apps, extensions], resources: [deployments, deployments/scale], verbs: ["*"]}
- {apiGroups: [""], resources: [configmaps], resourceNames: [one, two], verbs: [get, update]}
- {apiGroups: ["*"], resources: ["*"], verbs: [list]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: describe-rich}
rules:
- {nonResourceURLs: [/healthz, "/metrics/*"], verbs: [get, head]}
- {apiGroups: [""], resources: [nodes], verbs: [get]}
- {apiGroups: [""], resources: [nodes/status], verbs: [patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: describe-sum}
aggregationRule: {clusterRoleSelectors: [{matchLabels: {nobody: has}}]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {namespace: describe, name: some, labels: {a: b}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: rich}
subjects:
- {kind: User, name: alice, apiGroup: rbac.authorization.k8s.io}
- {kind: Group, name: "system:authenticated", apiGroup: rbac.authorization.k8s.io}
- {kind: ServiceAccount, name: builder, namespace: describe}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: describe-some}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: describe-rich}
---
apiVersion: v1
kind: Node
metadata:
  name: ghost
  labels: {node-role.kubernetes.io/worker: "", node-role.kubernetes.io/edge: "", kubernetes.io/role: old, disk: ssd}
  annotations: {a: b}
spec:
  podCIDR: 10.5.0.0/24
  podCIDRs: [10.5.0.0/24, "fd05::/64"]
  providerID: metal://1
  unschedulable: true
  taints:
  - {key: b, value: c, effect: NoSchedule}
  - {key: a, effect: NoExecute}
  - {key: z, effect: NoSchedule}
---
apiVersion: v1
kind: Node
metadata: {name: bare}
---
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata: {namespace: kube-node-lease, name: ghost}
spec: {holderIdentity: ghost, leaseDurationSeconds: 40, renewTime: "2026-02-03T04:05:06.000007Z"}
