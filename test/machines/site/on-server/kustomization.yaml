resources: [../shop]
nameSuffix: -server
labels: [{pairs: {node: server}, includeSelectors: true}]
patches:
- target: {kind: Deployment}
  patch: '[{"op": "replace", "path": "/spec/template/spec/nodeSelector/kubernetes.io~1hostname", "value": "server"}]'
- target: {kind: Ingress}
  patch: '[{"op": "replace", "path": "/spec/rules/0/host", "value": "server.shop.test"}]'
