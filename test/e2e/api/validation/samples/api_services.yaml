apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata: {name: v1.local.example.com}
spec: {group: local.example.com, version: v1, groupPriorityMinimum: 1, versionPriority: 1}
_creates:
- {spec: {caBundle: YQ==, insecureSkipTLSVerify: true}}
- {spec: {caBundle: YQ==, insecureSkipTLSVerify: true, service: {port: 0}}}
- {spec: {service: {namespace: O_, name: O_}}}
_updates: [{status: {conditions: [{type: A, status: other}, {}]}}]
