---
# Source: web/templates/config.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: demo-web
  labels:
    chart: 1.2.3_build
    managed-by: Helm
data:
  settings.yaml: |
    greeting: Hello from demo
    limit: 10485760

---
# Source: web/templates/network.yaml
apiVersion: v1
kind: Service
metadata:
  name: demo-web
  labels:
    chart: 1.2.3_build
    managed-by: Helm
spec:
  ports:
  - port: 80

---
# Source: web/templates/deployment.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: demo-web
  labels:
    chart: 1.2.3_build
    managed-by: Helm
spec:
  replicas: 1
  selector:
    matchLabels:
      app: demo-web
  template:
    metadata:
      labels:
        app: demo-web
      annotations:
        checksum: a3286d217ed288c7147b0c901d85b1c2ad4daee736c851ec073fe0ca4a122bca
    spec:
      containers:
        - name: web
          image: "example/web:2.0"
          resources:
            limits:
              cpu: 0.5
              memory: 64Mi

---
# Source: web/templates/network.yaml
# Only a comment.
