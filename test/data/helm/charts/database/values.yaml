password: given
members: 3
labels: {tier: "{{ .Chart.Name }}"}
