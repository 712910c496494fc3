# The web front. POST /cgi-bin/sell?NUMBER answers with the number once PostgreSQL has committed it.
apiVersion: v1
kind: ConfigMap
metadata: {name: web}
data:
  sell: |
    #!/bin/sh
    if sale=$(echo "insert into sales values (:'number') returning number" |
              timeout 10 psql -h db -qAt -v ON_ERROR_STOP=1 -v number="$QUERY_STRING"); then
      printf 'Content-Type: text/plain\r\n\r\n%s\n' "$sale"
    else
      printf 'Status: 503 Service Unavailable\r\n\r\n'
    fi
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 3
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      topologySpreadConstraints:
      - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app: web}}}
      containers:
      - name: web
        image: skerry.local/postgres:15
        command: [httpd, -f, -p, "8080", -h, /www]
        env: [{name: PGCONNECT_TIMEOUT, value: "2"}]
        readinessProbe: {tcpSocket: {port: 8080}, periodSeconds: 2}
        volumeMounts: [{name: scripts, mountPath: /www/cgi-bin}]
      volumes: [{name: scripts, configMap: {name: web, defaultMode: 0755}}]
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app: web}
  ports: [{port: 80, targetPort: 8080}]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: web}
spec:
  defaultBackend: {service: {name: web, port: {number: 80}}}
