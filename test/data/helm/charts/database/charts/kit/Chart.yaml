{apiVersion: v2, name: kit, version: 1.4.0, type: library}
