apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: orders}
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 16Mi}}
---
apiVersion: skerry.io/v1
kind: BackupSchedule
metadata: {name: orders}
spec: {schedule: "@every 3m"}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: till}
data:
  till: |
    #!/bin/sh
    [ -z "$QUERY_STRING" ] || { echo "$QUERY_STRING" >>/data/orders; sync; }
    . /host/usr/lib/os-release
    printf 'Content-Type: text/plain\r\n\r\n'
    echo version=$IMAGE_VERSION
    echo machine=$(cat /host/etc/machine-id)
    echo secure-boot=$(od -An -tu1 /host/sys/firmware/efi/efivars/SecureBoot-* | tail -c 2)
    echo secrets=$(echo -n "$(cat /secret/file)$PASSWORD" | sha256sum | cut -c-64)
    echo orders=$(cat /data/orders)
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: till}
spec:
  selector: {matchLabels: {app: till}}
  strategy: {type: Recreate}
  template:
    metadata: {labels: {app: till}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - name: till
        image: skerry.local/busybox:1
        command: [httpd, -f, -p, "8080", -h, /www]
        ports: [{containerPort: 8080, hostPort: 8080}]
        env: [{name: PASSWORD, valueFrom: {secretKeyRef: {name: till, key: variable}}}]
        volumeMounts:
        - {name: orders, mountPath: /data}
        - {name: program, mountPath: /www/cgi-bin}
        - {name: secret, mountPath: /secret}
        - {name: host, mountPath: /host, readOnly: true}
        - {name: printer, mountPath: /printer.conf, readOnly: true}
      volumes:
      - {name: orders, persistentVolumeClaim: {claimName: orders}}
      - {name: program, configMap: {name: till, defaultMode: 0755}}
      - {name: secret, secret: {secretName: till, items: [{key: file, path: file}]}}
      - {name: host, hostPath: {path: /}}
      # The bad version of the system lacks this file.
      - {name: printer, hostPath: {path: /etc/printer.conf, type: File}}
