apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: ingress}
spec:
  ingressClassName: outer
  tls: [{hosts: [example.com], secretName: keys}]
  rules: [{host: example.com, http: {paths: [{path: /a, pathType: Prefix, backend: {service: {name: shop, port: {number: 80}}}}]}}]
status: {loadBalancer: {ingress: [{ip: 192.0.2.1, hostname: example.com, ports: [{port: 80, protocol: TCP}]}]}}
_creates:
- spec: {rules: [{host: "*.example.com"}, {host: "*"}, {host: "a.*.com"}, {host: 192.0.2.1}], tls: [{hosts: ["*.a", "*a"]}]}
- spec: {rules: [{http: {paths: [{path: "//a/./%2f%2F/..", pathType: Exact}, {path: /., pathType: Exact}, {path: a, pathType: ImplementationSpecific}]}}]}
- metadata: {annotations: {kubernetes.io/ingress.class: inner}}
- metadata: {annotations: {kubernetes.io/ingress.class: outer}}
- {metadata: {annotations: {kubernetes.io/ingress.class: outer}}, spec: {ingressClassName: null}}
_updates:
- metadata: {annotations: {kubernetes.io/ingress.class: inner}}
- status: {loadBalancer: {ingress: [{hostname: 192.0.2.1}]}}
- status: {loadBalancer: {ingress: [{ip: "2001:DB8::1"}]}}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: ingress-default}
spec: {defaultBackend: {resource: {apiGroup: example.com, kind: Bucket, name: files}}}
_vary: [spec.defaultBackend]
_creates:
- spec: {defaultBackend: {service: {name: shop}}}
- spec: {defaultBackend: {resource: null, service: {name: shop, port: {name: web, number: 80}}}}
- spec: {defaultBackend: {resource: null, service: {name: shop, port: {name: Web}}}}
---
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata: {name: ingress-class}
spec: {controller: example.com/ingress, parameters: {apiGroup: example.com, kind: Settings, name: outer, scope: Namespace, namespace: default}}
_creates: [{spec: {controller: "A/b c"}}, {spec: {controller: a/b/c}}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: network-policy}
spec:
  podSelector: {matchLabels: {app: shop}}
  policyTypes: [Ingress, Egress]
  ingress: [{ports: [{protocol: TCP, port: 80, endPort: 90}], from: [{podSelector: {matchLabels: {a: b}}, namespaceSelector: {matchLabels: {a: b}}}]}]
  egress: [{ports: [{port: web}], to: [{ipBlock: {cidr: 10.0.0.0/8, except: [10.1.0.0/16]}}]}]
_creates:
- spec: {egress: [{ports: [{port: web, endPort: 1}], to: [{podSelector: {}, ipBlock: {cidr: 10.0.0.0/8, except: [10.0.0.0/8, 11.0.0.0/16, 10.0.0.1]}}]}]}
- spec: {egress: [{to: [{ipBlock: {cidr: "2001:DB8::/32", except: ["2001:DB8::/64"]}}]}]}
---
apiVersion: networking.k8s.io/v1
kind: IPAddress
metadata: {name: 192.0.2.7}
spec: {parentRef: {group: example.com, resource: gateways, namespace: default, name: outer}}
_creates: [{metadata: {name: "2001:DB8::1"}}, {metadata: {name: 192.0.2.07}}, {metadata: {name: "::ffff:192.0.2.1"}}]
---
apiVersion: networking.k8s.io/v1
kind: ServiceCIDR
metadata: {name: service-range}
spec: {cidrs: ["fd77::/112"]}
status: {conditions: [{type: Ready, status: "False", reason: New, message: new, lastTransitionTime: 2026-01-01T00:00:00Z}]}
_creates:
- spec: {cidrs: [10.77.0.1/24, "FD77::/112"]}
- spec: {cidrs: [010.77.0.0/24, "::ffff:10.0.0.0/120"]}
- spec: {cidrs: [10.77.0.0/024]}
- spec: {cidrs: [10.77.0.0/+24]}
- spec: {cidrs: [a, b, c]}
_updates:
- spec: {cidrs: ["fd77::/112", 10.77.0.0/24]}
- spec: {cidrs: ["fd77::/112", "fd78::/112"]}
- spec: {cidrs: ["fd77::/112", a]}
- spec: {cidrs: [10.77.0.0/24, "fd77::/112"]}
