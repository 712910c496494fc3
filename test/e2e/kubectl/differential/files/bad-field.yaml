apiVersion: v1
kind: ConfigMap
metadata: {name: bad-field}
dat: {a: b}
