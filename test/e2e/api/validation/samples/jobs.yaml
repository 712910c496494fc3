apiVersion: batch/v1
kind: Job
metadata: {name: job}
spec:
  parallelism: 2
  completions: 2
  activeDeadlineSeconds: 5
  backoffLimit: 1
  ttlSecondsAfterFinished: 1
  managedBy: example.com/m
  podReplacementPolicy: Failed
  template: {spec: {restartPolicy: Never, containers: [{name: c, image: i}]}}
status: {active: 2, ready: 1, terminating: 1, succeeded: 1, failed: 1, startTime: 2021-01-01T00:00:00Z, uncountedTerminatedPods: {succeeded: [other], failed: [b]}}
_vary: [metadata, spec.parallelism, spec.completions, spec.activeDeadlineSeconds, spec.backoffLimit, spec.ttlSecondsAfterFinished, spec.managedBy,
  spec.podReplacementPolicy, spec.template.spec.restartPolicy, status]
_creates:
- {metadata: {name: a.b}}
- {spec: {managedBy: "O_/a b"}}
- {spec: {selector: {matchLabels: {a: b}}}}
- {spec: {selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}}}}
- {spec: {template: {metadata: {labels: {job-name: a, controller-uid: b, batch.kubernetes.io/job-name: c, batch.kubernetes.io/controller-uid: d}}}}}
_updates:
- {spec: {template: {spec: {nodeSelector: {a: b}}}}}
- {status: {completedIndexes: "1", failedIndexes: "0"}}
- {status: {completionTime: 2020-01-01T00:00:00Z}}
- {status: {startTime: 2020-01-01T00:00:00Z}}
- {status: {startTime: null, conditions: [{type: Complete, status: "True"}]}}
- {status: {conditions: [{type: Failed, status: "True"}]}}
- {status: {conditions: [{type: SuccessCriteriaMet, status: "True"}]}}
- {status: {conditions: [{type: Failed, status: "True"}, {type: Complete, status: "True"}, {type: FailureTarget, status: "True"}, {type: SuccessCriteriaMet, status: "True"}]}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: job-indexed}
spec:
  completionMode: Indexed
  completions: 9
  backoffLimitPerIndex: 1
  maxFailedIndexes: 2
  successPolicy: {rules: [{succeededIndexes: "1-3", succeededCount: 2}]}
  podFailurePolicy:
    rules:
    - {action: FailIndex, onExitCodes: {containerName: c, operator: In, values: [1, 2]}}
    - {action: Ignore, onPodConditions: [{type: Gone, status: "False"}]}
  template: {spec: {restartPolicy: Never, containers: [{name: c, image: i}]}}
status: {completedIndexes: "1,3-4", failedIndexes: "5,7", succeeded: 3}
_vary: [spec.completionMode, spec.backoffLimitPerIndex, spec.maxFailedIndexes, spec.successPolicy, spec.podFailurePolicy, status]
_creates:
- {metadata: {name: yyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyy}}
- {spec: {parallelism: 200000, completions: 200000, maxFailedIndexes: null}}
- {spec: {podReplacementPolicy: TerminatingOrFailed, template: {spec: {restartPolicy: OnFailure}}}}
_updates:
- {spec: {completions: 8, parallelism: 8}}
- {status: {failedIndexes: "4-5"}}
- {status: {failedIndexes: "9", completedIndexes: "2,1"}}
- {status: {completedIndexes: "1-2-3"}}
- {status: {conditions: [{type: Complete, status: "True"}]}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: job-suspended}
spec:
  suspend: true
  manualSelector: true
  selector: {matchLabels: {a: b}}
  template: {metadata: {labels: {a: b}}, spec: {restartPolicy: Never, containers: [{name: c, image: i}]}}
_vary: [spec.suspend, spec.manualSelector, spec.selector]
_updates:
- {spec: {template: {metadata: {annotations: {a: b}}, spec: {nodeSelector: {a: b}, schedulingGates: [{name: g}]}}}}
- {spec: {template: {spec: {hostname: h}}}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: job-complete}
spec: {template: {spec: {restartPolicy: Never, containers: [{name: c, image: i}]}}}
status: {startTime: 2020-01-01T00:00:00Z, completionTime: 2021-01-01T00:00:00Z, conditions: [{type: SuccessCriteriaMet, status: "True"}, {type: Complete, status: "True"}]}
_vary: [status]
_updates: [{status: {completionTime: 2020-01-01T00:00:00Z}}, {status: {active: 1, terminating: 1}}]
---
apiVersion: batch/v1
kind: Job
metadata: {name: job-failed}
spec: {template: {spec: {restartPolicy: Never, containers: [{name: c, image: i}]}}}
status: {startTime: 2020-01-01T00:00:00Z, conditions: [{type: FailureTarget, status: "True"}, {type: Failed, status: "True"}]}
_vary: []
_updates: [{status: {conditions: null}}]
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: cron-job}
spec:
  schedule: "1 * * * *"
  timeZone: UTC
  startingDeadlineSeconds: 1
  concurrencyPolicy: Forbid
  suspend: true
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 1
  jobTemplate: {metadata: {labels: {a: b}}, spec: {template: {spec: {restartPolicy: Never, containers: [{name: c, image: i}]}}}}
status: {lastScheduleTime: 2020-01-01T00:00:00Z, active: [{name: j}]}
_creates:
- {metadata: {name: a.b}}
- {spec: {schedule: "TZ=UTC 1 * * * *"}}
- {spec: {schedule: "61 * * * *", timeZone: Local}}
- {spec: {schedule: "@often"}}
- {spec: {jobTemplate: {spec: {manualSelector: true, selector: {matchLabels: {a: b}}}}}}
- {spec: {jobTemplate: {spec: {completionMode: Indexed, completions: 200000, parallelism: 20000}}}}
- {spec: {jobTemplate: {spec: {podFailurePolicy: {rules: [{action: Ignore, onPodConditions: [{type: Gone}]}]}}}}}
