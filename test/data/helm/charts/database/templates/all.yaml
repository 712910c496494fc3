{{- define "kit.name" }}{{ .Release.Name }}-db{{ end }}

{{- define "secret" }}
kind: Secret
data: {password: {{ include "kit.password" . }}}
{{- end }}

{{- define "set" }}
{{- $peers := list }}
{{- range until (int .Values.members) }}{{ $peers = printf "db-%d" . | append $peers }}{{ end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  annotations: {peers: {{ join "," $peers | quote }}, quorum: {{ div .Values.members 2 | add1 | quote }}}
{{- end }}

{{- range list "set" "secret" }}
---
{{ include "kit.object" (dict "root" $ "body" .) }}
{{- end }}
