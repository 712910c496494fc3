apiVersion: v2
name: umbrella
description: Subcharts under aliases, conditions and tags, with global and imported values.
version: 1.0.0
dependencies:
- {name: part, version: "*", alias: front, condition: "front.enabled,global.front", import-values: [offer]}
- {name: part, version: "*", alias: back, tags: [inner, all], import-values: [{child: ports, parent: taken.ports}]}
