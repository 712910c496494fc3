{{- define "web.name" -}}
{{ printf "%s-%s" .Release.Name .Chart.Name | trunc 63 | trimSuffix "-" }}
{{- end }}

{{- define "web.metadata" -}}
name: {{ include "web.name" . }}
labels:
  chart: {{ .Chart.Version | replace "+" "_" }}
  managed-by: {{ .Release.Service }}
{{- end }}
