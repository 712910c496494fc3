apiVersion: v1
kind: ConfigMap
metadata: {name: config-map}
immutable: true
data: {a: text}
binaryData: {b: dGV4dA==}
_creates: [{data: {b: twice, "": a, ".": a, "..": a, ..a: a, a/b: a}, binaryData: {a b: ""}}]
---
apiVersion: v1
kind: Secret
metadata: {name: secret}
immutable: true
type: Opaque
data: {a: dGV4dA==}
stringData: {b: text}
_creates:
- stringData: {a b: text}
- type: kubernetes.io/service-account-token
- type: kubernetes.io/dockercfg
- {type: kubernetes.io/dockercfg, stringData: {.dockercfg: "{}"}}
- {type: kubernetes.io/dockerconfigjson, stringData: {.dockerconfigjson: "[]"}}
- {type: kubernetes.io/dockerconfigjson, stringData: {.dockerconfigjson: ""}}
- {type: kubernetes.io/dockerconfigjson, stringData: {.dockerconfigjson: "abc"}}
- type: kubernetes.io/basic-auth
- {type: kubernetes.io/basic-auth, stringData: {password: ""}}
- {type: kubernetes.io/ssh-auth, stringData: {ssh-privatekey: ""}}
- type: kubernetes.io/tls
- {type: kubernetes.io/tls, stringData: {tls.crt: a, tls.key: b}}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: account}
automountServiceAccountToken: true
secrets: [{name: keys, namespace: elsewhere, kind: Secret}]
imagePullSecrets: [{name: pull}]
_creates: [{metadata: {annotations: {kubernetes.io/enforce-mountable-secrets: "true"}}}]
_updates: [{metadata: {annotations: {kubernetes.io/enforce-mountable-secrets: "true"}}}]
---
apiVersion: v1
kind: LimitRange
metadata: {name: limit-range}
spec: {limits: [{type: Container, min: {cpu: 100m}, defaultRequest: {cpu: 200m}, default: {cpu: 300m}, max: {cpu: 400m}, maxLimitRequestRatio: {cpu: "2"}}]}
_creates:
- spec: {limits: [{type: Pod, default: {cpu: "1"}, defaultRequest: {cpu: "2"}, max: {storage: "1", a: "1", a b: "1", requests.a/b: "1", kubernetes.io/a: "1"}}]}
- spec: {limits: [{type: PersistentVolumeClaim, max: {a: "1", pods: "1"}}, {type: example.com/own}]}
- spec: {limits: [{type: Container, default: {a.b/c: "2", hugepages-2Mi: 4Mi}, defaultRequest: {a.b/c: "1", hugepages-2Mi: 2Mi}}]}
- spec: {limits: [{type: Container, min: {cpu: 100u}}]}
---
apiVersion: v1
kind: ResourceQuota
metadata: {name: quota}
spec:
  hard: {pods: "5", requests.cpu: "2"}
  scopes: [NotTerminating]
  scopeSelector: {matchExpressions: [{scopeName: PriorityClass, operator: In, values: [high]}]}
status: {hard: {pods: "5"}, used: {pods: "1"}}
_creates:
- spec: {hard: {a: "1", a b: "1", storage: "1", count/pods: 1500m, requests.a.b/c: 1500m, hugepages-2Mi: "1", services: "1"}}
- spec: {hard: {limits.cpu: "1", cpu: "3", memory: 2Gi, limits.memory: 1Gi}}
- spec: {hard: {requests.cpu: 100u}}
- spec: {hard: {requests.ephemeral-storage: "2", limits.ephemeral-storage: "1"}, scopes: null, scopeSelector: null}
- spec: {scopes: [BestEffort, NotBestEffort, Terminating, NotTerminating]}
- spec: {scopes: [VolumeAttributesClass, CrossNamespacePodAffinity]}
- spec: {scopeSelector: {matchExpressions: [{scopeName: Terminating, operator: DoesNotExist}, {scopeName: NotTerminating, operator: Exists, values: [a]}]}}
_updates:
- spec: {scopes: [NotTerminating, NotTerminating]}
- status: {used: {a: "1"}}
