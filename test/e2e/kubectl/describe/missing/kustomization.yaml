namespace: describe
configMapGenerator:
- name: settings
  literals: [a=b]
generatorOptions: {disableNameSuffixHash: true}
