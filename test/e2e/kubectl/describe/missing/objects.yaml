# Never created.
apiVersion: v1
kind: ConfigMap
metadata: {namespace: describe, name: never-made}
---
apiVersion: v1
kind: ConfigMap
metadata: {namespace: describe, name: empty}
---
apiVersion: example.org/v1
kind: Unknown
metadata: {name: x}
