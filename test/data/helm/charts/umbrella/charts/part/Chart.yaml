{apiVersion: v1, name: part, version: 0.1.0}
