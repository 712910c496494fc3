apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: role}
rules: [{verbs: [get], apiGroups: [apps], resources: [deployments], resourceNames: [shop]}]
_creates: [{rules: [{verbs: [get], nonResourceURLs: [/a], resources: [pods]}]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: cluster-role}
rules: [{verbs: [get], nonResourceURLs: [/a]}]
aggregationRule: {clusterRoleSelectors: [{matchLabels: {a: b}}]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: role-binding}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: role}
subjects: [{apiGroup: rbac.authorization.k8s.io, kind: User, name: ann}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: cluster-role-binding}
roleRef: {kind: ClusterRole, name: cluster-role}
subjects: [{apiGroup: "", kind: ServiceAccount, name: shop, namespace: default}]
---
apiVersion: certificates.k8s.io/v1
kind: CertificateSigningRequest
metadata: {name: signing-request}
spec:
  request: LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0KTUlHTE1EOENBUUF3RERFS01BZ0dBMVVFQXd3QllUQXFNQVVHQXl0bGNBTWhBUHBuTGI3NUJZUEJ0clowUHRCYwpZOUxJaWhTRjZBbzZpVXpMWEZLUW0zYktvQUF3QlFZREsyVndBMEVBaXZ3bUhZa0p0R3MxL1grUHBNbGdRZXZICnZyY1B4WUZxR0dSU25ndXZ0c1BXUjJndWZEUVo3SndVWHVUY1ZybUZXK0NyYkdVbUpxN2xTcEtGNHFaSUJRPT0KLS0tLS1FTkQgQ0VSVElGSUNBVEUgUkVRVUVTVC0tLS0tCg==
  signerName: example.com/own
  expirationSeconds: 600
  usages: [client auth]
status: {conditions: [{type: Failed, status: "True", reason: Broken}]}
_creates:
- spec: {signerName: kubernetes.io/legacy-unknown}
- spec: {signerName: a/b}
- spec: {signerName: A.B/C.D}
- spec: {signerName: /}
_updates:
- status: {conditions: [{type: Failed, status: "True"}, {type: Approved, status: "True"}, {type: Denied, status: "True"}]}
- status: {conditions: [{type: Failed, status: "True"}, {type: Own, status: Maybe}]}
- status: {certificate: dGV4dA==}
---
apiVersion: authorization.k8s.io/v1
kind: SubjectAccessReview
spec:
  user: ann
  resourceAttributes:
    verb: list
    resource: pods
    fieldSelector: {requirements: [{key: spec.nodeName, operator: In, values: [node]}]}
    labelSelector: {requirements: [{key: app, operator: In, values: [shop]}]}
_creates:
- metadata: {name: a}
- spec: {nonResourceAttributes: {path: /a}}
- spec: {resourceAttributes: {fieldSelector: {rawSelector: a=b}, labelSelector: {rawSelector: a=b}}}
- spec: {resourceAttributes: {fieldSelector: {requirements: [{key: a, operator: Exists, values: [a]}]}, labelSelector: {requirements: [{key: a, operator: Exists, values: [a]}]}}}
---
apiVersion: authorization.k8s.io/v1
kind: LocalSubjectAccessReview
spec: {groups: [staff], resourceAttributes: {namespace: validation-access}}
_creates: [{metadata: {name: a}}, {spec: {resourceAttributes: null, nonResourceAttributes: {path: /a}}}]
---
apiVersion: authorization.k8s.io/v1
kind: SelfSubjectAccessReview
spec: {nonResourceAttributes: {path: /a, verb: get}}
---
apiVersion: authorization.k8s.io/v1
kind: SelfSubjectRulesReview
spec: {}
---
apiVersion: authentication.k8s.io/v1
kind: TokenReview
spec: {token: wrong}
