Error: execution error at (web/templates/deployment.yaml:18:21): an image is needed

Use --debug flag to render out invalid YAML
