spec:
  replicas: 5
