kind: Seen
from: {{ .Template.Name }} {{ .Chart.IsRoot }} {{ .Values.global.zone }}
