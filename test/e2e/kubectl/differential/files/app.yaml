apiVersion: v1
kind: ConfigMap
metadata:
  name: app
  labels: {app: one}
data:
  a: "1"
  b: "2"
---
apiVersion: v1
kind: Service
metadata:
  name: app
  labels: {app: one}
spec:
  selector: {app: one}
  ports:
  - {name: http, port: 80, targetPort: 8080}
  - {name: tls, port: 443}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: app
  labels: {app: one}
spec:
  replicas: 1
  selector:
    matchLabels: {app: one}
  template:
    metadata:
      labels: {app: one}
    spec:
      containers:
      - name: main
        image: example/app:1
        env:
        - {name: A, value: "1"}
        - {name: B, value: "2"}
      - name: side
        image: example/side:1
