apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: backupschedules.skerry.io
  labels: {skerry.io/access: edit}
spec:
  group: skerry.io
  scope: Namespaced
  names: {kind: BackupSchedule, listKind: BackupScheduleList, plural: backupschedules, singular: backupschedule}
  versions:
  - name: v1
    served: true
    storage: true
    subresources: {status: {}}
    additionalPrinterColumns:
    - {name: Schedule, type: string, jsonPath: .spec.schedule}
    - {name: State, type: string, jsonPath: .status.state}
    - {name: Last Success, type: date, jsonPath: .status.lastSuccessTime}
    - {name: Backups, type: integer, jsonPath: .status.backupCount}
    - {name: Message, type: string, jsonPath: .status.message}
    schema:
      openAPIV3Schema:
        description: Backs up its namespace and that namespace's volumes to the server's S3 bucket, and restores the volumes on a reinstalled site.
        type: object
        required: [spec]
        properties:
          metadata:
            type: object
            properties: {name: {type: string, maxLength: 63}}
          spec:
            type: object
            required: [schedule]
            properties:
              schedule: {type: string, minLength: 1, maxLength: 256, description: "A cron expression, as in a CronJob."}
              timeZone: {type: string, maxLength: 64, description: "The time zone of the schedule, such as Europe/Berlin. The default is UTC."}
              jitter: {type: string, maxLength: 32, description: "Each site delays its backups by a fixed part of this duration, which is at most 24h. The default is 0s."}
              suspend: {type: boolean, description: "Stops backups, but not restores."}
              retention:
                type: object
                description: Which backups are kept. The newest is always kept, and so is the last one of volumes that have since been replaced.
                properties:
                  count: {type: integer, minimum: 1, maximum: 1000, description: The number of backups to keep. The default is 7.}
                  maxAge: {type: string, maxLength: 32, description: "Backups that are older than this duration are deleted. By default, there is no limit."}
              staleAfter: {type: string, maxLength: 32, description: "The schedule is stale when a backup is overdue by this duration. The default is 1h."}
              freeze: {type: boolean, description: "Whether pods are frozen while their volumes are copied. The default is true."}
              freezeLimit: {type: string, maxLength: 32, description: "The longest time for which pods are frozen, at most 10m. The default is 30s."}
              runHooks: {type: boolean, description: "Whether the backup hooks in the annotations of pods are run. Turning it on needs the right to exec in pods. If it is unset, they are skipped with a warning."}
              verifyInterval: {type: string, maxLength: 32, description: "The time between verifications, which download the backups. Retention waits for them. The default depends on their size and on the uplink."}
          status:
            type: object
            properties:
              observedGeneration: {type: integer}
              state: {type: string, description: "Scheduled, Suspended, BackingUp, Retrying, Restoring, RestoreRequired or Invalid."}
              message: {type: string}
              checked: {type: boolean, description: "The schedule has restored the namespace, or has found that it needs no restore."}
              stale: {type: boolean, description: A backup is overdue by more than spec.staleAfter.}
              lastSuccessTime: {type: string, format: date-time, description: "When the newest backup in the bucket was taken, by this machine or a former one."}
              lastScheduleTime: {type: string, format: date-time, description: When the last successful backup of this installation began.}
              nextScheduleTime: {type: string, format: date-time}
              folder: {type: string, description: "Where the backups are, below s3-folder."}
              backupCount: {type: integer}
              backups: {type: array, items: {type: string}, description: "The names of the ten newest backups, newest first."}
              lastVerifiedBackup: {type: string, description: The newest backup that has passed verification. Only older ones are pruned.}
              lastVerifiedTime: {type: string, format: date-time}
              partlyDeletedBackups: {type: array, items: {type: string}, description: Expired backups whose deletion has begun and is not complete.}
              pruneError: {type: string, description: Why expired backups could not be deleted after the last backup.}
              verificationError: {type: string, description: Why the last verification could not be completed.}
              damagedBackups: {type: array, items: {type: string}, description: The backups that have failed verification.}
              missingBackups: {type: array, items: {type: string}, description: The backups that are gone although the schedule has not pruned them.}
              lostBackup: {type: string, description: "The newest or last verified backup, if it is gone and no new one has been verified."}
              unreachableSince: {type: string, description: Since when the backups cannot be listed.}
              deferred: {type: string, description: Why a backup that is due waits for the uplink.}
              claimsLeftOut: {type: array, items: {type: string}, description: The claims whose data the last backup does not contain.}
              restoredFrom: {type: string, description: The backup that the schedule restored last.}
              handledRestore: {type: string, description: The value of the annotation skerry.io/restore that has been carried out.}
              conditions:
                type: array
                items:
                  type: object
                  properties:
                    type: {type: string}
                    status: {type: string}
                    reason: {type: string}
                    message: {type: string}
                    lastTransitionTime: {type: string, format: date-time}
