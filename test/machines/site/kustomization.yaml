namespace: default
resources: [on-server, on-agent, clients.yaml, policy.yaml]
images: [{name: shop, newName: "registry.example.test:5000/shop", newTag: v1}]
configMapGenerator: [{name: settings, literals: [GREETING=hello]}]
