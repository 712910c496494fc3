apiVersion: v1
kind: Event
metadata: {namespace: describe, name: plain.1}
type: Normal
reason: Made
message: "  something was made\n"
count: 1
firstTimestamp: "2025-01-01T00:00:00Z"
lastTimestamp: "2025-01-01T00:00:00Z"
source: {component: maker, host: here}
involvedObject: {apiVersion: v1, kind: ConfigMap, namespace: describe, name: empty}
---
apiVersion: v1
kind: Event
metadata: {namespace: describe, name: plain.2}
type: Warning
reason: Again
message: it happened again
count: 7
firstTimestamp: "2024-01-01T00:00:00Z"
lastTimestamp: "2024-06-01T00:00:00Z"
source: {component: maker}
involvedObject: {apiVersion: v1, kind: ConfigMap, namespace: describe, name: empty, fieldPath: "data{x}"}
---
apiVersion: v1
kind: Event
metadata: {namespace: describe, name: plain.3}
type: Warning
reason: Series
message: "two\nlines"
action: Look
eventTime: "2023-01-01T00:00:00.000001Z"
series: {count: 5, lastObservedTime: "2023-06-01T00:00:00.000001Z"}
reportingComponent: example.org/reporter
reportingInstance: reporter-1
involvedObject: {apiVersion: v1, kind: ConfigMap, namespace: describe, name: empty}
