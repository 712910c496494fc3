{{- range list "Thing" "ValidatingWebhookConfiguration" "Other" "Job" "ClusterRoleBinding" "ClusterRole" "ServiceAccount" "Namespace" }}
---
{kind: {{ . }}, metadata: {name: hook, annotations: {helm.sh/hook: "pre-install,pre-upgrade"}}}
---
{kind: {{ . }}, metadata: {name: plain}}
{{- end }}
