---
# Source: umbrella/charts/front/charts/leaf/templates/values.yaml
kind: Seen
from: umbrella/charts/front/charts/leaf/templates/values.yaml false north

---
# Source: umbrella/charts/front/templates/values.yaml
kind: Seen
values: {"changed":"umbrella/charts/front/templates/values.yaml","enabled":true,"exports":{"offer":{"offered":true}},"global":{"deep":{"a":"top","b":"part"},"front":false,"own":1,"zone":"north"},"leaf":{"global":{"deep":{"a":"top","b":"part"},"front":false,"own":1,"zone":"north"}},"ports":{"http":80,"metrics":9090}}

---
# Source: umbrella/templates/values.yaml
kind: Seen
values: {"front":{"changed":"umbrella/charts/front/templates/values.yaml","enabled":true,"exports":{"offer":{"offered":true}},"global":{"deep":{"a":"top","b":"part"},"front":false,"own":1,"zone":"north"},"leaf":{"global":{"deep":{"a":"top","b":"part"},"front":false,"own":1,"zone":"north"}},"ports":{"http":80,"metrics":9090}},"global":{"deep":{"a":"top"},"front":false,"zone":"north"},"offered":true,"tags":{"inner":false},"taken":{"ports":{"http":8080}}}
subcharts: ["front"]
dependencies: front 
named: front-
