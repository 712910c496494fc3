# What installs the operator, beside its namespace and the Secret with its certificate. CA_BUNDLE is filled in.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: databases.db.example.com}
spec:
  group: db.example.com
  scope: Namespaced
  names: {plural: databases, kind: Database}
  conversion:
    strategy: Webhook
    webhook:
      conversionReviewVersions: [v1]
      clientConfig: {service: {namespace: operators, name: database-operator, path: /convert}, caBundle: CA_BUNDLE}
  versions:
  - name: v1
    served: true
    storage: true
    subresources: {status: {}}
    schema:
      openAPIV3Schema:
        type: object
        required: [spec]
        properties:
          spec: {type: object, required: [followers], properties: {followers: {type: integer, minimum: 0}}}
          status: &status
            type: object
            properties: {observedGeneration: {type: integer}, primary: {type: string}, followers: {type: integer}}
  - name: v1alpha1
    served: true
    storage: false
    subresources: {status: {}}
    schema:
      openAPIV3Schema:
        type: object
        required: [spec]
        properties:
          spec: {type: object, required: [size], properties: {size: {type: integer, minimum: 1}}}
          status: *status
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: database-operator}
webhooks:
- name: databases.db.example.com
  admissionReviewVersions: [v1]
  sideEffects: None
  clientConfig: {service: {namespace: operators, name: database-operator, path: /validate}, caBundle: CA_BUNDLE}
  rules: [{apiGroups: [db.example.com], apiVersions: [v1], resources: [databases], operations: [UPDATE]}]
---
apiVersion: v1
kind: ServiceAccount
metadata: {namespace: operators, name: database-operator}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: database-operator}
rules:
- {apiGroups: [db.example.com], resources: [databases], verbs: [get, list, watch, update]}
- {apiGroups: [db.example.com], resources: [databases/status, databases/finalizers], verbs: [update]}
- {apiGroups: [apps], resources: [statefulsets], verbs: [list, watch, create, patch]}
- {apiGroups: [""], resources: [services], verbs: [list, watch, create, patch]}
- {apiGroups: [""], resources: [pods], verbs: [list, watch]}
- {apiGroups: [""], resources: [secrets], verbs: [get, create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: database-operator}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: database-operator}
subjects: [{kind: ServiceAccount, namespace: operators, name: database-operator}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {namespace: operators, name: database-operator}
rules:
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, create, update]}
- {apiGroups: [""], resources: [configmaps], verbs: [get, create, patch, delete]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {namespace: operators, name: database-operator}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: database-operator}
subjects: [{kind: ServiceAccount, namespace: operators, name: database-operator}]
---
apiVersion: v1
kind: Service
metadata: {namespace: operators, name: database-operator}
spec:
  selector: {app: database-operator}
  ports: [{port: 443, targetPort: webhooks}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {namespace: operators, name: database-operator}
spec:
  replicas: 2
  selector: {matchLabels: {app: database-operator}}
  template:
    metadata: {labels: {app: database-operator}}
    spec:
      serviceAccountName: database-operator
      securityContext: {runAsUser: 65534}
      terminationGracePeriodSeconds: 1
      containers:
      - name: operator
        image: skerry.local/database-operator:1
        resources: {requests: {cpu: 200m}}
        ports: [{name: webhooks, containerPort: 9443}]
        readinessProbe: {httpGet: {scheme: HTTPS, port: webhooks}, periodSeconds: 1, timeoutSeconds: 10}
        volumeMounts: [{name: tls, mountPath: /tls}]
      volumes: [{name: tls, secret: {secretName: database-operator}}]
