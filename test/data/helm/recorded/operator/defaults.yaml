---
# Source: operator/crds/things.yaml
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: things.example.com, annotations: {note: "{{ no template }}"}}
spec: {group: example.com, names: {kind: Thing, plural: things}, versions: [{name: v1}]}

---
# Source: operator/templates/kinds.yaml
{kind: Namespace, metadata: {name: plain}}

---
# Source: operator/templates/kinds.yaml
{kind: ServiceAccount, metadata: {name: plain}}
---
# Source: operator/templates/certificate.yaml
apiVersion: v1
kind: Secret
metadata: {name: first-lines}
stringData:
  tls.crt: "-----BEGIN CERTIFICATE-----"
  tls.key: "-----BEGIN RSA PRIVATE KEY-----"

---
# Source: operator/templates/files.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: files
  annotations:
    all: .helmignore=42 crds/things.yaml=235 files/a.conf=8 files/boards/d.json=28 
    lines: one+two
data:
  a.conf: |
    one
    two
  d.json: |
    {"title": "{{ as it is }}"}
binaryData:
  a.conf: b25lCnR3bwo=

---
# Source: operator/templates/kinds.yaml
{kind: ClusterRole, metadata: {name: plain}}
---
# Source: operator/templates/kinds.yaml
{kind: ClusterRoleBinding, metadata: {name: plain}}
---
# Source: operator/templates/kinds.yaml
{kind: Job, metadata: {name: plain}}
---
# Source: operator/templates/kinds.yaml
{kind: ValidatingWebhookConfiguration, metadata: {name: plain}}
---
# Source: operator/templates/kinds.yaml
{kind: Other, metadata: {name: plain}}
---
# Source: operator/templates/kinds.yaml
{kind: Thing, metadata: {name: plain}}
---
# Source: operator/templates/kinds.yaml
{kind: Namespace, metadata: {name: hook, annotations: {helm.sh/hook: "pre-install,pre-upgrade"}}}
---
# Source: operator/templates/kinds.yaml
{kind: ServiceAccount, metadata: {name: hook, annotations: {helm.sh/hook: "pre-install,pre-upgrade"}}}
---
# Source: operator/templates/kinds.yaml
{kind: ClusterRole, metadata: {name: hook, annotations: {helm.sh/hook: "pre-install,pre-upgrade"}}}
---
# Source: operator/templates/kinds.yaml
{kind: ClusterRoleBinding, metadata: {name: hook, annotations: {helm.sh/hook: "pre-install,pre-upgrade"}}}
---
# Source: operator/templates/kinds.yaml
{kind: Job, metadata: {name: hook, annotations: {helm.sh/hook: "pre-install,pre-upgrade"}}}
---
# Source: operator/templates/kinds.yaml
{kind: ValidatingWebhookConfiguration, metadata: {name: hook, annotations: {helm.sh/hook: "pre-install,pre-upgrade"}}}
---
# Source: operator/templates/kinds.yaml
{kind: Other, metadata: {name: hook, annotations: {helm.sh/hook: "pre-install,pre-upgrade"}}}
---
# Source: operator/templates/kinds.yaml
{kind: Thing, metadata: {name: hook, annotations: {helm.sh/hook: "pre-install,pre-upgrade"}}}
