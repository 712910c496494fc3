apiVersion: v1
kind: ConfigMap
metadata: {name: p3, labels: {prune: "yes"}}
