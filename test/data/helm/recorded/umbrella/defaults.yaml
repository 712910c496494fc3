---
# Source: umbrella/charts/back/charts/leaf/templates/values.yaml
kind: Seen
from: umbrella/charts/back/charts/leaf/templates/values.yaml false north

---
# Source: umbrella/charts/back/templates/values.yaml
kind: Seen
values: {"changed":"umbrella/charts/back/templates/values.yaml","exports":{"offer":{"offered":true}},"global":{"deep":{"a":"top","b":"part"},"zone":"north"},"leaf":{"global":{"deep":{"a":"top","b":"part"},"zone":"north"}},"ports":{"http":80,"metrics":9090},"size":1}

---
# Source: umbrella/charts/front/charts/leaf/templates/values.yaml
kind: Seen
from: umbrella/charts/front/charts/leaf/templates/values.yaml false north

---
# Source: umbrella/charts/front/templates/values.yaml
kind: Seen
values: {"changed":"umbrella/charts/front/templates/values.yaml","exports":{"offer":{"offered":true}},"global":{"deep":{"a":"top","b":"part"},"own":1,"zone":"north"},"leaf":{"global":{"deep":{"a":"top","b":"part"},"own":1,"zone":"north"}},"ports":{"http":80,"metrics":9090},"size":2}

---
# Source: umbrella/templates/values.yaml
kind: Seen
values: {"back":{"changed":"umbrella/charts/back/templates/values.yaml","exports":{"offer":{"offered":true}},"global":{"deep":{"a":"top","b":"part"},"zone":"north"},"leaf":{"global":{"deep":{"a":"top","b":"part"},"zone":"north"}},"ports":{"http":80,"metrics":9090},"size":1},"front":{"changed":"umbrella/charts/front/templates/values.yaml","exports":{"offer":{"offered":true}},"global":{"deep":{"a":"top","b":"part"},"own":1,"zone":"north"},"leaf":{"global":{"deep":{"a":"top","b":"part"},"own":1,"zone":"north"}},"ports":{"http":80,"metrics":9090},"size":2},"global":{"deep":{"a":"top"},"zone":"north"},"offered":true,"taken":{"ports":{"http":8080,"metrics":9090}}}
subcharts: ["back","front"]
dependencies: front back 
named: back-1 front-2
