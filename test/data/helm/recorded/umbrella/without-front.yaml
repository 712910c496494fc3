---
# Source: umbrella/charts/back/templates/values.yaml
kind: Seen
values: {"changed":"umbrella/charts/back/templates/values.yaml","exports":{"offer":{"offered":true}},"global":{"deep":{"a":"top","b":"part"},"front":false,"zone":"north"},"leaf":{"wanted":false},"ports":{"http":80},"size":1}

---
# Source: umbrella/templates/values.yaml
kind: Seen
values: {"back":{"changed":"umbrella/charts/back/templates/values.yaml","exports":{"offer":{"offered":true}},"global":{"deep":{"a":"top","b":"part"},"front":false,"zone":"north"},"leaf":{"wanted":false},"ports":{"http":80},"size":1},"front":{"global":{"own":1,"zone":"overruled"},"size":2},"global":{"deep":{"a":"top"},"front":false,"zone":"north"},"taken":{"ports":{"http":8080,"metrics":9090}}}
subcharts: ["back"]
dependencies: back 
named: back-1
