apiVersion: apps/v1
kind: DaemonSet
metadata: {name: till}
spec:
  selector:
    matchLabels: {app: till}
  template:
    metadata:
      labels: {app: till}
    spec:
      terminationGracePeriodSeconds: 1
      securityContext:
        seccompProfile: {type: RuntimeDefault}
      containers: [{name: till, image: "registry.example.test:5000/shop:v1"}]
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: guest}
spec:
  selector:
    matchLabels: {app: guest}
  template:
    metadata:
      labels: {app: guest}
    spec:
      terminationGracePeriodSeconds: 1
      securityContext:
        seccompProfile: {type: Unconfined}
      containers: [{name: guest, image: "registry.example.test:5000/shop:v1"}]
