apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: podmonitors.monitoring.coreos.com
spec:
  group: monitoring.coreos.com
  scope: Namespaced
  names: {kind: PodMonitor, listKind: PodMonitorList, plural: podmonitors, singular: podmonitor, shortNames: [pmon]}
  versions:
  - name: v1
    served: true
    storage: true
    subresources: {status: {}}
    additionalPrinterColumns:
    - {name: Accepted, type: string, jsonPath: '.status.conditions[?(@.type=="Accepted")].status'}
    - {name: Message, type: string, jsonPath: '.status.conditions[?(@.type=="Accepted")].message'}
    - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
    schema:
      openAPIV3Schema:
        type: object
        description: Has the metrics of pods scraped and sent by remote write.
        required: [spec]
        properties:
          spec:
            type: object
            x-kubernetes-preserve-unknown-fields: true
            required: [selector]
            properties:
              selector: {type: object, description: A label selector., x-kubernetes-preserve-unknown-fields: true}
              podMetricsEndpoints:
                type: array
                description: The ports to scrape, and how.
                items:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    port: {type: string, description: The port's name.}
                    path: {type: string, description: The default is /metrics.}
                    interval: {type: string, description: The default is the setting telemetry-scrape-interval.}
          status: {type: object, x-kubernetes-preserve-unknown-fields: true}
