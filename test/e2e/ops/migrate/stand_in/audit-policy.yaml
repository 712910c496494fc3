apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived, ResponseStarted]
rules:
  - level: None
    verbs: [get, list, watch, head]
  - level: Metadata
    users: ["system:admin", "system:k3s-supervisor"]
