apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: things.definitions.example.com}
spec:
  group: definitions.example.com
  scope: Namespaced
  names: {plural: things, singular: thing, kind: Thing, listKind: Things, shortNames: [thg], categories: [stuff]}
  preserveUnknownFields: false
  conversion: {strategy: None}
  versions:
  - name: v1
    served: true
    storage: true
    deprecated: true
    deprecationWarning: old
    schema: {openAPIV3Schema: {type: object, properties: {a: {type: string}}}}
    subresources: {status: {}, scale: {specReplicasPath: .spec.a, statusReplicasPath: .status.a, labelSelectorPath: .status.b}}
    additionalPrinterColumns: [{name: A, type: string, format: byte, priority: 1, jsonPath: .a}]
_frozen: true
_creates:
- {spec: {conversion: {strategy: Webhook}}}
- {spec: {conversion: {webhook: {clientConfig: {}, conversionReviewVersions: [v1]}}}}
- {spec: {conversion: {strategy: Webhook, webhook: {clientConfig: {service: {}}, conversionReviewVersions: [v2, v2, O_]}}}}
- {spec: {conversion: {strategy: Webhook, webhook: {clientConfig: {url: "https://example.com", caBundle: YQ==}, conversionReviewVersions: [v1]}}}}
- {metadata: {name: things.a.k8s.io}, spec: {group: a.k8s.io}}
- spec:
    versions:
    - name: v1
      storage: true
      schema: {openAPIV3Schema: {type: object, properties: {a: {type: number}, metadata: {type: object, properties: {name: {type: string}}}, m: {type: object, additionalProperties: {type: string}}}}}
      selectableFields: [{jsonPath: .a}, {jsonPath: .metadata.name}, {jsonPath: .m.x}, {jsonPath: ".m['x']"}, {jsonPath: .a.b}, {jsonPath: .}, {jsonPath: a}, {jsonPath: .m.x}, {}]
    - {name: v2, schema: {openAPIV3Schema: {type: object, maxProperties: 1, nullable: true}}, subresources: {status: {}}}
