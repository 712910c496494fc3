apiVersion: v1
kind: ConfigMap
metadata:
  name: app
  labels: {app: one}
data:
  a: "one"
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
  - {name: tls, port: 8443}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: app
  labels: {app: one}
spec:
  replicas: 2
  selector:
    matchLabels: {app: one}
  template:
    metadata:
      labels: {app: one}
    spec:
      containers:
      - name: main
        image: example/app:2
        env:
        - {name: A, value: "1"}
      - name: side
        image: example/side:1
