resources: [dep.yaml]
configMapGenerator:
- name: gen
  literals: [a=b]
