---
# Source: database/templates/all.yaml
apiVersion: v1
data:
  password: Z2l2ZW4=
kind: Secret
metadata:
  labels:
    tier: database
  name: demo-db

---
# Source: database/templates/all.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  annotations:
    peers: db-0,db-1,db-2
    quorum: "2"
  labels:
    tier: database
  name: demo-db
