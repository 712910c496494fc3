dependencies: [{name: leaf, version: 0.1.0, condition: leaf.wanted}]
