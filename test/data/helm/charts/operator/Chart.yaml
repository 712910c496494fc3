apiVersion: v2
name: operator
description: Definitions, a webhook with its certificate, hooks and files.
version: 0.1.0
