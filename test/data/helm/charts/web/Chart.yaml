apiVersion: v2
name: web
description: A stateless service, as most charts begin.
version: 1.2.3+build
appVersion: "2.0"
kubeVersion: ">=1.25-0"
