resources: [../shop]
nameSuffix: -agent
labels: [{pairs: {node: agent}, includeSelectors: true}]
patches:
- target: {kind: Deployment}
  patch: '[{"op": "replace", "path": "/spec/template/spec/nodeSelector/kubernetes.io~1hostname", "value": "agent"}]'
- target: {kind: Ingress}
  patch: '[{"op": "replace", "path": "/spec/rules/0/host", "value": "agent.shop.test"}]'
