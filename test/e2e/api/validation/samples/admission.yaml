# Nothing matches these.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata: {name: mutating-webhooks}
webhooks:
- name: a.example.com
  clientConfig: {service: {namespace: a, name: b, path: /c, port: 1}}
  rules: [{operations: [CREATE], apiGroups: [none.example.com], apiVersions: [v1], resources: [nothings], scope: Cluster}]
  failurePolicy: Ignore
  matchPolicy: Exact
  sideEffects: None
  timeoutSeconds: 1
  reinvocationPolicy: IfNeeded
  admissionReviewVersions: [v1]
  namespaceSelector: {matchLabels: {a: b}}
  objectSelector: {matchLabels: {a: b}}
  matchConditions: [{name: a, expression: "false"}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: validating-webhooks}
webhooks: [&hook {name: a.example.com, clientConfig: {url: "https://example.com/a"}, sideEffects: None, admissionReviewVersions: [v1]}]
_creates:
- {webhooks: [{<<: *hook, clientConfig: {url: "http://u:p@example.com/?q#f", caBundle: YQ==}}]}
- {webhooks: [{<<: *hook, rules: [{operations: ["*", CREATE], apiGroups: ["*", a], apiVersions: ["*", a], resources: ["*/*", "*", a, a/*, a/b, "*/c", d/c]}]}]}
- {webhooks: [{<<: *hook, matchConditions: [{name: a, expression: "1"}, {name: b, expression: "params.a"}]}]}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: validating-policy}
spec:
  failurePolicy: Ignore
  paramKind: {apiVersion: example.com/v1, kind: Nothing}
  matchConstraints:
    matchPolicy: Exact
    resourceRules: [{operations: [CREATE], apiGroups: [none.example.com], apiVersions: [v1], resources: [nothings], scope: Cluster, resourceNames: [a]}]
  matchConditions: [{name: a, expression: "false"}]
  variables: [{name: a, expression: "true"}]
  validations: [{expression: "true", message: m, messageExpression: "'m'", reason: Invalid}]
  auditAnnotations: [{key: a, valueExpression: "'v'"}]
status:
  observedGeneration: 1
  typeChecking: {expressionWarnings: [{fieldRef: spec.a, warning: w}]}
  conditions: [{type: Good, status: "True", reason: Why, lastTransitionTime: 2020-01-01T00:00:00Z}]
_frozen: true
_creates:
- {spec: {validations: null, auditAnnotations: null}}
- {spec: {validations: [{expression: "1", message: "a\nb", messageExpression: "1"}, {expression: "true ||\nfalse", message: " ", messageExpression: " "}]}}
- {spec: {validations: [{expression: "true", reason: Unauthorized}], auditAnnotations: [{key: a, valueExpression: "1"}]}}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: policy-binding}
spec:
  policyName: none
  paramRef: {name: a, namespace: b, parameterNotFoundAction: Allow}
  matchResources: {objectSelector: {matchLabels: {a: b}}}
  validationActions: [Audit]
_creates: [{spec: {validationActions: [Deny, Warn], paramRef: {selector: {}}, matchResources: {excludeResourceRules: [{}]}}}]
