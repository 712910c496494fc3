replicas: 1
image: {repository: example/web, tag: ""}
resources:
  limits: {memory: 64Mi, cpu: 0.5}
hosts: []
settings: {greeting: "Hello from {{ .Release.Name }}", limit: 10485760}
