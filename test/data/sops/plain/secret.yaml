# A comment.
kind: Secret
apiVersion: v1
metadata:
  name: db
  labels: {word: "yes", number: "1", z: last, a: first}
stringData:
  password: "sé\ncret"
  empty: ""
---
kinds: [1, -2.5, 1.0e+21, true, false, null, {}, []]
when: 2026-01-02T03:04:05Z
list:
  # A comment in a list.
  - b: [one, two]
    a_unencrypted: 7
