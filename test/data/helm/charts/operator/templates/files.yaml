apiVersion: v1
kind: ConfigMap
metadata:
  name: files
  annotations:
    all: {{ range $path, $bytes := .Files }}{{ $path }}={{ len $bytes }} {{ end }}
    lines: {{ .Files.Lines "files/a.conf" | join "+" }}{{ .Files.Get "../missing" }}
data: {{- (.Files.Glob "files/**.{conf,json}").AsConfig | nindent 2 }}
binaryData: {{- (.Files.Glob "files/*").AsSecrets | nindent 2 }}
