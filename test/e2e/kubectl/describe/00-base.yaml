apiVersion: v1
kind: Namespace
metadata:
  name: describe
  labels: {team: shop, tier: test}
  annotations:
    note: a namespace to look at
---
apiVersion: v1
kind: ServiceAccount
metadata:
  namespace: describe
  name: builder
  labels: {a: b}
imagePullSecrets:
- name: registry-1
- name: registry-2
secrets:
- name: old-token
---
apiVersion: v1
kind: ServiceAccount
metadata: {namespace: describe, name: plain}
automountServiceAccountToken: false
---
apiVersion: v1
kind: ConfigMap
metadata:
  namespace: describe
  name: settings
  annotations:
    short: one line
    long: "0123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789"
    lines: |
      first line
      second line, which is so long that it is cut somewhere before its end because no line may have more than one hundred and thirty-eight characters here
      third	line with a tab
data:
  a.properties: |
    x=1
    y=2
  empty: ""
  tabs: "a\tb\tc"
  z: last
binaryData:
  blob: AAECAwQF
  blob2: /w==
---
apiVersion: v1
kind: ConfigMap
metadata: {namespace: describe, name: empty}
---
apiVersion: v1
kind: Secret
metadata:
  namespace: describe
  name: credentials
  labels: {app: x}
type: Opaque
stringData:
  user: admin
  password: "0123456789"
  empty: ""
---
apiVersion: v1
kind: Secret
metadata: {namespace: describe, name: tls}
type: kubernetes.io/basic-auth
stringData:
  username: someone
  password: secret
---
apiVersion: v1
kind: Secret
metadata:
  namespace: describe
  name: token
  annotations: {kubernetes.io/service-account.name: plain}
type: kubernetes.io/service-account-token
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: important
  annotations: {a: "1", b: "2"}
value: 1000
description: for what must run
preemptionPolicy: Never
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata: {name: negative}
value: -5
---
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata: {namespace: describe, name: lock}
spec:
  holderIdentity: me
  leaseDurationSeconds: 15
  renewTime: "2026-01-02T03:04:05.000006Z"
