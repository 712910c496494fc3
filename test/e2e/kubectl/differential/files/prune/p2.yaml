apiVersion: v1
kind: ConfigMap
metadata: {name: p2, labels: {prune: "yes"}}