_updates:
- {spec: {group: other.example.com, names: {plural: others}}}
- {spec: {preserveUnknownFields: true}}
- {spec: {versions: [{name: v2, storage: true, schema: {openAPIV3Schema: {type: object}}}]}}
- {status: {acceptedNames: {plural: O_, kind: O_}}}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: schemas.definitions.example.com}
spec: {group: definitions.example.com, scope: Cluster, names: {plural: schemas, kind: Schema}}
_vary: []
_creates:
- {spec: {versions: [{name: v1, storage: true, schema: {openAPIV3Schema: {type: object, additionalProperties: {type: string}}}}]}}
- {spec: {versions: [{name: v1, storage: true, schema: {openAPIV3Schema: {type: object, properties: {kind: {type: integer}, apiVersion: {type: integer}, metadata: {type: string}}}}}]}}
- {spec: {versions: [{name: v1, storage: true, schema: {openAPIV3Schema: {type: object, properties: {metadata: {type: object, description: d}}}}}]}}
- {spec: {versions: [{name: v1, storage: true, schema: {openAPIV3Schema: {type: object, properties: {kind: {type: string, default: a}, metadata: {type: object, properties: {name: {type: string, default: a}}}}}}}]}}
- {spec: {versions: [{name: v1, storage: true, schema: {openAPIV3Schema: {type: object, anyOf: [{properties: {metadata: {}, b: {}}}]}}}]}}
- {spec: {versions: [{name: v1, storage: true, schema: {openAPIV3Schema: {x-kubernetes-preserve-unknown-fields: true}}}]}}
- {spec: {versions: [{name: v1, storage: true, schema: {openAPIV3Schema: {type: object, properties: {a: {type: "null"}}}}}]}}
- {spec: {versions: [{name: v1, storage: true, schema: {openAPIV3Schema: {type: object, properties: {a: {type: string, id: a, $ref: a, $schema: a, definitions: {a: {}}, dependencies: {a: [b]}, patternProperties: {a: {}}, additionalItems: false}}}}}]}}
- {spec: {versions: [{name: v1, storage: true, schema: {openAPIV3Schema: {type: object, properties: {a: {type: array}}}}}]}}
- {spec: {versions: [{name: v1, storage: true, schema: {openAPIV3Schema: {type: object, properties: {a: {type: array, items: [{type: string}]}}}}}]}}
- {spec: {versions: [{name: v1, storage: true, schema: {openAPIV3Schema: {type: object, properties: {a: {type: array, items: {}, uniqueItems: true}}}}}]}}
- {spec: {versions: [{name: v1, storage: true, schema: {openAPIV3Schema: {type: object, properties: {a: {type: string, pattern: "("}}}}}]}}
- {spec: {versions: [{name: v1, storage: true, schema: {openAPIV3Schema: {type: object, properties: {a: {type: string, format: other}}}}}]}}
- {spec: {versions: [{name: v1, storage: true, schema: {openAPIV3Schema: {type: object, properties: {a: {type: integer, format: int32}}}}}]}}
- {spec: {versions: [{name: v1, storage: true, schema: {openAPIV3Schema: {type: object, properties: {a: {type: string, default: 1}}}}}]}}
- {spec: {versions: [{name: v1, storage: true, schema: {openAPIV3Schema: {type: object, properties: {a: {type: integer, default: 1, minimum: 2}}}}}]}}
- {spec: {versions: [{name: v1, storage: true, schema: {openAPIV3Schema: {type: object, properties: {a: {type: object, default: {b: 1}}}}}}]}}
- {spec: {versions: [{name: v1, storage: true, schema: {openAPIV3Schema: {type: object, properties: {a: {type: object, default: {b: 1}, required: [c], properties: {b: {type: string}, c: {type: string, default: c}}}}}}}]}}
- {spec: {versions: [{name: v1, storage: true, schema: {openAPIV3Schema: {type: object, properties: {a: {type: array, items: {type: string, enum: [a], default: b}}}}}}]}}
- {spec: {versions: [{name: v1, storage: true, schema: {openAPIV3Schema: {type: object, properties: {a: {type: integer, default: 1, x-kubernetes-validations: [{rule: self > 1}]}}}}}]}}
- {spec: {versions: [{name: v1, storage: true, schema: {openAPIV3Schema: {type: object, properties: {a: {type: object, properties: {b: {type: string}}, additionalProperties: false}}}}}]}}
- {spec: {versions: [{name: v1, storage: true, schema: {openAPIV3Schema: {type: object, properties: {a: {type: object, x-kubernetes-preserve-unknown-fields: false}}}}}]}}
- {spec: {versions: [{name: v1, storage: true, schema: {openAPIV3Schema: {type: object, properties: {a: {x-kubernetes-embedded-resource: true}}}}}]}}
- {spec: {versions: [{name: v1, storage: true, schema: {openAPIV3Schema: {type: object, properties: {a: {type: object, x-kubernetes-embedded-resource: true, additionalProperties: {type: string}}}}}}]}}
- {spec: {versions: [{name: v1, storage: true, schema: {openAPIV3Schema: {type: object, properties: {a: {type: object, x-kubernetes-embedded-resource: true, properties: {kind: {type: integer}, metadata: {type: string}}}}}}}]}}
- {spec: {versions: [{name: v1, storage: true, schema: {openAPIV3Schema: {type: object, properties: {a: {x-kubernetes-int-or-string: true, x-kubernetes-preserve-unknown-fields: true, x-kubernetes-embedded-resource: true}}}}}]}}
- {spec: {versions: [{name: v1, storage: true, schema: {openAPIV3Schema: {type: object, properties: {a: {x-kubernetes-int-or-string: true, anyOf: &both [{type: integer}, {type: string}]}, b: {x-kubernetes-preserve-unknown-fields: true, anyOf: *both}}}}}]}}
- {spec: {versions: [{name: v1, storage: true, schema: {openAPIV3Schema: {type: object, properties: {a: {type: string, x-kubernetes-map-type: other, x-kubernetes-list-type: other}}}}}]}}
- {spec: {versions: [{name: v1, storage: true, schema: {openAPIV3Schema: {type: object, properties: {a: {x-kubernetes-map-type: atomic, x-kubernetes-list-type: atomic}}}}}]}}
- {spec: {versions: [{name: v1, storage: true, schema: {openAPIV3Schema: {type: object, properties: {a: {type: array, items: {type: string}, x-kubernetes-list-map-keys: [b]}}}}}]}}
- {spec: {versions: [{name: v1, storage: true, schema: {openAPIV3Schema: {type: object, properties: {a: {type: array, items: {type: object, nullable: true}, x-kubernetes-list-type: set}}}}}]}}
- {spec: {versions: [{name: v1, storage: true, schema: {openAPIV3Schema: {type: object, properties: {a: {type: array, items: {type: array, items: {type: string}, x-kubernetes-list-type: set}, x-kubernetes-list-type: set}}}}}]}}
- {spec: {versions: [{name: v1, storage: true, schema: {openAPIV3Schema: {type: object, properties: {a: {type: array, x-kubernetes-list-type: map}}}}}]}}
- {spec: {versions: [{name: v1, storage: true, schema: {openAPIV3Schema: {type: object, properties: {a: {type: array, items: {type: string}, x-kubernetes-list-type: map, x-kubernetes-list-map-keys: [b]}}}}}]}}
- {spec: {versions: [{name: v1, storage: true, schema: {openAPIV3Schema: {type: object, properties: {a: {type: array, items: {type: object, nullable: true, properties: {b: {type: object, nullable: true}}}, x-kubernetes-list-type: map, x-kubernetes-list-map-keys: [b, b, c]}}}}}]}}
- {spec: {versions: [{name: v1, storage: true, schema: {openAPIV3Schema: {type: object, properties: {a: {type: string, not: {type: string, title: t, description: d, default: a, nullable: true, additionalProperties: true}}}}}}]}}
- {spec: {versions: [{name: v1, storage: true, schema: {openAPIV3Schema: {type: object, properties: {a: {type: object, allOf: [{x-kubernetes-map-type: atomic, x-kubernetes-int-or-string: true, x-kubernetes-validations: [{rule: "true"}]}, {uniqueItems: true}]}}}}}]}}
- {spec: {versions: [{name: v1, storage: true, schema: {openAPIV3Schema: {type: object, properties: {a: {type: object, oneOf: [{properties: {b: {}}, items: {}}]}}}}}]}}
- {spec: {versions: [{name: v1, storage: true, schema: {openAPIV3Schema: {type: object, properties: {a: {type: string, x-kubernetes-validations: [{}, {rule: "true", message: " "}, {rule: "true", message: "a\nb"}, {rule: "true ||\nfalse"}]}}}}}]}}
- {spec: {versions: [{name: v1, storage: true, schema: {openAPIV3Schema: {type: object, properties: {a: {type: string, x-kubernetes-validations: [{rule: "true", messageExpression: " ", reason: other, fieldPath: .b}]}}}}}]}}
- {spec: {versions: [{name: v1, storage: true, schema: {openAPIV3Schema: {type: object, properties: {a: {type: string, x-kubernetes-validations: [{rule: "1"}, {rule: self.b}, {rule: "true", messageExpression: "1"}, {rule: "true", optionalOldSelf: true}]}}}}}]}}
- {spec: {versions: [{name: v1, storage: true, schema: {openAPIV3Schema: {type: object, properties: {a: {type: array, maxItems: 1, items: {type: integer, x-kubernetes-validations: [{rule: self == oldSelf}]}}}}}}]}}
- {spec: {versions: [{name: v1, storage: true, schema: {openAPIV3Schema: {type: object, properties: {a: {type: array, items: {type: string}, x-kubernetes-validations: [{rule: "self.all(a, self.all(b, a == b))"}]}}}}}]}}
