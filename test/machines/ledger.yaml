apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: ledger}
spec:
  storageClassName: synchronous
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 1Gi}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: ledger}
data:
  # GET /?RECORD stores a record, and prints it once it is synced. GET / prints all records.
  index.cgi: |
    #!/bin/sh
    printf 'Content-Type: text/plain\r\n\r\n'
    [ -n "$QUERY_STRING" ] || exec cat /data/record-*
    echo "$QUERY_STRING" >"/data/$QUERY_STRING" && sync "/data/$QUERY_STRING" /data && echo "$QUERY_STRING"
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: ledger}
spec:
  selector:
    matchLabels: {app: ledger}
  template:
    metadata:
      labels: {app: ledger}
    spec:
      terminationGracePeriodSeconds: 1
      hostNetwork: true
      containers:
      - name: ledger
        image: registry.example.test:5000/shop:v1
        volumeMounts: [{name: data, mountPath: /data}, {name: script, mountPath: /www/cgi-bin}]
      volumes:
      - {name: data, persistentVolumeClaim: {claimName: ledger}}
      - {name: script, configMap: {name: ledger, defaultMode: 0755}}
