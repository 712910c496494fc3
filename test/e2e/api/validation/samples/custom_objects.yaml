apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: keywords.objects.example.com}
spec:
  group: objects.example.com
  scope: Namespaced
  names: {plural: keywords, kind: Keyword}
  versions:
  - name: v1
    served: true
    storage: true
    subresources: {status: {}, scale: {specReplicasPath: .spec.replicas, statusReplicasPath: .status.replicas}}
    schema:
      openAPIV3Schema:
        type: object
        properties:
          metadata: {type: object, properties: {name: {type: string, maxLength: 20}}}
          status: {type: object, properties: {replicas: {type: integer}, phase: {type: string, enum: [Up]}, count: {type: integer, minimum: 1}}}
          spec:
            type: object
            required: [text]
            properties:
              replicas: {type: integer}
              text: {type: string, minLength: 1, maxLength: 9, pattern: "^[a-z]+$"}
              choice: {type: string, enum: [a, b], default: a}
              day: {type: string, format: date, nullable: true}
              whole: {type: integer, format: int32, minimum: 0, exclusiveMinimum: true, maximum: 9, multipleOf: 3}
              real: {type: number, minimum: 1, maximum: 9, exclusiveMaximum: true}
              flag: {type: boolean}
              either: {x-kubernetes-int-or-string: true}
              set: {type: array, minItems: 1, maxItems: 1, items: {type: string, default: d}, x-kubernetes-list-type: set}
              keyed: {type: array, items: {type: object, required: [k], properties: {k: {type: string}}}, x-kubernetes-list-type: map, x-kubernetes-list-map-keys: [k]}
              map: {type: object, minProperties: 1, maxProperties: 1, additionalProperties: {type: integer, minimum: 0}, x-kubernetes-map-type: atomic}
              inner: {type: object, x-kubernetes-embedded-resource: true, x-kubernetes-preserve-unknown-fields: true}
              all: {type: integer, allOf: [{minimum: 0}, {minimum: 1}]}
              any: {type: integer, anyOf: [{minimum: 0}, {minimum: 1}]}
              one: {type: integer, oneOf: [{minimum: 0}, {minimum: 5}]}
              none: {type: integer, not: {minimum: 5}}
              ruled:
                type: object
                properties: {a: {type: integer}}
                x-kubernetes-validations:
                - {rule: self.a >= 0}
                - {rule: self.a != 0, messageExpression: "'no ' + 'zero'", reason: FieldValueForbidden, fieldPath: .a}
                - {rule: self == oldSelf, message: stays}
_vary: []
_stays: true
---
apiVersion: objects.example.com/v1
kind: Keyword
metadata: {name: keyword}
spec: {replicas: 1, text: a, choice: b, day: 2020-01-01, whole: 3, real: 1.5, flag: true, either: 1, set: [a], keyed: [{k: a}], map: {a: 1},
  inner: {apiVersion: v1, kind: A, metadata: {name: a, labels: {a: b}}, more: true}, all: 1, any: 1, one: 1, none: 1, ruled: {a: 1}}
status: {replicas: 1, phase: Up, count: 1}
_creates:
- {spec: {text: 1, real: a, flag: a, either: true, set: {}, map: [], keyed: [1]}}
- {spec: {choice: 1, real: 0.5}}
- {spec: {day: 1}}
- {spec: {replicas: 1.5}}
- {spec: {replicas: 3000000000}}
- {spec: {set: [], map: {b: 1}}}
- {spec: {set: [null], unknown: 1}}
