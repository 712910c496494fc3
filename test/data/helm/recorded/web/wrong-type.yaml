Error: values don't meet the specifications of the schema(s) in the following chart(s):
web:
- at '/replicas': got string, want null or integer

