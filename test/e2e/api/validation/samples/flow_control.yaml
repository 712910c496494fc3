apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: FlowSchema
metadata: {name: flow-schema}
spec:
  priorityLevelConfiguration: {name: global-default}
  matchingPrecedence: 9000
  distinguisherMethod: {type: ByUser}
  rules:
  - subjects:
    - {kind: User, user: {name: nobody}}
    - {kind: Group, group: {name: nobody}}
    - {kind: ServiceAccount, serviceAccount: {namespace: nowhere, name: nobody}}
    resourceRules: [{verbs: [get], apiGroups: ["*"], resources: ["*"], namespaces: [a], clusterScope: false}]
    nonResourceRules: [{verbs: ["*"], nonResourceURLs: [/a/*]}]
_frozen: true
_creates:
- {spec: {matchingPrecedence: 1}}
- {metadata: {name: catch-all}}
- {spec: {rules: [{subjects: [{kind: User, group: {}, serviceAccount: {}}], nonResourceRules: [{verbs: [get], nonResourceURLs: [/a*, //]}]}]}}
_updates: [{status: {conditions: [{type: A}, {type: A}, {}]}}]
---
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: PriorityLevelConfiguration
metadata: {name: priority-level}
spec:
  type: Limited
  limited:
    nominalConcurrencyShares: 1
    lendablePercent: 1
    borrowingLimitPercent: 1
    limitResponse: {type: Queue, queuing: {queues: 16, handSize: 2, queueLengthLimit: 1}}
status: {conditions: [{type: A, status: "True"}]}
_creates:
- {spec: {type: Exempt, exempt: {nominalConcurrencyShares: -1, lendablePercent: 101}}}
- {spec: {exempt: {}, limited: {limitResponse: {type: Reject}}}}
- {spec: {limited: {limitResponse: {queuing: {handSize: 16}}}}}
- {metadata: {name: exempt}}
