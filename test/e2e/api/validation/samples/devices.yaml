apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata: {name: device-class}
spec:
  selectors: [{cel: {expression: "device.driver == 'a'"}}]
  config: [{opaque: {driver: example.com, parameters: {a: true}}}]
_creates:
- {spec: {config: [{opaque: {driver: Example.COM, parameters: [1]}}]}}
- {spec: {selectors: [{cel: {expression: "device.driver"}}, {cel: {expression: "device.what"}}]}}
- {spec: {selectors: [{cel: {expression: "device.attributes['a'].b"}}, {cel: {expression: "device.attributes['a'].b.isLessThan(semver('1.0.0'))"}}]}}
- {spec: {selectors: [{cel: {expression: "device.capacity['a'].b.compareTo(quantity('1Gi')) > 0 && device.attributes['a'].b.matches('^a.*')"}}]}}
- {spec: {selectors: [{cel: {expression: "device.capacity['a'].b > 1"}}]}}
- {spec: {selectors: [{cel: {expression: "cel.bind(a, device.attributes['a'], a.b && a.c.lowerAscii().contains('d'))"}}]}}
- {spec: {selectors: [{cel: {expression: "device.attributes.all(a, device.attributes[a].all(b, b.contains('x')))"}}]}}
- {spec: {selectors: [{cel: {expression: "device.attributes.all(a, device.attributes.all(b, device.attributes.all(c, device.attributes.all(d, a == d))))"}}]}}
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaim
metadata: {name: device-claim}
spec:
  devices:
    requests:
    - {name: a, exactly: {deviceClassName: c, allocationMode: ExactCount, count: 2, adminAccess: false, selectors: [{cel: {expression: "true"}}]}}
    - {name: b, firstAvailable: [{name: s, deviceClassName: c, allocationMode: All}]}
    constraints: [{requests: [a], matchAttribute: example.com/a}]
    config: [{requests: [b/s], opaque: {driver: example.com, parameters: {a: true}}}]
_frozen: true
_creates:
- {spec: {devices: {config: null, requests: [{name: a, exactly: {deviceClassName: c, allocationMode: All, count: 1}}]}}}
- {spec: {devices: {config: null, requests: [{name: a, exactly: {}, firstAvailable: [{}]}]}}}
- {spec: {devices: {constraints: [{matchAttribute: /}, {matchAttribute: O_/1-}]}}}
_updates: [{spec: {devices: {config: null}}}]
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaim
metadata: {name: device-claim-allocated}
spec: {devices: {requests: [{name: a, exactly: {deviceClassName: c}}]}}
status:
  allocation: {devices: {results: [{request: a, driver: example.com, pool: p, device: d}]}}
  reservedFor: [{apiGroup: g, resource: pods, name: p, uid: u}]
  devices:
  - {driver: example.com, pool: p, device: d, data: {a: true}, networkData: {interfaceName: e, hardwareAddress: h, ips: [10.0.0.1/8]}}
_vary: [status]
_updates:
- {status: {allocation: null, reservedFor: null}}
- {status: {devices: [{driver: example.com, pool: p, device: d, data: 1, conditions: [{}], networkData: {ips: ["2001:DB8::1/64", 10.0.0.1]}}]}}
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaim
metadata: {name: device-claim-waiting}
spec: {devices: {requests: [{name: a, exactly: {deviceClassName: c}}]}}
_vary: []
_updates:
- {status: {allocation: {devices: {results: [{}], config: [{}]}, nodeSelector: {}}}}
- {status: {allocation: {devices: {results: [{request: b, driver: O_, pool: O_/, device: O_}], config: [{source: other, requests: [b, b], opaque: {}}]}}}}
- {status: {allocation: {devices: {config: [{source: FromClass, opaque: {driver: example.com, parameters: {a: true}}}]}, nodeSelector: {nodeSelectorTerms: [{matchExpressions: [{key: a, operator: Exists}]}]}}}}
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata: {name: device-claim-template}
spec: {metadata: {labels: {a: b}, annotations: {a: b}}, spec: {devices: {requests: [{name: a, exactly: {deviceClassName: c}}]}}}
_creates: [{spec: {metadata: {name: n1, finalizers: [a/b]}}}]
---
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: device-slice}
spec:
  driver: example.com
  nodeName: node
  pool: {name: a/b, generation: 1, resourceSliceCount: 1}
  devices:
  - name: d
    attributes: {a: {int: 1}, b: {bool: true}, c: {string: s}, example.com/d: {version: 1.2.3-rc.1}}
    capacity: {e: {value: 1Gi}}
_creates:
- {spec: {allNodes: true, nodeSelector: {nodeSelectorTerms: [{matchExpressions: [{key: a, operator: Exists}]}]}}}
- {spec: {nodeName: null, allNodes: false}}
- {spec: {nodeName: null, nodeSelector: {nodeSelectorTerms: [{}, {}]}}}
- {spec: {devices: [{name: d, attributes: {1-: {int: 1, bool: true}, O_/: {version: 01.2.3}}, capacity: {/a: {value: "1"}}}]}}
