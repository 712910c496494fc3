apiVersion: v1
kind: Namespace
metadata: {name: validation-sample}
spec: {finalizers: [example.com/keep]}
status: {phase: Active, conditions: [{type: Own, status: "True"}]}
_updates: [{status: {phase: Terminating}}, {metadata: {labels: {kubernetes.io/metadata.name: other}}}]
---
apiVersion: v1
kind: Node
metadata: {name: node}
spec:
  podCIDR: 10.42.7.0/24
  podCIDRs: [10.42.7.0/24]
  providerID: own://one
  externalID: one
  unschedulable: true
  taints: [{key: example.com/slow, value: very, effect: NoSchedule}]
status:
  capacity: {cpu: "2", pods: "10"}
  allocatable: {example.com/device: "1"}
  addresses: [{type: InternalIP, address: 192.0.2.1}]
  conditions: [{type: Ready, status: "True"}]
  nodeInfo: {swap: {capacity: 1024}}
_creates:
- spec: {podCIDRs: [10.42.7.0/24, "FD00::/64"]}
- spec: {podCIDRs: [10.42.7.0/24, 10.42.8.0/24]}
- spec: {podCIDRs: [10.42.7.0/24, a]}
- spec: {podCIDRs: [10.42.7.0/24, "fd00::/64", 10.42.8.0/24]}
- spec: {configSource: {configMap: {name: a}}}
- status: {capacity: {cpu: "-1"}}
- metadata: {labels: {beta.kubernetes.io/os: linux}}
- metadata: {annotations: {scheduler.alpha.kubernetes.io/taints: '[{"key": "a"}]'}}
- metadata: {annotations: {scheduler.alpha.kubernetes.io/preferAvoidPods: '{"preferAvoidPods": [{}, {"podSignature": {"podController": {"controller": false}}}]}'}}
_updates:
- spec: {podCIDRs: [10.42.7.0/24, "fd00::/64"]}
- spec: {configSource: {configMap: {name: a}}}
- status: {config: {active: {configMap: {}}, assigned: {}, lastKnownGood: {configMap: {name: A, namespace: A, kubeletConfigKey: /, uid: a, resourceVersion: "1"}}}}
---
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata: {name: lease}
spec: {holderIdentity: one, leaseDurationSeconds: 10, leaseTransitions: 1, strategy: OldestEmulationVersion, preferredHolder: two}
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata: {name: priority-class}
value: 10
description: text
preemptionPolicy: Never
_creates:
- metadata: {name: system-own}
- metadata: {name: system-node-critical}
- {metadata: {name: system-node-critical}, value: 2000001000, globalDefault: true}
---
apiVersion: node.k8s.io/v1
kind: RuntimeClass
metadata: {name: runtime-class}
handler: crun
overhead: {podFixed: {cpu: 100m}}
scheduling: {nodeSelector: {a: b}, tolerations: [{key: slow, operator: Exists}]}
_creates:
- overhead: {podFixed: {a: "1", cpu: null, hugepages-2Mi: 2Mi}}
- scheduling: {nodeSelector: {beta.kubernetes.io/os: linux}}
---
apiVersion: v1
kind: Event
metadata: {name: event}
involvedObject: {kind: Pod, name: shop, namespace: validation-cluster}
reason: Started
type: Normal
count: 1
_creates: [{metadata: {name: "system:a.1", labels: {a b: c}}}, {metadata: {name: "system:a.1"}}]
---
apiVersion: v1
kind: Event
metadata: {name: event-with-time}
involvedObject: {namespace: validation-cluster}
eventTime: 2026-01-01T00:00:00.000000Z
reportingComponent: example.com/shop
reportingInstance: one
action: Start
reason: Started
message: text
series: {count: 2}
---
apiVersion: events.k8s.io/v1
kind: Event
metadata: {name: event-of-the-group}
regarding: {namespace: validation-cluster}
related: {name: shop}
eventTime: 2026-01-01T00:00:00.000000Z
reportingController: example.com/shop
reportingInstance: one
action: Start
reason: Started
note: text
type: Normal
series: {count: 2, lastObservedTime: 2026-01-01T00:00:01.000000Z}
_creates:
- &deprecated {deprecatedCount: 1, deprecatedSource: {host: a}, deprecatedFirstTimestamp: 2026-01-01T00:00:00Z, deprecatedLastTimestamp: 2026-01-01T00:00:00Z}
_updates: [*deprecated, {series: {count: 1}}]
