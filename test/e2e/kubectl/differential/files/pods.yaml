apiVersion: v1
kind: Pod
metadata:
  name: one
  labels: {app: p, tier: front}
spec:
  containers:
  - {name: c, image: "example/one:1"}
  schedulerName: nobody
---
apiVersion: v1
kind: Pod
metadata:
  name: two
  labels: {app: p, tier: back}
  annotations: {note: hello}
spec:
  nodeName: ""
  schedulerName: nobody
  containers:
  - {name: c, image: "example/two:1", ports: [{containerPort: 80}]}
  - {name: d, image: "example/three:1"}
