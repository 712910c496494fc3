{{- define "part.name" }}{{ .Chart.Name }}-{{ .Values.size }}{{ end }}
{{- $_ := set .Values "changed" .Template.Name }}
kind: Seen
values: {{ toJson .Values }}
