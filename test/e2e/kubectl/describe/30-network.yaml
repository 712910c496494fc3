apiVersion: v1
kind: Service
metadata: {namespace: describe, name: web, labels: {app: web}}
spec:
  selector: {app: web, tier: front}
  ports:
  - {name: http, port: 80, targetPort: http, appProtocol: http}
  - {name: metrics, port: 9090, protocol: TCP, targetPort: 9999}
---
apiVersion: v1
kind: Service
metadata: {namespace: describe, name: by-hand}
spec:
  ports: [{port: 80, targetPort: 8080}]
---
apiVersion: v1
kind: Service
metadata: {namespace: describe, name: balanced}
spec:
  type: LoadBalancer
  selector: {app: x}
  externalIPs: [192.0.2.1, 192.0.2.2]
  loadBalancerIP: 192.0.2.9
  loadBalancerSourceRanges: [10.0.0.0/8, 192.168.0.0/16]
  externalTrafficPolicy: Local
  sessionAffinity: ClientIP
  trafficDistribution: PreferClose
  ports:
  - {name: a, port: 443, nodePort: 30443}
  - {name: b, port: 53, protocol: UDP}
---
apiVersion: v1
kind: Service
metadata: {namespace: describe, name: headless}
spec: {clusterIP: None, selector: {app: db}}
---
apiVersion: v1
kind: Service
metadata: {namespace: describe, name: elsewhere}
spec: {type: ExternalName, externalName: www.example.org}
---
apiVersion: v1
kind: Service
metadata: {namespace: describe, name: port}
spec: {type: NodePort, selector: {app: port}, ports: [{port: 8080}]}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {namespace: describe, name: by-hand-1, labels: {kubernetes.io/service-name: by-hand}}
addressType: IPv4
ports: [{name: "", port: 8080, protocol: TCP}]
endpoints:
- {addresses: [10.1.0.1], conditions: {ready: true}, hostname: one, nodeName: ghost, zone: a, targetRef: {kind: Pod, name: plain, namespace: describe}}
- {addresses: [10.1.0.2], conditions: {ready: false}}
- {addresses: [10.1.0.3]}
- {addresses: [10.1.0.4], conditions: {ready: true, serving: true, terminating: false}}
- {addresses: [10.1.0.5], conditions: {ready: true}}
- {addresses: [10.1.0.6], conditions: {ready: true}}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {namespace: describe, name: by-hand-2, labels: {kubernetes.io/service-name: by-hand}}
addressType: IPv6
ports: [{name: "", port: 8080, protocol: TCP}, {name: other, port: 1, protocol: UDP}]
endpoints:
- {addresses: ["fd00::1"]}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {namespace: describe, name: empty}
addressType: IPv4
endpoints: []
ports: []
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {namespace: describe, name: headless-1, labels: {kubernetes.io/service-name: headless}}
addressType: IPv4
ports: []
endpoints:
- {addresses: [10.1.1.1]}
- {addresses: [10.1.1.2]}
---
apiVersion: v1
kind: Endpoints
metadata: {namespace: describe, name: by-hand}
subsets:
- addresses: [{ip: 10.1.0.1}, {ip: 10.1.0.3}]
  notReadyAddresses: [{ip: 10.1.0.2}]
  ports: [{port: 8080, protocol: TCP}]
- notReadyAddresses: [{ip: 10.1.0.9}]
  ports: [{name: c, port: 1}, {name: b, port: 53, protocol: UDP}]
---
apiVersion: v1
kind: Endpoints
metadata: {namespace: describe, name: none}
---
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata: {name: outer, annotations: {ingressclass.kubernetes.io/is-default-class: "false"}}
spec:
  controller: example.org/ingress
  parameters: {apiGroup: example.org, kind: Params, name: p, scope: Cluster}
---
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata: {name: inner}
spec: {controller: example.org/inner, parameters: {kind: ConfigMap, name: p}}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {namespace: describe, name: site, labels: {a: b}, annotations: {example.org/rewrite: /}}
spec:
  ingressClassName: outer
  defaultBackend: {service: {name: by-hand, port: {number: 80}}}
  tls:
  - {hosts: [a.example.org, b.example.org], secretName: tls}
  - {hosts: [c.example.org]}
  rules:
  - host: a.example.org
    http:
      paths:
      - {path: /, pathType: Prefix, backend: {service: {name: web, port: {name: http}}}}
      - {path: /missing, pathType: Prefix, backend: {service: {name: missing, port: {number: 1}}}}
      - {path: /static, pathType: Exact, backend: {resource: {apiGroup: storage.example.org, kind: Bucket, name: files}}}
      - {path: /r, pathType: ImplementationSpecific, backend: {resource: {kind: ConfigMap, name: settings}}}
  - http:
      paths:
      - {pathType: ImplementationSpecific, backend: {service: {name: by-hand, port: {number: 81}}}}
  - host: nothing.example.org
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {namespace: describe, name: only-default}
spec:
  defaultBackend: {service: {name: web, port: {number: 9090}}}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {namespace: describe, name: rich, labels: {a: b}}
spec:
  podSelector: {matchLabels: {app: web}, matchExpressions: [{key: tier, operator: NotIn, values: [x, "y"]}]}
  policyTypes: [Ingress, Egress]
  ingress:
  - from:
    - podSelector: {matchLabels: {a: b}}
    - namespaceSelector: {}
    - podSelector: {}
      namespaceSelector: {matchLabels: {team: x}}
    - ipBlock: {cidr: 10.0.0.0/8, except: [10.1.0.0/16, 10.2.0.0/16]}
    ports: [{port: 80}, {port: http, protocol: TCP}, {port: 1000, endPort: 2000, protocol: UDP}, {protocol: SCTP}]
  - {}
  egress:
  - to: [{ipBlock: {cidr: 0.0.0.0/0}}]
  - ports: [{port: 53, protocol: UDP}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {namespace: describe, name: closed}
spec: {podSelector: {}, policyTypes: [Ingress]}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {namespace: describe, name: closed-out}
spec: {podSelector: {}, policyTypes: [Egress]}
---
apiVersion: networking.k8s.io/v1
kind: ServiceCIDR
metadata: {name: more, labels: {a: b}}
spec: {cidrs: [10.99.0.0/24]}
---
apiVersion: networking.k8s.io/v1
kind: IPAddress
metadata: {name: 10.99.0.7, labels: {a: b}}
spec: {parentRef: {group: example.org, resource: things, namespace: describe, name: thing}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {namespace: describe, name: least}
spec: {minAvailable: 2, selector: {matchLabels: {app: web}}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {namespace: describe, name: most}
spec: {maxUnavailable: 25%, selector: {}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {namespace: describe, name: nothing}
spec: {maxUnavailable: 1}
