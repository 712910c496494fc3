apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: things.example.com, annotations: {note: "{{ no template }}"}}
spec: {group: example.com, names: {kind: Thing, plural: things}, versions: [{name: v1}]}
