apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: alertreceivers.skerry.io
spec:
  group: skerry.io
  scope: Cluster
  names: {kind: AlertReceiver, listKind: AlertReceiverList, plural: alertreceivers, singular: alertreceiver}
  versions:
  - name: v1
    served: true
    storage: true
    subresources: {status: {}}
    additionalPrinterColumns:
    - {name: Type, type: string, jsonPath: .spec.type}
    - {name: State, type: string, jsonPath: .status.state}
    - {name: Message, type: string, jsonPath: .status.message}
    schema:
      openAPIV3Schema:
        description: A webhook or an Alertmanager to which a hub sends the alerts of its fleet.
        type: object
        required: [spec]
        properties:
          metadata:
            type: object
            properties: {name: {type: string, maxLength: 63}}
          spec:
            type: object
            x-kubernetes-validations:
            - {rule: has(self.url) || has(self.secretRef), message: "set url, or a secretRef whose Secret has the key url"}
            properties:
              type: {type: string, enum: [Webhook, Alertmanager], default: Webhook}
              url: {type: string, maxLength: 2048, pattern: "^https?://", description: "The webhook's URL, or Alertmanager's base URL."}
              secretRef:
                description: A Secret in kube-system with any of the keys url, token, username, password, ca.crt, tls.crt, tls.key and proxy.
                type: object
                required: [name]
                properties: {name: {type: string, minLength: 1, maxLength: 253}}
              alerts:
                description: The alerts to send. The default is all but Watchdog.
                type: array
                maxItems: 16
                items: {type: string, enum: [SiteOffline, SiteDegraded, BackupStale, CertificateExpiring, RolloutStopped, FleetFailed, SiteHealthUnknown, HubDatastoreUnavailable, Watchdog]}
              sites: {type: string, maxLength: 2048, description: "A label selector, such as region=north. The default is all sites."}
              groupBy:
                description: The Site labels whose values share a notification. The key site stands for the site's name. The default is region.
                type: array
                maxItems: 8
                items: {type: string, maxLength: 317}
              groupWait: {type: string, pattern: "^([0-9]+(ms|s|m|h))+$", description: How long a change waits for others in its group. The default is 2m.}
              groupInterval: {type: string, pattern: "^([0-9]+(ms|s|m|h))+$", description: The shortest time between two changes of a group that are sent. The default is 5m.}
              repeatInterval: {type: string, pattern: "^([0-9]+(ms|s|m|h))+$", description: How often a webhook is reminded of a group that has not changed. The default is 4h.}
              timeout: {type: string, pattern: "^([0-9]+(ms|s|m|h))+$", description: The time limit of one request. The default is 10s.}
              sendResolved: {type: boolean, description: Whether a webhook is told when alerts end. The default is true.}
              labels:
                description: Labels that are added to every alert, such as the name of the hub.
                type: object
                maxProperties: 16
                additionalProperties: {type: string, maxLength: 256}
          status:
            type: object
            properties:
              observedGeneration: {type: integer}
              state: {type: string, description: "Ready, Failing (the last request failed and is retried) or Invalid."}
              message: {type: string}
