# db-0 is the primary. It acknowledges a write when one of the two others has it, too.
apiVersion: v1
kind: Service
metadata: {name: db}
spec:
  clusterIP: None
  selector: {app: db}
---
apiVersion: v1
kind: Service
metadata: {name: primary}
spec:
  selector: {statefulset.kubernetes.io/pod-name: db-0}
  ports: [{port: 5432}]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: db}
data:
  start: |
    if [ ! -d /data/pg ]; then
      rm -rf /data/new
      if [ "$(hostname)" = db-0 ]; then
        initdb -D /data/new -U postgres -A trust --wal-segsize 1 --no-sync
      else
        until pg_basebackup -h primary -D /data/new --write-recovery-conf --checkpoint fast --no-sync; do sleep 0.5; done
      fi
      sync -f /data/new
      mv /data/new /data/pg
    fi
    chmod 700 /data/pg
    exec postgres -D /data/pg --config-file=/config/postgresql.conf
  postgresql.conf: |
    listen_addresses = '*'
    unix_socket_directories = ''
    hba_file = '/config/hba.conf'
    shared_buffers = 8MB
    synchronous_standby_names = 'ANY 1 (*)'
    wal_keep_size = 32MB
    wal_retrieve_retry_interval = 500ms
    wal_receiver_timeout = 5s
    wal_sender_timeout = 10s
    recovery_init_sync_method = syncfs
  hba.conf: |
    host all,replication all all trust
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  serviceName: db
  replicas: 3
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      securityContext: {runAsUser: 65534, runAsGroup: 65534, fsGroup: 65534}
      topologySpreadConstraints:
      - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app: db}}}
      containers:
      - name: postgres
        image: skerry.local/postgres:1
        command: [sh, -e, /config/start]
        readinessProbe: {exec: {command: [pg_isready, -h, 127.0.0.1]}, periodSeconds: 1, timeoutSeconds: 5}
        volumeMounts: [{name: data, mountPath: /data}, {name: config, mountPath: /config}]
      volumes: [{name: config, configMap: {name: db}}]
  volumeClaimTemplates:
  - metadata: {name: data}
    spec: {accessModes: [ReadWriteOncePod], resources: {requests: {storage: 500Mi}}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: backups}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 50Mi}}}
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: backup}
spec:
  schedule: 0 NIGHT * * *
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      template:
        metadata: {labels: {app: backup}}
        spec:
          restartPolicy: OnFailure
          containers:
          - name: dump
            image: skerry.local/postgres:1
            command: [sh, -ec, "until pg_dump -h primary -f /backups/part; do sleep 0.5; done; mv /backups/part /backups/shop.sql"]
            volumeMounts: [{name: backups, mountPath: /backups}]
          volumes: [{name: backups, persistentVolumeClaim: {claimName: backups}}]
