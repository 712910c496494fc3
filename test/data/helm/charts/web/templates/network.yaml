{{- range $i, $host := .Values.hosts }}
---
apiVersion: {{ $.Capabilities.APIVersions.Has "networking.k8s.io/v1" | ternary "networking.k8s.io/v1" "old" }}
kind: Ingress
metadata:
  name: {{ include "web.name" $ }}-{{ $i }}
spec:
  rules:
  - host: {{ quote $host }}
{{- end }}
---
# Only a comment.
---
apiVersion: v1
kind: Service
metadata: {{- include "web.metadata" . | nindent 2 }}
spec:
  ports:
  - port: 80
