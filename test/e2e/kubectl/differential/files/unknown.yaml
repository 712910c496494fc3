apiVersion: example.com/v1
kind: Nothing
metadata: {name: x}
