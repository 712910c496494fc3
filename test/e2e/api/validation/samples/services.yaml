apiVersion: v1
kind: Service
metadata: {name: service}
spec:
  type: ClusterIP
  selector: {app: shop}
  ports: [{name: web, port: 80, protocol: TCP, targetPort: 8080, appProtocol: http}]
  sessionAffinity: ClientIP
  sessionAffinityConfig: {clientIP: {timeoutSeconds: 60}}
  internalTrafficPolicy: Local
  publishNotReadyAddresses: true
  trafficDistribution: PreferSameZone
_creates:
- spec: {ports: [{port: 80}, {port: 81, targetPort: a--B}, {port: 82, targetPort: ""}, {port: 83, targetPort: "83"}]}
- spec: {ports: [{port: 80, nodePort: 30001}]}
- spec: {externalTrafficPolicy: Local, healthCheckNodePort: 30002, allocateLoadBalancerNodePorts: false, loadBalancerClass: a}
- spec: {loadBalancerSourceRanges: [10.0.0.0/8]}
- spec: {externalName: example.com, loadBalancerIP: 192.0.2.1}
- spec: {externalIPs: [192.0.2.1, "2001:DB8:0::1"]}
- spec: {externalIPs: [a, "", 0.0.0.0, "::", 127.0.0.2, "::1", 169.254.0.1, "fe80::1", 224.0.0.1, "ff02::1"]}
- metadata: {annotations: {service.beta.kubernetes.io/load-balancer-source-ranges: "10.0.0.0/8, a"}}
- metadata: {annotations: {service.kubernetes.io/topology-aware-hints: auto}}
- metadata: {annotations: {service.kubernetes.io/topology-aware-hints: auto, service.kubernetes.io/topology-mode: other}}
_updates:
- spec: {type: NodePort}
- spec: {type: LoadBalancer, externalTrafficPolicy: Local}
- spec: {type: ExternalName, externalName: example.com}
- spec: {type: NodePort, loadBalancerClass: a}
- status: {loadBalancer: {ingress: [{ip: 192.0.2.1}]}}
---
apiVersion: v1
kind: Service
metadata: {name: service-addresses}
spec: {ports: [{port: 80}], clusterIP: 10.43.0.77, clusterIPs: [10.43.0.77], ipFamilies: [IPv4], ipFamilyPolicy: SingleStack}
_vary: [spec.clusterIP, spec.clusterIPs, spec.ipFamilies, spec.ipFamilyPolicy]
_creates:
- spec: {clusterIP: a, clusterIPs: null}
- spec: {clusterIP: "fd00::1", clusterIPs: null}
- spec: {clusterIP: "fd00::1", clusterIPs: null, ipFamilies: null}
- spec: {clusterIPs: [10.43.0.77, "fd00::1"]}
- spec: {clusterIPs: [10.43.0.77, "fd00::1"], ipFamilyPolicy: PreferDualStack}
- spec: {clusterIPs: [10.43.0.77, "fd00::1", 10.43.0.78]}
- spec: {clusterIP: None, clusterIPs: [None, 10.43.0.77]}
- spec: {ipFamilies: [IPv6]}
- spec: {ipFamilies: [IPv4, IPv6]}
- spec: {ipFamilies: [IPv4, IPv6], ipFamilyPolicy: null}
- spec: {ipFamilies: [IPv4, IPv6], ipFamilyPolicy: PreferDualStack}
- spec: {ipFamilies: [IPv6], clusterIP: null, clusterIPs: null}
- spec: {ipFamilyPolicy: PreferDualStack}
- spec: {ipFamilyPolicy: RequireDualStack}
_updates:
- spec: {clusterIP: 10.43.0.78}
- spec: {clusterIP: None}
- spec: {clusterIP: null}
- spec: {clusterIP: null, clusterIPs: null, ipFamilies: null, ipFamilyPolicy: null}
- spec: {ipFamilyPolicy: PreferDualStack}
- spec: {ipFamilyPolicy: RequireDualStack}
- spec: {ipFamilies: [IPv6]}
- spec: {type: ExternalName, externalName: example.com, clusterIP: ""}
- spec: {type: ExternalName, externalName: example.com, clusterIP: 10.43.0.78}
---
apiVersion: v1
kind: Service
metadata: {name: service-headless}
spec: {clusterIP: None}
_vary: []
_creates:
- spec: {selector: {app: shop}}
- spec: {type: NodePort}
- spec: {type: LoadBalancer}
- spec: {ipFamilies: [IPv6]}
- spec: {ipFamilies: [IPv6], ipFamilyPolicy: SingleStack}
- spec: {ipFamilyPolicy: PreferDualStack}
- spec: {sessionAffinity: ClientIP, loadBalancerIP: 192.0.2.1, externalIPs: [192.0.2.1]}
_updates:
- spec: {selector: {app: shop}}
- spec: {selector: {app: shop}, ipFamilyPolicy: SingleStack}
- spec: {ipFamilyPolicy: SingleStack}
- spec: {ipFamilyPolicy: null, ipFamilies: null}
- spec: {ipFamilies: [IPv4]}
- spec: {ipFamilies: [IPv6, IPv4]}
---
apiVersion: v1
kind: Service
metadata: {name: service-external-name}
spec: {type: ExternalName, externalName: example.com.}
_vary: [spec.externalName]
_creates:
- spec: {externalName: Example.com}
- spec: {clusterIP: None, ipFamilies: [IPv4], ipFamilyPolicy: SingleStack}
- spec: {externalIPs: [192.0.2.1], internalTrafficPolicy: Local}
_updates:
- spec: {type: ClusterIP, ports: [{port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: service-balancer}
spec:
  type: LoadBalancer
  ports: [{port: 80, nodePort: 30011}]
  externalTrafficPolicy: Local
  healthCheckNodePort: 30021
  allocateLoadBalancerNodePorts: true
  loadBalancerClass: example.com/own
  loadBalancerIP: 192.0.2.1
  loadBalancerSourceRanges: [" 10.0.0.0/8"]
status:
  conditions: [{type: Ready, status: "True", reason: Fine, message: fine, lastTransitionTime: 2026-01-01T00:00:00Z}]
  loadBalancer: {ingress: [{ip: 192.0.2.1, ipMode: Proxy, hostname: example.com, ports: [{port: 80, protocol: TCP, error: Failed}]}]}
_creates:
- spec: {ports: [{port: 10250}]}
- spec: {ports: [{name: a, port: 53, nodePort: 30011}, {name: b, port: 53, protocol: UDP, nodePort: 30011}]}
- spec: {ports: [{port: 80}], allocateLoadBalancerNodePorts: false}
- spec: {loadBalancerSourceRanges: ["2001:DB8::/64"], loadBalancerIP: "2001:DB8::1"}
- spec: {loadBalancerIP: 192.0.2.01}
- spec: {loadBalancerIP: "::ffff:192.0.2.1"}
_updates:
- spec: {type: ClusterIP}
- spec: {type: NodePort}
- spec: {type: ClusterIP, ports: [{port: 80, nodePort: 30012}], externalTrafficPolicy: Cluster, allocateLoadBalancerNodePorts: false}
- spec: {externalTrafficPolicy: Cluster}
- spec: {healthCheckNodePort: null, ports: [{port: 81}]}
- spec: {loadBalancerClass: null}
- spec: {type: ClusterIP, loadBalancerSourceRanges: null}
- spec: {type: NodePort, loadBalancerSourceRanges: null}
- status: {loadBalancer: {ingress: [{hostname: 192.0.2.1}]}}
- status: {loadBalancer: {ingress: [{ip: "2001:DB8::1"}]}}
---
apiVersion: v1
kind: Endpoints
metadata: {name: endpoints}
subsets:
- addresses: [{ip: 192.0.2.1, hostname: one, nodeName: node, targetRef: {kind: Pod}}]
  ports: [{name: web, port: 80, protocol: TCP, appProtocol: http}]
_creates:
- subsets: [{notReadyAddresses: [{ip: 127.0.0.1}], ports: [{port: 1}, {port: 2}]}]
- subsets: [{notReadyAddresses: [{ip: "2001:DB8::1"}]}]
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: slice}
addressType: IPv4
endpoints:
- addresses: [192.0.2.1]
  conditions: {ready: true}
  hostname: one
  nodeName: node
  zone: north
  hints: {forZones: [{name: north}], forNodes: [{name: node}]}
ports: [{name: web, port: 80, protocol: TCP, appProtocol: http}]
_creates:
- {addressType: FQDN, endpoints: [{addresses: [example.com.]}]}
- {addressType: FQDN, endpoints: [{addresses: [example, "", A.b, xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx.b]}]}
- {addressType: IPv6, endpoints: [{addresses: [192.0.2.1, "2001:DB8::1", "::1", "::ffff:192.0.2.1", 010.0.0.1]}]}
- endpoints: [{addresses: ["2001:db8::1", 127.0.0.1, "::1"]}]
- endpoints: [{addresses: [192.0.2.1], deprecatedTopology: {a: b}}]
- endpoints: [{addresses: [192.0.2.1], hints: {forZones: [{}, {}, {}, {}, {}, {}, {}, {}, {}]}}]
- endpoints: [{addresses: [192.0.2.1], hints: {forNodes: [{}, {}, {}, {}, {}, {}, {}, {}, {}]}}]
_updates:
- metadata: {labels: {a: b}}
