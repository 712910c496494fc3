apiVersion: apps/v1
kind: Deployment
metadata:
  name: kapp
  labels: {app: one}
spec:
  replicas: 1
  selector:
    matchLabels: {app: one}
  template:
    metadata:
      labels: {app: one}
    spec:
      containers:
      - name: main
        image: example/app:1
        env:
        - {name: A, value: "1"}
        - {name: B, value: "2"}
      - name: side
        image: example/side:1
