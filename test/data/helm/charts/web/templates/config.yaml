apiVersion: v1
kind: ConfigMap
metadata: {{- include "web.metadata" . | nindent 2 }}
data:
  settings.yaml: |
    {{- tpl (toYaml .Values.settings) . | nindent 4 }}
