apiVersion: v2
name: database
description: A stateful service on a library chart, with a password that it keeps.
version: 3.0.0
dependencies:
- {name: kit, version: 1.x}
