{{- define "kit.name" }}replaced by the parent{{ end }}

{{- define "kit.object" }}
{{- $labels := tpl (toYaml .root.Values.labels) .root | fromYaml }}
{{- $base := dict "apiVersion" "v1" "metadata" (dict "name" (include "kit.name" .root) "labels" $labels) }}
{{- include .body .root | fromYaml | mustMergeOverwrite $base | toYaml }}
{{- end }}

{{- define "kit.password" }}
{{- $old := (lookup "v1" "Secret" .Release.Namespace (include "kit.name" .)).data }}
{{- if $old }}{{ $old.password }}{{ else }}{{ or .Values.password (randAlphaNum 16) | b64enc }}{{ end }}
{{- end }}
