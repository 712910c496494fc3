replicas: 3
hosts: [a.example, b.example]
resources: {limits: {cpu: null}}
