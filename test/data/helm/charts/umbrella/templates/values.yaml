kind: Seen
values: {{ toJson .Values }}
subcharts: {{ keys .Subcharts | sortAlpha | toJson }}
dependencies: {{ range .Chart.Dependencies }}{{ .Name }} {{ end }}
named: {{ range .Subcharts }}{{ include "part.name" . }} {{ end }}
